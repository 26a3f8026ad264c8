import { openSync, readSync } from 'node:fs';

const INTERVAL_MS = 2;

/** The longest time between two turns of the event loop, in ms. */
export interface Blocks {
  readonly delayMs: number;
  /** Without the time in which the thread was ready to run, and waited for a CPU. */
  readonly blockMs: number;
}

/** Starts watching this thread. The function returns the maxima since its previous call. */
export function watchBlocks(): () => Blocks {
  const file = openSync('/proc/thread-self/schedstat', 'r');
  const buffer = Buffer.alloc(128);
  const sample = () => {
    const text = buffer.toString('latin1', 0, readSync(file, buffer, 0, buffer.length, 0));
    return { atMs: performance.now(), waitedMs: Number(text.split(' ')[1]) / 1e6 };
  };
  let last = sample();
  let worst: Blocks = { delayMs: 0, blockMs: 0 };
  setInterval(() => {
    const now = sample();
    const delayMs = now.atMs - last.atMs - INTERVAL_MS;
    const blockMs = delayMs - (now.waitedMs - last.waitedMs);
    worst = {
      delayMs: Math.max(worst.delayMs, delayMs),
      blockMs: Math.max(worst.blockMs, blockMs),
    };
    last = now;
  }, INTERVAL_MS).unref();
  return () => {
    const blocks = worst;
    worst = { delayMs: 0, blockMs: 0 };
    return blocks;
  };
}
