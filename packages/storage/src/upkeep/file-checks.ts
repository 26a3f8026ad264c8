/* Incremental checks of whole files, with short steps and constant memory. */
import { crcOf, crcOfRange, crcOfShort } from '../crc.ts';
import { corruptSegmentError, corruptSnapshotError } from '../errors.ts';
import { BATCH_HEADER_BYTES, RECORD_HEADER_BYTES } from '../format.ts';
import { SEGMENT_HEADER_BYTES, viewOf } from '../format.ts';
import type { Segment } from '../segment.ts';
import { checkSegmentHeader, type Owner } from '../segment-header.ts';
import { firstNonZero } from '../segment-scan.ts';
import { CHUNK_HEADER_BYTES, decodeFooter, decodeSnapshotHeader } from '../snapshot-format.ts';
import { FOOTER_BYTES, SNAPSHOT_HEADER_BYTES_MAX } from '../snapshot-format.ts';
import { SNAPSHOT_PREFIX_BYTES } from '../snapshot-format.ts';

/** Yields to request the next piece of the file, which is empty at its end. Throws StorageError. */
export type FileCheck<Result = void> = Generator<void, Result, Uint8Array>;

type Damaged = (offset: number, what: string) => Error;

/** Reads forward through the pieces. */
class Cursor {
  position = 0;
  readonly #damaged: Damaged;
  #rest: Uint8Array = new Uint8Array(0);

  constructor(damaged: Damaged) {
    this.#damaged = damaged;
  }

  *take(length: number): FileCheck<Uint8Array> {
    const bytes = new Uint8Array(length);
    for (let done = 0; done < length;) {
      if (this.#rest.length === 0) this.#refill(yield);
      const part = this.#advance(length - done);
      bytes.set(part, done);
      done += part.length;
    }
    return bytes;
  }

  *crc(length: number, seed: number): FileCheck<number> {
    let crc = seed;
    for (const end = this.position + length; this.position < end;) {
      if (this.#rest.length === 0) this.#refill(yield);
      crc = crcOf(this.#advance(end - this.position), crc);
    }
    return crc;
  }

  *expectZeros(): FileCheck {
    do {
      const at = firstNonZero(this.#rest, 0);
      if (at !== undefined) throw this.#damaged(this.position + at, 'an unused part is not empty');
      this.position += this.#rest.length;
      this.#rest = yield;
    } while (this.#rest.length > 0);
  }

  #refill(piece: Uint8Array): void {
    if (piece.length === 0) throw this.#damaged(this.position, 'the file ends too early');
    this.#rest = piece;
  }

  #advance(lengthMax: number): Uint8Array {
    const part = this.#rest.subarray(0, lengthMax);
    this.#rest = this.#rest.subarray(part.length);
    this.position += part.length;
    return part;
  }
}

/**
 * @param end the end of its durable batches; 'unused' for a prepared segment, which must be empty
 */
export function* checkSegment(segment: Segment, owner: Owner, end: number | 'unused'): FileCheck {
  const { path, sequence } = segment;
  const damaged: Damaged = (offset, what) => corruptSegmentError(path, offset, what, undefined);
  const cursor = new Cursor(damaged);
  checkSegmentHeader(yield* cursor.take(SEGMENT_HEADER_BYTES), path, owner, sequence, undefined);
  if (end === 'unused') return yield* cursor.expectZeros();
  while (cursor.position < end) {
    const at = cursor.position;
    const header = yield* cursor.take(BATCH_HEADER_BYTES);
    const view = viewOf(header);
    const isIntact =
      view.getUint32(0, true) === crcOfRange(header, 4, BATCH_HEADER_BYTES) &&
      view.getUint32(20, true) === at &&
      view.getUint32(24, true) === sequence >>> 0;
    if (!isIntact) throw damaged(at, 'the header of a batch does not match its checksum');
    yield* checkRecords(cursor, at + view.getUint32(16, true), damaged);
  }
}

function* checkRecords(cursor: Cursor, end: number, damaged: Damaged): FileCheck {
  while (cursor.position < end) {
    const at = cursor.position;
    const header = yield* cursor.take(RECORD_HEADER_BYTES);
    const view = viewOf(header);
    const length = view.getUint32(4, true);
    const fits = length >= RECORD_HEADER_BYTES && at + length <= end;
    const seed = crcOfShort(header, 4, RECORD_HEADER_BYTES, 0);
    const crc = fits ? yield* cursor.crc(length - RECORD_HEADER_BYTES, seed) : undefined;
    if (crc !== view.getUint32(0, true)) throw damaged(at, 'a record does not match its checksum');
  }
}

export function* checkSnapshot(path: string, clusterId: string, size: number): FileCheck {
  const damaged: Damaged = (offset, what) => corruptSnapshotError(path, offset, what);
  const cursor = new Cursor(damaged);
  const prefix = yield* cursor.take(SNAPSHOT_PREFIX_BYTES);
  const headerBytes = viewOf(prefix).getUint32(12, true);
  if (headerBytes <= prefix.length || headerBytes > SNAPSHOT_HEADER_BYTES_MAX) {
    throw damaged(12, 'the length of the header is impossible');
  }
  const rest = yield* cursor.take(headerBytes - prefix.length);
  decodeSnapshotHeader(Buffer.concat([prefix, rest]), path, clusterId);
  const end = size - FOOTER_BYTES;
  let chunks = 0;
  for (; cursor.position < end; chunks += 1) {
    const at = cursor.position;
    const header = yield* cursor.take(CHUNK_HEADER_BYTES);
    const view = viewOf(header);
    const length = view.getUint32(4, true);
    const fits = view.getUint32(8, true) === chunks && cursor.position + length <= end;
    const seed = crcOfShort(header, 4, CHUNK_HEADER_BYTES, 0);
    const crc = fits ? yield* cursor.crc(length, seed) : undefined;
    if (crc !== view.getUint32(0, true)) {
      throw damaged(at, `chunk ${chunks} does not match its checksum`);
    }
  }
  const footer = decodeFooter(yield* cursor.take(FOOTER_BYTES));
  if (footer?.chunks !== chunks) throw damaged(end, 'the footer is incomplete');
}
