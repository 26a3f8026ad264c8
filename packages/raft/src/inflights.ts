import { assert } from './assert.ts';
import type { LogIndex } from './types.ts';

/**
 * The unacknowledged AppendEntries to one follower: a ring of (last index, bytes), bounded in
 * messages and bytes. Invariant: indexes ascend from head to tail.
 */
export class Inflights {
  readonly #bytesMax: number;
  readonly #indexes: Float64Array;
  readonly #sizes: Float64Array;
  readonly #stamps: Float64Array;
  #head = 0;
  #count = 0;
  #bytes = 0;

  constructor(messagesMax: number, bytesMax: number) {
    this.#bytesMax = bytesMax;
    this.#indexes = new Float64Array(messagesMax);
    this.#sizes = new Float64Array(messagesMax);
    this.#stamps = new Float64Array(messagesMax);
  }

  get count(): number {
    return this.#count;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The stamp that `add` was given for the oldest message. */
  get oldestStamp(): number {
    return this.#stamps[this.#head] as number;
  }

  /**
   * True if no further message may be sent. The one that crosses the byte limit is still allowed.
   */
  get isFull(): boolean {
    return this.#count === this.#indexes.length || this.#bytes >= this.#bytesMax;
  }

  /** Records a sent message that ends at `lastIndex` and has `bytes` of entry data. */
  add(lastIndex: LogIndex, bytes: number, stamp = 0): void {
    assert(this.#count < this.#indexes.length, 'a full window takes no more messages');
    const tail = (this.#head + this.#count) % this.#indexes.length;
    this.#indexes[tail] = lastIndex;
    this.#sizes[tail] = bytes;
    this.#stamps[tail] = stamp;
    this.#count += 1;
    this.#bytes += bytes;
  }

  /** Everything up to `index` was acknowledged. */
  freeTo(index: LogIndex): void {
    while (this.#count > 0 && (this.#indexes[this.#head] as number) <= index) {
      this.#bytes -= this.#sizes[this.#head] as number;
      this.#head = (this.#head + 1) % this.#indexes.length;
      this.#count -= 1;
    }
  }

  clear(): void {
    this.#head = 0;
    this.#count = 0;
    this.#bytes = 0;
  }
}
