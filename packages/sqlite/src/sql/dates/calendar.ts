/** The Gregorian calendar, which `Date` computes several times more slowly. */
export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;

const FIRST_MS = Date.UTC(1000, 0);
const END_MS = Date.UTC(10_000, 0);
const MEAN_MONTH_DAYS = 365.2425 / 12;
const EPOCH_MONTH = 1970 * 12;
/** From 1 March of the year 0 to 1970. */
const EPOCH_DAY = 719_468;
const DAYS_FROM_MARCH = [0, 31, 61, 92, 122, 153, 184, 214, 245, 275, 306, 337];

/** False for NaN, and outside of the years with four digits. */
export const isUsual = (timeMs: number): boolean => timeMs >= FIRST_MS && timeMs < END_MS;

/** Days count from 1970, as times do. */
export const dayOf = (timeMs: number): number => Math.floor(timeMs / DAY_MS) | 0;

/** Sunday is 0. */
export const weekdayOf = (day: number): number => (day + EPOCH_DAY + 3) % 7;

/** Months count from January of the year 0. */
export function firstDayOf(month: number): number {
  // A year that begins in March has its leap day last.
  const years = ((month - 2) / 12) | 0;
  const leapDays = (years >> 2) - ((years / 100) | 0) + ((years / 400) | 0);
  return 365 * years + leapDays + DAYS_FROM_MARCH[(month - 2) % 12]! - EPOCH_DAY;
}

export function monthOf(day: number): number {
  const nearest = (EPOCH_MONTH + 0.5 + day / MEAN_MONTH_DAYS) | 0;
  return firstDayOf(nearest) <= day ? nearest : nearest - 1;
}

export const newYearOf = (month: number): number => firstDayOf(month - (month % 12));

/** A day that the new month lacks overflows into the next. */
export function addMonths(timeMs: number, months: number): number {
  const month = monthOf(dayOf(timeMs));
  return timeMs + (firstDayOf(month + months) - firstDayOf(month)) * DAY_MS;
}
