import type { Duplex } from 'node:stream';
import { largest } from '../../../node/resources/client-buffers.ts';
import { SCRIPT_LIMITS } from '../limits.ts';

const { runningBytesMax, unsentBytesMax, unsentBytesOfAllMax } = SCRIPT_LIMITS;

/** Bounds the requests and replies that a replica holds for all scripts together. */
export class CallMemory {
  /** The streams that have yet to emit 'drain'. The others hold next to nothing. */
  readonly #backlogged = new Set<Duplex>();
  #runningBytes = 0;
  #waiters: (() => void)[] = [];

  get admitsCalls(): boolean {
    return this.#runningBytes < runningBytesMax;
  }

  get isShort(): boolean {
    const isFull = !this.admitsCalls || this.#unsentBytes >= unsentBytesOfAllMax;
    return isFull && this.#waiters.length > 0;
  }

  hasRoomFor(stream: Duplex): boolean {
    return stream.writableLength < unsentBytesMax && this.#unsentBytes < unsentBytesOfAllMax;
  }

  /** Resolves when memory has been freed. */
  freed(): Promise<void> {
    return new Promise((resolve) => this.#waiters.push(resolve));
  }

  reserve(bytes: number): void {
    this.#runningBytes += bytes;
  }

  release(bytes: number): void {
    this.#runningBytes -= bytes;
    for (const wake of this.#waiters.splice(0)) wake();
  }

  /** The result of a write cannot wait for room, so the scripts that are furthest behind go. */
  beforeReply(): void {
    const bytesMax = 2 * unsentBytesOfAllMax;
    for (const stream of largest(this.#backlogged, (it) => it.writableLength, bytesMax)) {
      this.#backlogged.delete(stream.destroy());
    }
  }

  onWritten(stream: Duplex): void {
    if (stream.writableNeedDrain) this.#backlogged.add(stream);
  }

  onDrained(stream: Duplex): void {
    this.#backlogged.delete(stream);
    this.release(0);
  }

  get #unsentBytes(): number {
    let bytes = 0;
    for (const { writableLength } of this.#backlogged) bytes += writableLength;
    return bytes;
  }
}
