import { LIMITS } from '../limits.ts';

/**
 * A pool of buffers that are transferred to the other thread and come back for reuse. V8 counts
 * off-heap memory, so a new buffer per batch would trigger several full collections per second on
 * both threads.
 *
 * Small batches get a fresh buffer, which is cheaper than returning one.
 */
export class BufferPool {
  readonly #kept: ArrayBuffer[][] = [];
  #keptBytes = 0;

  get keptBytes(): number {
    return this.#keptBytes;
  }

  /** Returns `size` uninitialized bytes at the start of a buffer. */
  take(size: number): Uint8Array {
    if (size <= LIMITS.pooledBytesMin) return Buffer.allocUnsafeSlow(size);
    const power = powerFrom(size);
    const kept = this.#kept[power]?.pop();
    if (kept === undefined) return Buffer.allocUnsafeSlow(2 ** power).subarray(0, size);
    this.#keptBytes -= kept.byteLength;
    return new Uint8Array(kept, 0, size);
  }

  giveBack(buffers: readonly ArrayBuffer[]): void {
    for (const buffer of buffers) {
      if (this.#keptBytes + buffer.byteLength > LIMITS.pooledBytesKept) continue;
      const kept = (this.#kept[powerWithin(buffer.byteLength)] ??= []);
      kept.push(buffer);
      this.#keptBytes += buffer.byteLength;
    }
  }
}

/** True if a buffer is large enough to belong to the pool. */
export function isPooled(buffer: ArrayBufferLike): buffer is ArrayBuffer {
  return buffer.byteLength > LIMITS.pooledBytesMin;
}

/**
 * Rounds the size up to a power of two, so that a buffer fits many batches. Returns the exponent.
 */
const powerFrom = (size: number): number => 32 - Math.clz32(size - 1);
/** The same, rounding down. */
const powerWithin = (size: number): number => 31 - Math.clz32(size);
