/* Formats numbers, durations and sizes for display. */

const whole = new Intl.NumberFormat('en');

export const count = (value: number): string => whole.format(Math.round(value));

/** Formats a number with about three significant digits: 0.42, 4.2, 42. */
export function figure(value: number): string {
  if (value === 0) return '0';
  if (value < 0.005) return '<0.01';
  if (value >= 1_000) return count(value);
  if (value >= 100) return value.toFixed(0);
  return value.toFixed(value >= 10 ? 1 : 2).replace(/\.?0+$/, '');
}

const UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
  ['s', 1_000],
] as const;

/** "12.3 ms", "4.2 s", "2 h 5 min". */
export function duration(ms: number): string {
  if (ms < 999.5) return `${figure(ms)} ms`;
  if (ms < 60_000) return `${figure(ms / 1_000)} s`;
  const at = UNITS.findIndex(([, unitMs]) => ms >= unitMs);
  const [unit, unitMs] = UNITS[at]!;
  const [smaller, smallerMs] = UNITS[at + 1]!;
  const rest = Math.floor((ms % unitMs) / smallerMs);
  const first = `${Math.floor(ms / unitMs)} ${unit}`;
  return rest === 0 ? first : `${first} ${rest} ${smaller}`;
}

/** A distance from the present, to the second: "12 s ago", "in 2 h 5 min". */
export function relative(ms: number): string {
  const wholeMs = Math.floor(Math.abs(ms) / 1_000) * 1_000;
  if (wholeMs === 0) return 'now';
  return ms < 0 ? `${duration(wholeMs)} ago` : `in ${duration(wholeMs)}`;
}

const SIZES = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

export function size(bytes: number): string {
  let value = bytes;
  let at = 0;
  for (; value >= 1_024 && at < SIZES.length - 1; at++) value /= 1_024;
  return `${at === 0 ? count(value) : figure(value)} ${SIZES[at]}`;
}

const clock = new Intl.DateTimeFormat('en-GB', {
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
});
export const clockTime = (ms: number): string => clock.format(ms);

const day = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' });

/** Formats the time of day, with the date unless it is today. */
export function time(ms: number): string {
  const date = new Date(ms);
  const isToday = date.toDateString() === new Date().toDateString();
  return isToday ? clock.format(date) : `${day.format(date)}, ${clock.format(date)}`;
}

/** Formats a share as a percentage with all its nines and one more digit: 99.9995 %. */
export function availability(share: number): string {
  if (share >= 1) return '100 %';
  const nines = Math.ceil(-Math.log10(1 - share));
  const text = (share * 100).toFixed(Math.min(9, Math.max(1, nines - 1)));
  return `${text.replace(/\.?0+$/, '')} %`;
}

/** Null for port 0: it marks a client in its node's process, or a node without a client port. */
export const realAddress = (address: string | null | undefined): string | null =>
  address?.endsWith(':0') === false ? address : null;
