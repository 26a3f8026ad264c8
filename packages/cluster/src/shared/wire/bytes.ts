import { readFloat64, readUint32, unboxed } from '../command.ts';
import { ClusterError } from '../errors.ts';

const INITIAL_BYTES = 64 * 1024;
const decoder = new TextDecoder('utf-8', { fatal: false });
const encoder = new TextEncoder();

/** Appends big-endian values to a growing, reusable buffer. */
export class ByteWriter {
  #bytes = new Uint8Array(INITIAL_BYTES);
  #view = new DataView(this.#bytes.buffer);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  get capacity(): number {
    return this.#bytes.length;
  }

  /** The whole buffer, whose first `length` bytes are valid. Avoids creating a view. */
  get memory(): Uint8Array {
    return this.#bytes;
  }

  reset(): void {
    this.#length = 0;
  }

  /** Resets, and releases the buffer if it has grown beyond `keptBytesMax`. */
  clear(keptBytesMax: number): void {
    this.#length = 0;
    if (this.#bytes.length <= keptBytesMax) return;
    this.#bytes = new Uint8Array(INITIAL_BYTES);
    this.#view = new DataView(this.#bytes.buffer);
  }

  /** A view of the written bytes, valid until the next reset. */
  view(from = 0): Uint8Array {
    return this.#bytes.subarray(from, this.#length);
  }

  u8(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
  }

  u32(value: number): void {
    this.#reserve(4);
    this.#view.setUint32(this.#length, value);
    this.#length += 4;
  }

  f64(value: number): void {
    this.#reserve(8);
    this.#view.setFloat64(this.#length, value);
    this.#length += 8;
  }

  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  bytes(bytes: Uint8Array): void {
    this.u32(bytes.length);
    this.raw(bytes);
  }

  text(text: string): void {
    this.bytes(encoder.encode(text));
  }

  /** Reserves room for a u32 that is known later, and returns its offset. */
  skipU32(): number {
    this.#reserve(4);
    this.#length += 4;
    return this.#length - 4;
  }

  setU32(at: number, value: number): void {
    this.#view.setUint32(at, value);
  }

  #reserve(count: number): void {
    const needed = this.#length + count;
    if (needed > this.#bytes.length) this.#grow(needed);
  }

  #grow(needed: number): void {
    const grown = new Uint8Array(Math.max(needed, this.#bytes.length * 2));
    grown.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = grown;
    this.#view = new DataView(grown.buffer);
  }
}

/**
 * Reads what ByteWriter wrote. Peers are untrusted, so reading past the end throws ClusterError
 * PEER_PROTOCOL.
 */
export class ByteReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get remaining(): number {
    return this.#bytes.length - this.#at;
  }

  u8(): number {
    return this.#bytes[this.#take(1)] ?? 0;
  }

  u32(): number {
    return readUint32(this.#bytes, this.#take(4));
  }

  /** Reads a non-negative safe integer, such as a term or an index. */
  count(): number {
    const value = this.f64();
    if (Number.isSafeInteger(value) && value >= 0) return value;
    throw new ClusterError('PEER_PROTOCOL', `a frame holds ${value} where a count is expected`);
  }

  f64(): number {
    return unboxed(readFloat64(this.#bytes, this.#take(8)));
  }

  /** A view into the frame. */
  bytes(): Uint8Array {
    return this.raw(this.u32());
  }

  raw(length: number): Uint8Array {
    const at = this.#take(length);
    return this.#bytes.subarray(at, at + length);
  }

  text(): string {
    return decoder.decode(this.bytes());
  }

  #take(count: number): number {
    const at = this.#at;
    if (at + count > this.#bytes.length) {
      throw new ClusterError('PEER_PROTOCOL', `a frame ends ${count} bytes too early`);
    }
    this.#at = at + count;
    return at;
  }
}
