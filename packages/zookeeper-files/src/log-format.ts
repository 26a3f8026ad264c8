import { adler32 } from './adler32.ts';
import { intAt } from './byte-window.ts';

/*
 * A transaction log of ZooKeeper:
 *
 *   "ZKLG", int 2, long 0
 *   for each transaction: long Adler-32 of the record, int length, the record, byte 0x42
 *   zeros, up to the preallocated size
 */

/** "ZKLG". */
export const LOG_MAGIC = 0x5a4b4c47;
export const LOG_HEADER_BYTES = 16;

export const RECORD_HEADER_BYTES = 12;
export const RECORD_END = 0x42;
/** The size of a transaction header. */
const RECORD_BYTES_MIN = 32;

/** Returns true if a record with a valid checksum starts at bytes[at] and ends before `end`. */
export function isIntactRecordAt(bytes: Uint8Array, at: number, end: number): boolean {
  const from = at + RECORD_HEADER_BYTES;
  const size = intAt(bytes, at + 8);
  if (size < RECORD_BYTES_MIN || from + size >= end) return false;
  if (intAt(bytes, at) !== 0 || bytes[from + size] !== RECORD_END) return false;
  return adler32(bytes, from, from + size) === intAt(bytes, at + 4) >>> 0;
}

/** Finds the first intact record after bytes[at]; returns undefined if there is none. */
export function findNextRecord(bytes: Uint8Array, at: number, end: number): number | undefined {
  const last = end - RECORD_HEADER_BYTES - RECORD_BYTES_MIN;
  for (let from = at + 1; from < last; from++) {
    // The 32-bit checksum is stored as a long, so every record starts with four zero bytes.
    if (bytes[from] === 0 && isIntactRecordAt(bytes, from, end)) return from;
  }
  return undefined;
}
