import { JuteReader } from '@bellwether/protocol';
import { LOG_HEADER_BYTES, RECORD_HEADER_BYTES } from './log-format.ts';

/** The byte range of a log that holds the transactions after a zxid. */
export interface LogRange {
  /** Number of bytes from the start of the file that a `LogReader` must be fed first. */
  readonly headerBytes: number;
  readonly from: number;
  readonly to: number;
}

/** Offset of a record's zxid, after the checksum, length, session and cxid. */
const ZXID_AT = RECORD_HEADER_BYTES + 12;
const HEAD_BYTES = ZXID_AT + 8;

/**
 * Skips from record to record, to avoid reading those up to `zxid` and the trailing zeros. It does
 * no validation, which is left to the reader of the range.
 *
 * @param bytesAt returns a few KiB of the file from an offset, or fewer at its end
 */
export function logRangeAfter(zxid: number, bytesAt: (offset: number) => Uint8Array): LogRange {
  const reader = new JuteReader();
  let bytes: Uint8Array = new Uint8Array(0);
  let base = 0;
  let from: number | undefined;
  let to = LOG_HEADER_BYTES;
  for (;;) {
    if (to + HEAD_BYTES > base + bytes.length) [base, bytes] = [to, bytesAt(to)];
    if (bytes.length < HEAD_BYTES) break;
    const at = to - base;
    const size = reader.reset(bytes, at + 8, bytes.length).readInt();
    if (size <= 0) break;
    if (reader.reset(bytes, at + ZXID_AT, bytes.length).readLong() > zxid) from ??= to;
    to += RECORD_HEADER_BYTES + size + 1;
  }
  return { headerBytes: LOG_HEADER_BYTES, from: from ?? to, to };
}
