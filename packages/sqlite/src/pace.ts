import { realTime } from '@bellwether/basics';
import { withTimeout } from '@bellwether/cluster/internal';
import { TRANSACTION_LIMITS } from './limits.ts';

const WAIT = { what: 'waiting for other queries', afterwards: 'nothingHappens' } as const;

let slice: { readonly beganMs: number; readonly ended: Promise<void> } | undefined;

/** Statements resolve without I/O, so a loop of them would starve timers, renewals and requests. */
export function pace(): Promise<void> | undefined {
  const nowMs = realTime.nowMs();
  slice ??= {
    beganMs: nowMs,
    ended: new Promise((resolve) => realTime.setImmediate(() => resolve((slice = undefined)))),
  };
  return nowMs - slice.beganMs > TRANSACTION_LIMITS.sliceMs ? slice.ended : undefined;
}

/** Spreads a burst of calls over turns of the event loop, in their order. */
export class Pacer {
  readonly #waiting = new Set<() => void>();
  #isPlanned = false;

  run<T>(signal: AbortSignal | undefined, work: () => T): T | Promise<T> {
    if (!this.#isPlanned && pace() === undefined) return work();
    return withTimeout<T>(WAIT, { signal }, (waiter) => {
      const start = (): void => {
        try {
          waiter.resolve(work());
        } catch (error) {
          waiter.reject(error as Error);
        }
      };
      this.#waiting.add(start);
      this.#plan();
      return () => this.#waiting.delete(start);
    });
  }

  /** Starts the waiting calls at once, but none after this long. */
  flush(limitMs = Infinity): void {
    const untilMs = realTime.nowMs() + limitMs;
    for (const start of this.#waiting) {
      this.#waiting.delete(start);
      start();
      if (realTime.nowMs() > untilMs) return;
    }
  }

  #plan(): void {
    if (this.#isPlanned || this.#waiting.size === 0) return;
    this.#isPlanned = true;
    realTime.setImmediate(() => {
      this.flush(TRANSACTION_LIMITS.sliceMs);
      this.#isPlanned = false;
      this.#plan();
    });
  }
}
