import { assert } from '../../common/assert.ts';

const LENGTH_BYTES = 4;
/** A request starts with its xid and op code, which are needed to answer it. */
const HEADER_BYTES = 8;

/** Receives the frames that a `FrameReader` finds. */
export interface FrameSink {
  /** The frame's content is bytes[start..end). The bytes stay valid after the call. */
  onFrame(bytes: Buffer, start: number, end: number): void;
  /**
   * A frame of `length` bytes exceeds the limit. Its first 8 bytes start at bytes[start], and the
   * rest is skipped.
   */
  onTooLong(bytes: Buffer, start: number, length: number): void;
  /**
   * The length prefix is invalid, and nothing more is read. `rest` is the part of the chunk after
   * it.
   */
  onBadLength(length: number, rest: Buffer): void;
  /** While true, received frames stay in the reader. */
  readonly isHolding: boolean;
}

/**
 * Splits a stream of chunks into frames (a 32-bit length, then that many bytes). A frame within one
 * chunk is passed on in place; only a frame that spans chunks is copied.
 */
export class FrameReader {
  #bytesMax: number;
  /** A frame longer than `#bytesMax`, up to this size, is skipped. At least `#bytesMax`. */
  #skippedBytesMax: number;
  /** The remaining bytes of a frame that is being skipped. */
  #unwantedBytes = 0;
  readonly #sink: FrameSink;
  /** An incomplete frame, and the number of its bytes received. */
  #partial: Buffer | undefined;
  #partialLength = 0;
  /** The input received while the sink is holding. */
  #held: Buffer | undefined;
  #isBroken = false;

  /** @param bytesMax the size limit of a frame's content */
  constructor(bytesMax: number, sink: FrameSink) {
    this.#bytesMax = bytesMax;
    this.#skippedBytesMax = bytesMax;
    this.#sink = sink;
  }

  /** The input that it has received and not passed on. */
  get bytes(): number {
    return (this.#partial === undefined ? 0 : this.#partialLength) + (this.#held?.length ?? 0);
  }

  /** Sets the limits for frames whose length has not been read yet. */
  allow(bytesMax: number, skippedBytesMax: number): void {
    assert(skippedBytesMax >= bytesMax, 'the skip limit is at least the frame limit');
    this.#bytesMax = bytesMax;
    this.#skippedBytesMax = skippedBytesMax;
  }

  /** The chunk must not change afterwards. */
  feed(chunk: Buffer): void {
    if (this.#held !== undefined || this.#sink.isHolding) {
      this.#held = this.#held === undefined ? chunk : Buffer.concat([this.#held, chunk]);
      return;
    }
    const at = this.#partial === undefined ? this.#skip(chunk, 0) : this.#completePartial(chunk);
    this.#readFrames(chunk, at);
  }

  /** Processes the held input, until the sink holds again. */
  resume(): void {
    const held = this.#held;
    if (held === undefined) return;
    this.#held = undefined;
    this.feed(held);
  }

  #readFrames(chunk: Buffer, from: number): void {
    let at = from;
    while (!this.#isBroken && !this.#sink.isHolding) {
      if (chunk.length - at < LENGTH_BYTES) return this.#startPartial(chunk, at, LENGTH_BYTES);
      const length = lengthAt(chunk, at);
      if (!this.#checkLength(length, chunk, at + LENGTH_BYTES)) return;
      const start = at + LENGTH_BYTES;
      const end = start + this.#wantedOf(length);
      if (end > chunk.length) return this.#startPartial(chunk, at, end - at);
      this.#take(chunk, start, end, length);
      at = this.#skip(chunk, end);
    }
    if (!this.#isBroken && at < chunk.length) this.#held = chunk.subarray(at);
  }

  #startPartial(chunk: Buffer, at: number, size: number): void {
    if (at === chunk.length) return;
    this.#partial = Buffer.allocUnsafeSlow(size);
    this.#partialLength = chunk.copy(this.#partial, 0, at);
  }

  /** Returns the number of the chunk's bytes that belonged to the incomplete frame. */
  #completePartial(chunk: Buffer): number {
    let at = this.#fillPartial(chunk, 0);
    if (this.#partialLength === LENGTH_BYTES && this.#partial?.length === LENGTH_BYTES) {
      const length = lengthAt(this.#partial, 0);
      if (!this.#checkLength(length, chunk, at)) return at;
      this.#growPartial(LENGTH_BYTES + this.#wantedOf(length));
      at = this.#fillPartial(chunk, at);
    }
    const partial = this.#partial;
    assert(partial !== undefined, 'a frame is being completed');
    if (this.#partialLength < partial.length || partial.length < LENGTH_BYTES) return at;
    this.#partial = undefined;
    this.#take(partial, LENGTH_BYTES, partial.length, lengthAt(partial, 0));
    return this.#skip(chunk, at);
  }

  /** The number of a frame's bytes that are kept. */
  #wantedOf(length: number): number {
    return length > this.#bytesMax ? HEADER_BYTES : length;
  }

  /** Passes on the kept part of a frame of `length` bytes. */
  #take(bytes: Buffer, start: number, end: number, length: number): void {
    this.#unwantedBytes = length - (end - start);
    if (this.#unwantedBytes === 0) this.#sink.onFrame(bytes, start, end);
    else this.#sink.onTooLong(bytes, start, length);
  }

  /** Returns the offset of the next frame in the chunk. */
  #skip(chunk: Buffer, at: number): number {
    const count = Math.min(this.#unwantedBytes, chunk.length - at);
    this.#unwantedBytes -= count;
    return at + count;
  }

  #growPartial(size: number): void {
    const grown = Buffer.allocUnsafeSlow(size);
    this.#partial?.copy(grown, 0, 0, this.#partialLength);
    this.#partial = grown;
  }

  #fillPartial(chunk: Buffer, at: number): number {
    const partial = this.#partial;
    assert(partial !== undefined, 'a frame is being completed');
    const copied = chunk.copy(partial, this.#partialLength, at);
    this.#partialLength += copied;
    return at + copied;
  }

  #checkLength(length: number, chunk: Buffer, restAt: number): boolean {
    if (length >= 0 && length <= this.#skippedBytesMax) return true;
    this.#isBroken = true;
    this.#sink.onBadLength(length, chunk.subarray(restAt));
    return false;
  }
}

function lengthAt(bytes: Buffer, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
}
