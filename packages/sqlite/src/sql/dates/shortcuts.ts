/**
 * Computes the usual calls of date functions, because asking SQLite on another connection costs
 * several times as much as the rest of a row. Replicas of other releases do ask it, so a shortcut
 * returns exactly SQLite's result, or else undefined: https://sqlite.org/lang_datefunc.html
 */
import type { SqlValue } from '../../types.ts';
import { SqlCache } from '../cache.ts';
import { fold } from '../tokens.ts';
import { parseModifier, parseTime, SUBSECOND, UNKNOWN, wholeMs } from './arguments.ts';
import { addMonths, DAY_MS, dayOf, isUsual, monthOf } from './calendar.ts';
import { parseFormat } from './formats.ts';

/** @param nowMs NaN if the call may not read the clock */
export type Shortcut = (args: readonly SqlValue[], nowMs: number) => SqlValue | undefined;

type Output = (timeMs: number, hasSubseconds: boolean) => SqlValue | undefined;

/** The Julian day of 1970, in ms. */
const EPOCH_MS = 2_440_587.5 * DAY_MS;

/** Each row passes new strings. Comparing them with the last row's is cheaper than hashing. */
function byPosition<T>(parse: (text: string) => T): (text: string, position: number) => T {
  const cache = new SqlCache(parse);
  const latest: { readonly text: string; readonly value: T }[] = [];
  return (text, position) => {
    const known = latest[position];
    return (known?.text === text ? known : (latest[position] = { text, value: cache.get(text) }))
      .value;
  };
}

const modifierOf = byPosition((text) => parseModifier(fold(text)));
const formatOf = byPosition<Output>((text) =>
  text === '%s' ? secondsText : (parseFormat(text) ?? (() => undefined)),
);

const secondsText: Output = (timeMs, hasSubseconds) =>
  hasSubseconds ? undefined : String(Math.floor(timeMs / 1000));

/** @throws if `name` is not a date function */
export function shortcutOf(name: string): Shortcut {
  switch (name) {
    case 'date':
      return formatting('%F', '%F');
    case 'time':
      return formatting('%T', '%R:%f');
    case 'datetime':
      return formatting('%F %T', '%F %R:%f');
    case 'julianday':
      return returning((timeMs) => (timeMs + EPOCH_MS) / DAY_MS);
    case 'unixepoch':
      return returning((timeMs, hasSubseconds) =>
        hasSubseconds ? timeMs / 1000 : BigInt(Math.floor(timeMs / 1000)),
      );
    case 'strftime':
      return strftime;
    case 'timediff':
      return timediff;
    default:
      throw new Error(`${name} is not a date function`);
  }
}

function returning(output: Output): Shortcut {
  return (args, nowMs) => compute(args, 0, nowMs, output);
}

function formatting(usual: string, withSubseconds: string): Shortcut {
  const [coarse, fine] = [parseFormat(usual)!, parseFormat(withSubseconds)!];
  return returning((timeMs, hasSubseconds) => (hasSubseconds ? fine : coarse)(timeMs));
}

const strftime: Shortcut = (args, nowMs) =>
  typeof args[0] === 'string' ? compute(args, 1, nowMs, formatOf(args[0], 0)) : undefined;

/** @param timeAt the position of the time value, which the modifiers follow */
function compute(
  args: readonly SqlValue[],
  timeAt: number,
  nowMs: number,
  output: Output,
): SqlValue | undefined {
  const time = timeAt < args.length ? (args[timeAt] as SqlValue) : 'now';
  const isUnix = timeAt + 1 < args.length && args[timeAt + 1] === 'unixepoch';
  let timeMs = isUnix ? wholeMs(numberOf(time) * 1000) : timeOf(time, nowMs);
  let hasSubseconds = time === 'subsec';
  for (let at = timeAt + (isUnix ? 2 : 1); at < args.length; at++) {
    const text = args[at];
    const modifier = typeof text === 'string' ? modifierOf(text, at) : UNKNOWN;
    // A write refuses some modifiers even if the time is NULL.
    if (modifier === UNKNOWN) return undefined;
    if (isUsual(timeMs)) timeMs = modifier(timeMs);
    hasSubseconds ||= modifier === SUBSECOND;
  }
  if (time === null) return null;
  return isUsual(timeMs) ? output(timeMs, hasSubseconds) : undefined;
}

function timeOf(value: SqlValue, nowMs: number): number {
  if (typeof value !== 'string') return wholeMs(numberOf(value) * DAY_MS) - EPOCH_MS;
  return value === 'now' || value === 'subsec' ? nowMs : parseTime(value);
}

const numberOf = (value: SqlValue): number =>
  typeof value === 'number' || typeof value === 'bigint' ? Number(value) : NaN;

/** The whole months that lead from the second time towards the first, and what is left. */
const timediff: Shortcut = (args, nowMs) => {
  if (args.length !== 2) return undefined;
  const toMs = timeOf(args[0] as SqlValue, nowMs);
  const fromMs = timeOf(args[1] as SqlValue, nowMs);
  if (!isUsual(toMs) || !isUsual(fromMs)) return undefined;
  const sign = toMs >= fromMs ? 1 : -1;
  let months = Math.abs(monthOf(dayOf(toMs)) - monthOf(dayOf(fromMs))) + 1;
  let leftMs = -1;
  while (leftMs < 0) leftMs = sign * (toMs - addMonths(fromMs, sign * --months));
  // SQLite wraps this many days around.
  if (leftMs >= 31 * DAY_MS) return undefined;
  const years = padded((months / 12) | 0, 4);
  const date = `${years}-${padded(months % 12, 2)}-${padded(dayOf(leftMs), 2)}`;
  return `${sign > 0 ? '+' : '-'}${date}${timeOfDay(leftMs)}`;
};

const timeOfDay = parseFormat(' %R:%f')!;
const padded = (value: number, width: number): string => String(value).padStart(width, '0');
