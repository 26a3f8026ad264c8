import { crc32 } from 'node:zlib';

const TABLE = makeTable();
/** Below this many bytes the table is faster than a call into native code. */
const NATIVE_FROM_BYTES = 192;
/** The same where that call needs a view of its own. */
const VIEW_FROM_BYTES = 256;

/** Eight tables: the one at `256 * n` is for a byte with n more behind it (slicing by 8). */
function makeTable(): Int32Array {
  const table = new Int32Array(8 * 256);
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

/** CRC-32 of all of `bytes`, continued from `seed`; makes no view. */
export function crcOf(bytes: Uint8Array, seed: number): number {
  if (bytes.length < NATIVE_FROM_BYTES) return crcOfShort(bytes, 0, bytes.length, seed);
  return crc32(bytes, seed);
}

/** CRC-32 of `bytes[from..to)`; makes a view when the range is long. */
export function crcOfRange(bytes: Uint8Array, from: number, to: number): number {
  if (to - from < VIEW_FROM_BYTES) return crcOfShort(bytes, from, to, 0);
  return crc32(bytes.subarray(from, to));
}
