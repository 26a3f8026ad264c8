import { areRecordsIntact, isKnownRecord, readBatchHeader } from '../batch-reader.ts';
import type { BatchHeader, SegmentBytes } from '../batch-reader.ts';
import { newerFormatError, StorageError } from '../errors.ts';
import type { FileSystem } from '../file-system.ts';
import { BATCH_HEADER_BYTES, BATCH_MAGIC, SEGMENT_HEADER_BYTES } from '../format.ts';
import { segmentName, sequenceOfName, viewOf } from '../format.ts';
import { readOwner, type Owner } from '../segment-header.ts';

/** A byte range of a file. */
export interface Extent {
  readonly path: string;
  readonly offset: number;
  readonly length: number;
}

/** A record whose batch matches its checksums. `bytes` is valid only during the call. */
export interface IntactRecord extends Extent, SegmentBytes {
  readonly type: number;
}

export interface RecordSink {
  onRecord(record: IntactRecord): void;
  /** Durable records are missing at this point. */
  onGap(description: string): void;
}

const MAGIC = Buffer.from(Uint32Array.of(BATCH_MAGIC).buffer);
const BLOCK_BYTES = 4096;

/**
 * Reads every intact batch of a directory's segments, also those after damage. Changes nothing.
 * A torn last batch is not a gap, as at a node's start (see format.ts).
 *
 * @returns the owner named by an intact segment header
 * @throws StorageError newerFormat; the system's error for a file that cannot be opened
 */
export function readIntactRecords(
  fileSystem: FileSystem,
  directory: string,
  sink: RecordSink,
): Owner | undefined {
  const sequences = fileSystem.list(directory).flatMap((name) => sequenceOfName(name) ?? []);
  const walk = new BatchWalk(sink);
  let owner: Owner | undefined;
  for (const sequence of sequences) {
    const path = `${directory}/${segmentName(sequence)}`;
    const { bytes, unreadable } = readableBytes(fileSystem, path);
    owner = ownerIn(bytes, path) ?? owner;
    walk.read(path, sequence, bytes);
    if (unreadable > 0) sink.onGap(`the disk cannot read ${unreadable} blocks of ${path}`);
  }
  if (walk.sealed !== undefined && walk.sealed === sequences.at(-1)) {
    sink.onGap(`${directory}/${segmentName(walk.sealed + 1)} is missing`);
  }
  return owner;
}

class BatchWalk {
  /** The segment of the last batch, if that batch ends it. */
  sealed: number | undefined;
  readonly #sink: RecordSink;
  /** The sequence number that the next batch should have, and where the last one ended. */
  #expected: ({ readonly sequence: number } & Omit<Extent, 'length'>) | undefined;

  constructor(sink: RecordSink) {
    this.#sink = sink;
  }

  read(path: string, segment: number, bytes: Buffer): void {
    const source = { bytes, view: viewOf(bytes) };
    let at = SEGMENT_HEADER_BYTES;
    while (at >= 0) {
      const header = readBatchHeader(source, at, segment);
      if (header === undefined || !areRecordsIntact(source, at, header)) {
        const magicAt = bytes.indexOf(MAGIC, at + (header?.length ?? 1) + 4);
        at = magicAt - 4;
        continue;
      }
      this.#checkContinues(header, path, at);
      this.#readBatch(source, path, at, header);
      at += header.length;
      this.sealed = header.isSealed ? segment : undefined;
      this.#expected = { sequence: header.sequence + 1, path, offset: at };
    }
  }

  #checkContinues({ sequence }: BatchHeader, path: string, at: number): void {
    const expected = this.#expected;
    if (expected === undefined ? at === SEGMENT_HEADER_BYTES : expected.sequence === sequence) {
      return;
    }
    const from = expected ?? { path, offset: 0 };
    const to = from.path === path ? `offset ${at}` : `offset ${at} of ${path}`;
    this.#sink.onGap(`${from.path} is damaged or incomplete from offset ${from.offset} to ${to}`);
  }

  #readBatch(source: SegmentBytes, path: string, at: number, header: BatchHeader): void {
    for (let offset = at + BATCH_HEADER_BYTES; offset < at + header.length;) {
      const length = source.view.getUint32(offset + 4, true);
      const type = source.view.getUint32(offset + 8, true);
      if (!isKnownRecord(type, length)) {
        throw newerFormatError(path, offset, `a record of type ${type}, length ${length},`);
      }
      this.#sink.onRecord({ bytes: source.bytes, view: source.view, path, offset, length, type });
      offset += length;
    }
  }
}

/** Blocks that the disk cannot read are left as zeros, and counted. */
function readableBytes(
  fileSystem: FileSystem,
  path: string,
): { bytes: Buffer; unreadable: number } {
  const file = fileSystem.open(path, 'read');
  const tryRead = (into: Uint8Array, position: number): boolean => {
    try {
      file.read(into, position);
      return true;
    } catch {
      return false;
    }
  };
  try {
    const bytes = Buffer.alloc(file.size());
    if (tryRead(bytes, 0)) return { bytes, unreadable: 0 };
    let unreadable = 0;
    for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
      if (!tryRead(bytes.subarray(at, at + BLOCK_BYTES), at)) unreadable += 1;
    }
    return { bytes, unreadable };
  } finally {
    file.close();
  }
}

/** A damaged header loses no entries: batches have checksums of their own. */
function ownerIn(bytes: Uint8Array, path: string): Owner | undefined {
  try {
    return readOwner(bytes, path);
  } catch (error) {
    if (error instanceof StorageError && error.code === 'corruptSegment') return undefined;
    throw error;
  }
}
