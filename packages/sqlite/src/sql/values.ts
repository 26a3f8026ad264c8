/** Conversions between the values of the API and those of the drivers. */
import type { SqlValue } from '../types.ts';

const SAFE_MAX = BigInt(Number.MAX_SAFE_INTEGER);
const SAFE_MIN = -SAFE_MAX;

export const INTEGER_MAX = 2n ** 63n - 1n;

/** Both drivers bind every number as REAL, so that `? / 2` or a TEXT column would show it. */
export function toNative(value: SqlValue): SqlValue {
  return Number.isSafeInteger(value) ? BigInt(value as number) : value;
}

export function fromInteger(value: number | bigint): number | bigint {
  return value >= SAFE_MIN && value <= SAFE_MAX ? Number(value) : value;
}

/** Gives the same value for both drivers. Node.js 22 ends text at a NUL, as SQL's functions do. */
export function fromNative(value: SqlValue): SqlValue {
  if (typeof value === 'bigint') return fromInteger(value);
  if (typeof value === 'string') {
    const end = value.indexOf('\0');
    return end < 0 ? value : value.slice(0, end);
  }
  if (typeof value === 'number' || value === null || Buffer.isBuffer(value)) return value;
  return Buffer.from(value.buffer, value.byteOffset, value.byteLength);
}

export const quoteName = (name: string): string => `"${name.replaceAll('"', '""')}"`;
export const quoteText = (text: string): string => `'${text.replaceAll("'", "''")}'`;
