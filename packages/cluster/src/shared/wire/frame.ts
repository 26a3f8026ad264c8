/*
 * A frame between peers:  length u32 | crc32 u32 | body
 *
 * Length and checksum cover the body. A wrong checksum ends the connection: TCP's own checksum is
 * too weak to be the only guard of a replicated log.
 */
import { crcOfRange } from '@bellwether/storage';
import { readUint32 } from '../command.ts';
import { ClusterError } from '../errors.ts';
import { LIMITS } from '../limits.ts';
import type { ByteWriter } from './bytes.ts';

export const FRAME_HEADER_BYTES = 8;

/** Appends a frame whose body is what `writeBody` writes. */
export function writeFrame(
  writer: ByteWriter,
  writeBody: (writer: ByteWriter) => void,
  isChecked = true,
): void {
  const frame = beginFrame(writer);
  writeBody(writer);
  endFrame(writer, frame, isChecked);
}

/** Begins a frame, whose body is written next. Returns the offset to pass to `endFrame`. */
export function beginFrame(writer: ByteWriter): number {
  const lengthAt = writer.skipU32();
  writer.skipU32();
  return lengthAt;
}

/**
 * Fills in the length and checksum.
 *
 * @param isChecked adds a checksum, which every frame that leaves the machine must have
 */
export function endFrame(writer: ByteWriter, lengthAt: number, isChecked = true): void {
  const bodyAt = lengthAt + FRAME_HEADER_BYTES;
  writer.setU32(lengthAt, writer.length - bodyAt);
  if (isChecked) writer.setU32(lengthAt + 4, crcOfRange(writer.memory, bodyAt, writer.length));
}

/**
 * Splits a byte stream into frames. A frame within one chunk is copied only if the chunk's buffer
 * is reused. A frame that spans several chunks is assembled once, in its own buffer.
 */
export class FrameSplitter {
  readonly #onBody: (body: Uint8Array) => void;
  /** An incomplete frame or header, of which #partialBytes have arrived. */
  #partial: Uint8Array | undefined;
  #partialBytes = 0;
  /** The largest body. Lower before the handshake. */
  bytesMax: number = LIMITS.peerFrameBytesMax;
  /** True if frames have checksums. */
  isChecked = true;
  /** True if a chunk is overwritten after `push`, so that every frame needs its own buffer. */
  areChunksReused = false;

  constructor(onBody: (body: Uint8Array) => void) {
    this.#onBody = onBody;
  }

  /** True if an incomplete frame is buffered. */
  get hasPart(): boolean {
    return this.#partial !== undefined;
  }

  /** @throws ClusterError PEER_PROTOCOL for a frame that is too long or whose checksum is wrong. */
  push(chunk: Uint8Array): void {
    let at = 0;
    while (this.#partial !== undefined && at < chunk.length) at = this.#complete(chunk, at);
    if (this.#partial === undefined) this.#split(chunk, at);
  }

  #split(chunk: Uint8Array, from: number): void {
    let at = from;
    while (chunk.length - at >= FRAME_HEADER_BYTES) {
      const size = this.#sizeAt(chunk, at);
      if (size > chunk.length - at) return this.#begin(chunk, at, size);
      const body = this.#bodyAt(chunk, at, size);
      this.#onBody(this.areChunksReused ? new Uint8Array(body) : body);
      at += size;
    }
    if (at < chunk.length) this.#begin(chunk, at, FRAME_HEADER_BYTES);
  }

  #begin(chunk: Uint8Array, at: number, size: number): void {
    this.#partial = Buffer.allocUnsafeSlow(size);
    this.#partial.set(chunk.subarray(at));
    this.#partialBytes = chunk.length - at;
  }

  /** Adds to the incomplete frame, and returns the offset after the consumed bytes. */
  #complete(chunk: Uint8Array, from: number): number {
    const partial = this.#partial as Uint8Array;
    const end = Math.min(chunk.length, from + partial.length - this.#partialBytes);
    partial.set(chunk.subarray(from, end), this.#partialBytes);
    this.#partialBytes += end - from;
    if (this.#partialBytes < partial.length) return end;
    const size = this.#sizeAt(partial, 0);
    this.#partial = undefined;
    if (size === partial.length) this.#onBody(this.#bodyAt(partial, 0, size));
    else this.#begin(partial, 0, size);
    return end;
  }

  #sizeAt(bytes: Uint8Array, at: number): number {
    const length = readUint32(bytes, at);
    if (length <= this.bytesMax) return FRAME_HEADER_BYTES + length;
    throw new ClusterError('PEER_PROTOCOL', `a frame of ${length} bytes is too long`);
  }

  #bodyAt(bytes: Uint8Array, at: number, size: number): Uint8Array {
    // Not a Buffer, whose views are slower to create.
    const start = bytes.byteOffset + at + FRAME_HEADER_BYTES;
    const body = new Uint8Array(bytes.buffer, start, size - FRAME_HEADER_BYTES);
    if (this.isChecked && crcOfRange(body, 0, body.length) !== readUint32(bytes, at + 4)) {
      throw new ClusterError('PEER_PROTOCOL', 'the checksum of a frame is wrong');
    }
    return body;
  }
}
