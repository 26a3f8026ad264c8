import type { Clock } from '../../../shared/clock.ts';

/*
 * The times resemble real ones in size and have fractions, because V8 discards optimized code when
 * it meets a kind of number that it has not seen there.
 */
const WALL_MS_AT_START = 1.8e12;
const STEP_MS = 0.013;

interface Timer {
  readonly dueMs: number;
  readonly action: () => void;
}

/** The warm-up's clock and event loop. Time advances a little with each step, and in `pass`. */
export class VirtualTime {
  #nowMs = STEP_MS;
  #actions: (() => void)[] = [];
  #timers: Timer[] = [];
  readonly later = (action: () => void): void => void this.#actions.push(action);

  readonly clock: Clock = {
    nowMs: () => this.#nowMs,
    wallMs: () => WALL_MS_AT_START + Math.floor(this.#nowMs),
    upMs: () => this.#nowMs,
    after: (delayMs, action) => void this.#timers.push({ dueMs: this.#nowMs + delayMs, action }),
    soon: this.later,
  };

  /** Runs the queued actions, including those that they queue. */
  run(): void {
    while (this.#actions.length > 0) {
      const actions = this.#actions;
      this.#actions = [];
      this.#nowMs += STEP_MS;
      for (const action of actions) action();
    }
  }

  /** Advances the time and runs the timers that are due. */
  pass(ms: number): void {
    this.#nowMs += ms;
    const due = this.#timers.filter(({ dueMs }) => dueMs <= this.#nowMs);
    this.#timers = this.#timers.filter(({ dueMs }) => dueMs > this.#nowMs);
    for (const { action } of due) action();
    this.run();
  }
}
