import type { Entry, LogIndex } from '@bellwether/raft';
import { areRecordsIntact, kindOfType, readBatchHeader } from '../batch-reader.ts';
import type { SegmentBytes } from '../batch-reader.ts';
import type { File } from '../file-system.ts';
import { BATCH_HEADER_BYTES, ENTRY_HEADER_BYTES, getU64, RECORD, viewOf } from '../format.ts';
import { SEGMENT_HEADER_BYTES } from '../format.ts';
import { HISTORY_LIMITS } from './limits.ts';

/** Receives the records of a log in the order in which they were written. */
export interface RecordSink {
  /** Its data is a view into the segment. */
  onEntry(entry: Entry): void;
  onCommit(index: LogIndex): void;
  /** The entries that are not known to be committed are void. */
  onRestart(): void;
}

/**
 * Reads a segment in pieces, up to its first incomplete batch. Yields after each piece, and returns
 * whether the segment was sealed.
 */
export function* readBatches(
  file: File,
  sequence: number,
  sink: RecordSink,
): Generator<void, boolean> {
  const bytes = new Uint8Array(file.size());
  const source: SegmentBytes = { bytes, view: viewOf(bytes) };
  let filled = 0;
  const fillTo = (wanted: number): void => {
    if (filled >= wanted) return;
    const end = Math.max(wanted, filled + HISTORY_LIMITS.readBytes);
    filled += file.read(bytes.subarray(filled, end), filled);
  };
  for (let at = SEGMENT_HEADER_BYTES, reported = 0; ;) {
    fillTo(at + BATCH_HEADER_BYTES);
    const header = readBatchHeader(source, at, sequence);
    if (header === undefined) return false;
    fillTo(at + header.length);
    if (!areRecordsIntact(source, at, header)) return false;
    readRecords(source, at + BATCH_HEADER_BYTES, at + header.length, sink);
    if (header.isSealed) return true;
    at += header.length;
    if (at - reported < HISTORY_LIMITS.readBytes) continue;
    yield;
    reported = at;
  }
}

function readRecords(
  { bytes, view }: SegmentBytes,
  from: number,
  to: number,
  sink: RecordSink,
): void {
  for (let at = from, end = from; at < to; at = end) {
    end = at + view.getUint32(at + 4, true);
    const type = view.getUint32(at + 8, true);
    const kind = kindOfType(type);
    if (kind !== undefined) {
      const data = bytes.subarray(at + ENTRY_HEADER_BYTES, end);
      sink.onEntry({ index: getU64(view, at + 12), term: getU64(view, at + 20), kind, data });
    } else if (type === RECORD.hardState || type === RECORD.checkpoint) {
      sink.onCommit(getU64(view, at + 20));
    } else if (type === RECORD.restart) sink.onRestart();
  }
}
