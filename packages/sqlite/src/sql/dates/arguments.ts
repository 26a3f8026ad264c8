/** Reads the arguments of date functions. A time of NaN leaves the call to SQLite. */
import { addMonths, DAY_MS, dayOf, firstDayOf, HOUR_MS, MINUTE_MS } from './calendar.ts';
import { monthOf, newYearOf, weekdayOf } from './calendar.ts';

export type Modifier = (timeMs: number) => number;

const [ZERO, MINUS, PLUS, COLON, DOT, SPACE, T, Z] = Buffer.from('0-+:. TZ');

/** Returns the number with two digits at this position, or -1 unless there is one up to `max`. */
function pairAt(text: string, at: number, max: number): number {
  const tens = text.charCodeAt(at) - ZERO!;
  const ones = text.charCodeAt(at + 1) - ZERO!;
  return tens >= 0 && ones >= 0 && ones <= 9 && 10 * tens + ones <= max ? 10 * tens + ones : -1;
}

/** Reads ISO 8601, but only days and hours that exist: SQLite does not always normalize others. */
export function parseTime(text: string): number {
  if (text.length < 10 || text.charCodeAt(4) !== MINUS || text.charCodeAt(7) !== MINUS) return NaN;
  const century = pairAt(text, 0, 99);
  const year = pairAt(text, 2, 99);
  const monthOfYear = pairAt(text, 5, 12);
  const dayOfMonth = pairAt(text, 8, 31);
  if (century < 1 || year < 0 || monthOfYear < 1 || dayOfMonth < 1) return NaN;
  const month = 1200 * century + 12 * year + monthOfYear - 1;
  const day = firstDayOf(month) + dayOfMonth - 1;
  if (dayOfMonth > 28 && day >= firstDayOf(month + 1)) return NaN;
  return day * DAY_MS + (text.length > 10 ? timeOfDayIn(text) : 0);
}

function timeOfDayIn(text: string): number {
  const separator = text.charCodeAt(10);
  if (separator !== SPACE && separator !== T) return NaN;
  let end = text.length;
  let timeMs = clockAt(text, 11, 23);
  const sign = text.charCodeAt(end - 6);
  if (sign === PLUS || sign === MINUS) {
    end -= 6;
    timeMs += (sign === PLUS ? -1 : 1) * clockAt(text, end + 1, 14);
  } else if (text.charCodeAt(end - 1) === Z) end -= 1;
  if (end === 16) return timeMs;
  const seconds = text.charCodeAt(16) === COLON ? pairAt(text, 17, 59) : -1;
  return seconds < 0 ? NaN : timeMs + 1000 * seconds + (end === 19 ? 0 : fractionIn(text, end));
}

function clockAt(text: string, at: number, hoursMax: number): number {
  const hours = pairAt(text, at, hoursMax);
  const minutes = text.charCodeAt(at + 2) === COLON ? pairAt(text, at + 3, 59) : -1;
  return hours < 0 || minutes < 0 ? NaN : hours * HOUR_MS + minutes * MINUTE_MS;
}

function fractionIn(text: string, end: number): number {
  if (text.charCodeAt(19) !== DOT || end < 21 || end > 29) return NaN;
  let nanoseconds = 0;
  for (let at = 20; at < 29; at++) {
    const digit = at < end ? text.charCodeAt(at) - ZERO! : 0;
    if (digit < 0 || digit > 9) return NaN;
    nanoseconds = 10 * nanoseconds + digit;
  }
  // SQLite rounds a half either way, and never up to the next second.
  return nanoseconds % 1e6 === 5e5 || nanoseconds > 999e6 ? NaN : Math.round(nanoseconds / 1e6);
}

/** Near a half, SQLite's result depends on the errors of its floating-point operations. */
export function wholeMs(ms: number): number {
  const whole = Math.floor(ms + 0.5);
  return Math.abs(ms - whole) < 0.4 ? whole : NaN;
}

export const SUBSECOND: Modifier = (timeMs) => timeMs;
export const UNKNOWN: Modifier = () => NaN;

const NAMED = new Map<string, Modifier>([
  ['subsec', SUBSECOND],
  ['subsecond', SUBSECOND],
  ['start of day', (timeMs) => dayOf(timeMs) * DAY_MS],
  ['start of month', (timeMs) => firstDayOf(monthOf(dayOf(timeMs))) * DAY_MS],
  ['start of year', (timeMs) => newYearOf(monthOf(dayOf(timeMs))) * DAY_MS],
]);
for (let weekday = 0; weekday < 7; weekday++) {
  const daysLeft = (timeMs: number): number => (weekday + 7 - weekdayOf(dayOf(timeMs))) % 7;
  NAMED.set(`weekday ${weekday}`, (timeMs) => timeMs + daysLeft(timeMs) * DAY_MS);
}

const SHIFT = /^([+-]?\d{1,9}) (second|minute|hour|day|month|year)s?$/;
const UNIT_MS = { second: 1000, minute: MINUTE_MS, hour: HOUR_MS, day: DAY_MS };

/** @param text in lower case */
export function parseModifier(text: string): Modifier {
  const shift = SHIFT.exec(text);
  if (shift === null) return NAMED.get(text) ?? UNKNOWN;
  const count = Number(shift[1]);
  const unit = shift[2] as keyof typeof UNIT_MS | 'month' | 'year';
  if (unit === 'month') return (timeMs) => addMonths(timeMs, count);
  if (unit === 'year') return (timeMs) => addMonths(timeMs, 12 * count);
  const shiftMs = count * UNIT_MS[unit];
  return (timeMs) => timeMs + shiftMs;
}
