import { assert } from './assert.ts';
import { SEGMENT_HEADER_BYTES } from './format.ts';
import { STORAGE_LIMITS } from './limits.ts';
import type { Segment } from './segment.ts';
import { firstNonZero, type SegmentContent } from './segment-scan.ts';

/**
 * Segments differ in length by a batch, and untouched memory costs nothing. The factor also takes a
 * normal segment's buffer past 32 MiB: once glibc has freed a smaller block, it keeps freed blocks
 * up to that size in the process.
 */
const ROOM_FACTOR = 2.25;

export interface LoadedSegment extends SegmentContent {
  /** True if no batch was written to it. `bytes` is then only its header. */
  readonly isUnwritten: boolean;
}

/**
 * Reads whole segments, one after the other. Touching new memory is slower than reading a file, so
 * they share one buffer, and their trailing zeros are not read into it.
 */
export class SegmentLoader {
  readonly #piece = new Uint8Array(STORAGE_LIMITS.readBytes);
  #buffer = new Uint8Array(0);
  /** The buffer holds only zeros from here on. */
  #usedBytes = 0;

  /** Overwrites the previously returned content, unless this segment is unwritten. */
  load(segment: Segment): LoadedSegment {
    const size = segment.file.size();
    const writtenBytes = this.#writtenBytesOf(segment, size);
    const isUnwritten = writtenBytes <= SEGMENT_HEADER_BYTES;
    const bytes = isUnwritten ? new Uint8Array(writtenBytes) : this.#roomFor(size, writtenBytes);
    return { bytes, written: filled(bytes.subarray(0, writtenBytes), segment, 0), isUnwritten };
  }

  #roomFor(size: number, writtenBytes: number): Uint8Array {
    if (this.#buffer.length < size) this.#buffer = new Uint8Array(Math.ceil(size * ROOM_FACTOR));
    else this.#buffer.fill(0, writtenBytes, this.#usedBytes);
    this.#usedBytes = writtenBytes;
    return this.#buffer.subarray(0, size);
  }

  /** The offset after which the file has only zeros, rounded up to a piece. At least the header. */
  #writtenBytesOf(segment: Segment, size: number): number {
    for (let end = size; end > SEGMENT_HEADER_BYTES; end -= this.#piece.length) {
      const start = Math.max(end - this.#piece.length, SEGMENT_HEADER_BYTES);
      const piece = filled(this.#piece.subarray(0, end - start), segment, start);
      if (firstNonZero(piece, 0) !== undefined) return end;
    }
    return Math.min(size, SEGMENT_HEADER_BYTES);
  }
}

function filled(bytes: Uint8Array, segment: Segment, position: number): Uint8Array {
  const length = segment.read(bytes, position);
  assert(length === bytes.length, 'a file is as long as its size');
  return bytes;
}
