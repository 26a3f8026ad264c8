import { uptime } from 'node:os';
import { realTime } from '@bellwether/basics';

/** The runtime's source of time. The simulator supplies its own. */
export interface Clock {
  /** Monotonic time in fractional ms, from an arbitrary origin. */
  nowMs(): number;
  /** Wall clock, ms since 1970; may jump. */
  wallMs(): number;
  /**
   * Machine uptime in ms, including time spent suspended, when the monotonic clock stands still.
   * Omitted by clocks that are never suspended.
   */
  upMs?(): number;
  /** Runs `action` once after `delayMs`. */
  after(delayMs: number, action: () => void): void;
  /** Runs `action` once, after pending input has been processed. */
  soon(action: () => void): void;
}

/** The system clocks and Node.js timers. The timers do not keep the process alive. */
export const systemClock: Clock = {
  nowMs: () => realTime.nowMs(),
  wallMs: () => realTime.wallMs(),
  upMs: () => uptime() * 1000,
  after: (delayMs, action) => void realTime.setTimeout(action, delayMs).unref(),
  soon: (action) => void realTime.setImmediate(action),
};
