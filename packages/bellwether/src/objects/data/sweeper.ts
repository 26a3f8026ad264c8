import { clearTimer, setTimer, type Timer } from '@bellwether/basics';
import { isClientError } from '@bellwether/client';
import { isTransient } from '@bellwether/client/internal';
import type { AppContext } from '../context.ts';
import { DATA_LIMITS } from './limits.ts';

/** Runs a clean-up after data has expired, one at a time, and repeats it after a failure. */
export class Sweeper {
  readonly #context: AppContext;
  readonly #source: string;
  readonly #sweep: () => Promise<void>;
  #timer: Timer;
  #dueMs = Infinity;
  #state: 'idle' | 'sweeping' | 'closed' = 'idle';

  /** @param sweep deletes what has expired, and calls `schedule` for what has not */
  constructor(context: AppContext, source: string, sweep: () => Promise<void>) {
    this.#context = context;
    this.#source = source;
    this.#sweep = sweep;
  }

  /** Requests a sweep soon after this time, in ms since 1970. */
  schedule(dueMs: number): void {
    if (dueMs >= this.#dueMs) return;
    this.#dueMs = dueMs;
    if (this.#state === 'idle') this.#setTimer();
  }

  close(): void {
    this.#state = 'closed';
    clearTimer(this.#timer);
  }

  #setTimer(): void {
    clearTimer(this.#timer);
    const jitterMs = DATA_LIMITS.sweepDelayMs * (1 + 2 * this.#context.client.runtime.random());
    const delayMs = Math.max(0, this.#dueMs - this.#context.wallMs()) + jitterMs;
    this.#timer = setTimer(() => void this.#run(), delayMs);
  }

  async #run(): Promise<void> {
    this.#state = 'sweeping';
    this.#dueMs = Infinity;
    try {
      await this.#sweep();
    } catch (error) {
      if (isClientError(error, 'closed')) return this.close();
      if (!isTransient(error)) this.#context.reportError(error, this.#source);
      this.schedule(this.#context.wallMs() + DATA_LIMITS.failurePauseMs);
    }
    if (this.#state !== 'sweeping') return;
    this.#state = 'idle';
    this.#setTimer();
  }
}
