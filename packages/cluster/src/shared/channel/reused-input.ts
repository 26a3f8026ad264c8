import { readUint32 } from '../command.ts';
import { LIMITS } from '../limits.ts';
import { FRAME_HEADER_BYTES } from '../wire/frame.ts';

/**
 * Splits socket input into frames in place, in one reused buffer. A new buffer per read would
 * trigger several full collections per second under load, because V8 counts off-heap memory.
 */
export class ReusedInput {
  readonly #onBody: (body: Uint8Array) => void;
  #buffer = new Uint8Array(LIMITS.channelReadBytes);
  /** [#start, #end) holds the bytes of the incomplete frame. */
  #start = 0;
  #end = 0;

  /** @param onBody receives a frame's body, which is valid only until it returns */
  constructor(onBody: (body: Uint8Array) => void) {
    this.#onBody = onBody;
  }

  /** Returns the space for the next read, large enough for the rest of the current frame. */
  room(): Uint8Array {
    const size = Math.max(this.#frameBytes(), LIMITS.channelReadBytes);
    const isEmpty = this.#start === this.#end;
    if (isEmpty) this.#start = this.#end = 0;
    if (isEmpty && this.#buffer.length > LIMITS.channelKeptBytesMax) this.#moveTo(size);
    else if (this.#buffer.length - this.#start < size) this.#moveTo(size);
    return this.#end === 0 ? this.#buffer : this.#buffer.subarray(this.#end);
  }

  /** Call this after `bytes` bytes were read into the result of `room`. */
  onRead(bytes: number): void {
    this.#end += bytes;
    for (let size = this.#frameBytes(); size > 0; size = this.#frameBytes()) {
      if (this.#end - this.#start < size) return;
      const from = this.#start;
      this.#start += size;
      this.#onBody(this.#buffer.subarray(from + FRAME_HEADER_BYTES, from + size));
    }
  }

  /** The length of the first frame; 0 until its header is complete. */
  #frameBytes(): number {
    if (this.#end - this.#start < FRAME_HEADER_BYTES) return 0;
    return FRAME_HEADER_BYTES + readUint32(this.#buffer, this.#start);
  }

  /**
   * Moves the pending bytes to the front, in a new buffer if this one is too small or far too
   * large.
   */
  #moveTo(size: number): void {
    const rest = this.#buffer.subarray(this.#start, this.#end);
    const fits = this.#buffer.length >= size && this.#buffer.length <= LIMITS.channelKeptBytesMax;
    const target = fits ? this.#buffer : new Uint8Array(size + LIMITS.channelReadBytes);
    target.set(rest);
    this.#buffer = target;
    this.#start = 0;
    this.#end = rest.length;
  }
}
