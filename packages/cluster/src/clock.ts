import { uptime } from 'node:os';
import { realTime } from '@bellwether/basics';

/** Time as the runtime sees it; the simulator brings its own. */
export interface Clock {
  /** Monotonic, in ms with fractions; its zero means nothing. */
  nowMs(): number;
  /** Wall clock, ms since 1970; may jump. */
  wallMs(): number;
  /**
   * For how long the machine has run, in ms, with the time in which it slept: a monotonic clock
   * stands still then. Where it is absent nothing sleeps.
   */
  upMs?(): number;
  /** Runs `action` once after `delayMs`. */
  after(delayMs: number, action: () => void): void;
  /** Runs `action` once, when the inputs that are already waiting have been taken. */
  soon(action: () => void): void;
}

/** Real and rehearsed clocks are read by this one function, so that code compiled for either suits both. */
export function readerOf(source: { now(): number }): () => number {
  return () => source.now();
}

/** The machine's clocks and Node.js' timers, which never keep a process alive by themselves. */
export const systemClock: Clock = {
  nowMs: readerOf({ now: realTime.nowMs }),
  wallMs: () => realTime.wallMs(),
  upMs: () => uptime() * 1000,
  after: (delayMs, action) => void realTime.setTimeout(action, delayMs).unref(),
  soon: (action) => void realTime.setImmediate(action),
};
