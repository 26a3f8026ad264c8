import type { Readable } from 'node:stream';
import { type FrameHeader, HEADER_BYTES } from './protocol.ts';

/** Reads frames on demand, so that the reader can find memory for a body before it arrives. */
export class FrameReader {
  readonly #chunks: AsyncIterator<Buffer, undefined>;
  readonly #bytesMax: number;
  #rest: Buffer = Buffer.alloc(0);
  /** Undefined while no input is awaited. */
  #silentMs: number | undefined;

  constructor(stream: Readable, bytesMax: number) {
    this.#chunks = stream[Symbol.asyncIterator]();
    this.#bytesMax = bytesMax;
  }

  /** Returns for how long input has been awaited. It counts ticks, to leave out a local stall. */
  tick(tickMs: number): number {
    return this.#silentMs === undefined ? 0 : (this.#silentMs += tickMs);
  }

  /** @throws Error if the connection ends, or the frame is too long */
  async header(): Promise<FrameHeader> {
    const bytes = await this.bytes(HEADER_BYTES);
    const length = bytes.readUInt32BE();
    if (length > this.#bytesMax) throw new Error(`a frame of ${length} bytes is too long`);
    return { length, type: bytes.readUInt8(4), id: bytes.readUInt32BE(5) };
  }

  async bytes(count: number): Promise<Buffer> {
    const parts: Buffer[] = [];
    for (let left = count; left > 0;) {
      if (this.#rest.length === 0) this.#rest = await this.#nextChunk();
      const part = this.#rest.subarray(0, left);
      this.#rest = this.#rest.subarray(part.length);
      left -= part.length;
      parts.push(part);
    }
    return parts.length === 1 ? parts[0]! : Buffer.concat(parts);
  }

  async #nextChunk(): Promise<Buffer> {
    this.#silentMs = 0;
    const { value } = await this.#chunks.next();
    this.#silentMs = undefined;
    if (value === undefined) throw new Error('the connection was closed');
    return value;
  }
}
