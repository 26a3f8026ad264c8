import {
  areRecordsIntact,
  type BatchHeader,
  readBatchHeader,
  type SegmentBytes,
} from './batch-reader.ts';
import { BATCH_MAGIC, SEGMENT_HEADER_BYTES, viewOf } from './format.ts';

/**
 * The end of a segment's intact batches, and what follows. See "Torn tail or hole" in format.ts.
 */
export interface SegmentScan {
  /** Offsets of the intact batches. */
  readonly batches: readonly number[];
  /** Offset after the last intact batch. */
  readonly end: number;
  readonly isSealed: boolean;
  /** Sequence of the next batch, if known. */
  readonly nextSequence: number | undefined;
  /** Offset of the first non-zero byte at or after `end`. */
  readonly garbageAt: number | undefined;
  /** Offset of a batch header after `end`, which proves that the batch at `end` was durable. */
  readonly laterHeaderAt: number | undefined;
}

export interface SegmentContent {
  readonly bytes: Uint8Array;
  /** The prefix of `bytes` after which there are only zeros. */
  readonly written: Uint8Array;
}

const MAGIC_BYTES = Buffer.from(Uint32Array.of(BATCH_MAGIC).buffer);
const ZEROS = Buffer.alloc(64 * 1024);

/** Scans the intact batches after the header block. `sequence` is that of the first, if known. */
export function scanSegment(
  { bytes, written }: SegmentContent,
  segment: number,
  sequence: number | undefined,
): SegmentScan {
  const source: SegmentBytes = { bytes, view: viewOf(bytes) };
  const batches: number[] = [];
  let end = SEGMENT_HEADER_BYTES;
  let next = sequence;
  let isSealed = false;
  while (!isSealed) {
    const header = intactBatchAt(source, end, segment, next);
    if (header === undefined) break;
    batches.push(end);
    end += header.length;
    next = header.sequence + 1;
    isSealed = header.isSealed;
  }
  const garbageAt = firstNonZero(written, end);
  const mayContinue = !isSealed && garbageAt !== undefined;
  return {
    batches,
    end,
    isSealed,
    nextSequence: next,
    garbageAt,
    laterHeaderAt: mayContinue ? laterHeader(source, end, segment, next ?? 0) : undefined,
  };
}

function intactBatchAt(
  source: SegmentBytes,
  at: number,
  segment: number,
  sequence: number | undefined,
): BatchHeader | undefined {
  const header = readBatchHeader(source, at, segment);
  if (header === undefined) return undefined;
  if (sequence !== undefined && header.sequence !== sequence) return undefined;
  return areRecordsIntact(source, at, header) ? header : undefined;
}

/** Searches after the batch at `from` if its header gives its length, else from `from` on. */
function laterHeader(
  source: SegmentBytes,
  from: number,
  segment: number,
  sequence: number,
): number | undefined {
  const own = readBatchHeader(source, from, segment);
  if (own !== undefined && own.sequence > sequence) return from;
  const buffer = Buffer.from(source.bytes.buffer, source.bytes.byteOffset, source.bytes.length);
  let at = own === undefined ? from : from + own.length;
  for (;;) {
    const magicAt = buffer.indexOf(MAGIC_BYTES, at);
    if (magicAt < 0) return undefined;
    const header = readBatchHeader(source, magicAt - 4, segment);
    if (header !== undefined && header.sequence > sequence) return magicAt - 4;
    at = magicAt + 1;
  }
}

/** Offset of the first non-zero byte at or after `from`. */
export function firstNonZero(bytes: Uint8Array, from: number): number | undefined {
  for (let at = from; at < bytes.length; at += ZEROS.length) {
    const chunk = bytes.subarray(at, at + ZEROS.length);
    if (ZEROS.compare(chunk, 0, chunk.length, 0, chunk.length) === 0) continue;
    return at + chunk.findIndex((byte) => byte !== 0);
  }
  return undefined;
}
