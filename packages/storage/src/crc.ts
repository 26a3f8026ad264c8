import { crc32 } from 'node:zlib';

const TABLE = makeTable();
/** Below this many bytes the table is faster than a call into native code. */
const NATIVE_FROM_BYTES = 192;
/** The same threshold if the native call needs a new view. */
const VIEW_FROM_BYTES = 256;
/** The same threshold if the table is fed by words. */
const WORDS_BYTES_MAX = 600;

/**
 * Sixteen tables for slicing-by-8 or -16. The one at `256 * n` is for a byte followed by n more.
 */
function makeTable(): Int32Array {
  const table = new Int32Array(16 * 256);
  for (let byte = 0; byte < 256; byte += 1) {
    let value = byte;
    for (let bit = 0; bit < 8; bit += 1) {
      value = (value & 1) === 1 ? (value >>> 1) ^ 0xedb88320 : value >>> 1;
    }
    table[byte] = value;
  }
  for (let at = 256; at < table.length; at += 1) {
    const before = table[at - 256]!;
    table[at] = (before >>> 8) ^ table[before & 0xff]!;
  }
  return table;
}

/** CRC-32 (IEEE 802.3) of `bytes[from..to)`, continued from `seed`, by table: for short ranges. */
export function crcOfShort(bytes: Uint8Array, from: number, to: number, seed: number): number {
  let crc = ~seed;
  let at = from;
  for (; at + 8 <= to; at += 8) {
    crc =
      TABLE[0x700 + ((crc ^ bytes[at]!) & 0xff)]! ^
      TABLE[0x600 + (((crc >>> 8) ^ bytes[at + 1]!) & 0xff)]! ^
      TABLE[0x500 + (((crc >>> 16) ^ bytes[at + 2]!) & 0xff)]! ^
      TABLE[0x400 + (((crc >>> 24) ^ bytes[at + 3]!) & 0xff)]! ^
      TABLE[0x300 + bytes[at + 4]!]! ^
      TABLE[0x200 + bytes[at + 5]!]! ^
      TABLE[0x100 + bytes[at + 6]!]! ^
      TABLE[bytes[at + 7]!]!;
  }
  for (; at < to; at += 1) {
    crc = (crc >>> 8) ^ (TABLE[(crc ^ (bytes[at] as number)) & 0xff] as number);
  }
  return ~crc >>> 0;
}

/** CRC-32 of all of `bytes`, continued from `seed`. Creates no view. */
export function crcOf(bytes: Uint8Array, seed: number): number {
  if (bytes.length < NATIVE_FROM_BYTES) return crcOfShort(bytes, 0, bytes.length, seed);
  return crc32(bytes, seed);
}

/** CRC-32 of `bytes[from..to)`. Creates a view if the range is long. */
export function crcOfRange(bytes: Uint8Array, from: number, to: number): number {
  if (to - from < VIEW_FROM_BYTES) return crcOfShort(bytes, from, to, 0);
  return crc32(bytes.subarray(from, to));
}

/** The same for a caller with a `view` of `bytes`: twice as fast for the short records of a log. */
export function crcOfViewed(bytes: Uint8Array, view: DataView, from: number, to: number): number {
  if (to - from > WORDS_BYTES_MAX) return crc32(bytes.subarray(from, to));
  let crc = ~0;
  let at = from;
  for (; at + 16 <= to; at += 16) {
    crc =
      ofWord(view.getInt32(at + 12, true), 0) ^
      ofWord(view.getInt32(at + 8, true), 0x400) ^
      ofWord(view.getInt32(at + 4, true), 0x800) ^
      ofWord(view.getInt32(at, true) ^ crc, 0xc00);
  }
  for (; at + 4 <= to; at += 4) crc = ofWord(view.getInt32(at, true) ^ crc, 0);
  for (; at < to; at += 1) crc = (crc >>> 8) ^ TABLE[(crc ^ bytes[at]!) & 0xff]!;
  return ~crc >>> 0;
}

/** @param table offset of the table for the word's last byte */
function ofWord(word: number, table: number): number {
  return (
    TABLE[table + 0x300 + (word & 0xff)]! ^
    TABLE[table + 0x200 + ((word >>> 8) & 0xff)]! ^
    TABLE[table + 0x100 + ((word >>> 16) & 0xff)]! ^
    TABLE[table + (word >>> 24)]!
  );
}
