import { randomBytes } from 'node:crypto';
import { realTime } from '@bellwether/basics';

/** Clocks, timers and randomness. The simulator supplies its own. */
export interface System {
  /** Monotonic. */
  readonly nowMs: () => number;
  /** The wall clock, in ms since 1970. Used only in reports. */
  readonly wallMs: () => number;
  /** Cryptographically secure. */
  readonly randomBytes: (count: number) => Uint8Array;
  /** Runs `action` every `intervalMs` until the returned function is called. */
  readonly every: (intervalMs: number, action: () => void) => () => void;
  /** Runs `action` once, after the events that are already pending. */
  readonly soon: (action: () => void) => void;
}

export const SYSTEM: System = {
  nowMs: () => realTime.nowMs(),
  wallMs: () => realTime.wallMs(),
  randomBytes,
  every: (intervalMs, action) => {
    const timer = realTime.setInterval(action, intervalMs);
    return () => realTime.clearTimeout(timer);
  },
  soon: (action) => void realTime.setImmediate(action),
};
