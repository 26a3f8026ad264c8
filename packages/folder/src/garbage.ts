/*
 * Every byte of a change passes through several buffers. V8 keeps one that has outlived two young
 * collections until a full one, and the allocator then keeps that memory.
 */
import { getHeapSpaceStatistics } from 'node:v8';
import { collectAll, LIMITS, YoungCollector } from '@bellwether/cluster/internal';
import { FOLDER_LIMITS } from './limits.ts';

let collector: YoungCollector | undefined;
let bytesSince = 0;
let keptBytes = 0;

/** It sets a flag of the process, which is always Bellwether's own. */
export function onBuffersUsed(bytes: number): void {
  if ((bytesSince += bytes) < LIMITS.youngBytesMax / 4) return;
  bytesSince = 0;
  (collector ??= new YoungCollector()).poll();
}

/** V8 would let the garbage of long work grow to a multiple of the tables of all names. */
export function limitGarbage(): void {
  const bytes = oldBytes();
  keptBytes = Math.min(keptBytes, bytes);
  if (bytes < keptBytes + Math.max(FOLDER_LIMITS.garbageBytesMin, keptBytes / 3)) return;
  collectAll();
  keptBytes = oldBytes();
}

function oldBytes(): number {
  const spaces = getHeapSpaceStatistics().filter((it) => !it.space_name.startsWith('new_'));
  return spaces.reduce((sum, it) => sum + it.space_used_size, 0);
}

/** Reused memory for the bytes that wait to be sent or written. */
export class Scratch {
  #bytes: Buffer | undefined;
  #used = 0;

  /** The result is valid until `clear`. */
  readonly take = (length: number): Buffer => {
    this.#bytes ??= Buffer.allocUnsafeSlow(3 * FOLDER_LIMITS.unsentBytesMax);
    if (this.#used + length > this.#bytes.length) return Buffer.allocUnsafe(length);
    return this.#bytes.subarray(this.#used, (this.#used += length));
  };

  has(bytes: Buffer): boolean {
    return bytes.buffer === this.#bytes?.buffer;
  }

  copy(bytes: Buffer): Buffer {
    const copy = this.take(bytes.length);
    copy.set(bytes);
    return copy;
  }

  clear(): void {
    this.#used = 0;
  }
}
