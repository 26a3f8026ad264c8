/** Conversions between the values of the API and those of the drivers. */
import type { SqlValue } from '../types.ts';

const SAFE_MAX = BigInt(Number.MAX_SAFE_INTEGER);
const SAFE_MIN = -SAFE_MAX;

export const INTEGER_MAX = 2n ** 63n - 1n;

/** The drivers bind every number as REAL. This makes a whole one an INTEGER. */
export function asInteger(value: SqlValue): SqlValue {
  return Number.isSafeInteger(value) ? BigInt(value as number) : value;
}

export function fromInteger(value: number | bigint): number | bigint {
  return value >= SAFE_MIN && value <= SAFE_MAX ? Number(value) : value;
}

/** Gives the same value for both drivers. */
export function fromNative(value: SqlValue): SqlValue {
  if (typeof value === 'bigint') return fromInteger(value);
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return value;
  return Buffer.from(value.buffer, value.byteOffset, value.byteLength);
}

/** A value as SQLite's parser and most of its functions see it: text ends at a NUL. */
export function untilNul<Value extends SqlValue>(value: Value): Value {
  const end = typeof value === 'string' ? value.indexOf('\0') : -1;
  return end < 0 ? value : ((value as string).slice(0, end) as Value);
}

export const quoteName = (name: string): string => `"${name.replaceAll('"', '""')}"`;
export const quoteText = (text: string): string => `'${text.replaceAll("'", "''")}'`;
