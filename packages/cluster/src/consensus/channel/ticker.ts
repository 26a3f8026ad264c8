import { LIMITS } from '../../shared/limits.ts';

/**
 * Turns a late timer into ticks that keep up with real time: missed ticks are made up, up to
 * `ticksMadeUpMax`. Without this, a leader on a busy machine sends heartbeats at two thirds of its
 * rate. Longer pauses are skipped, except on a node that measures a lease in ticks.
 */
export class Ticker {
  readonly #tickMs: number;
  readonly #onTick: () => void;
  readonly #countsAll: () => boolean;
  #dueMs: number;

  /**
   * @param nowMs from a monotonic clock, as in `onTimer`
   * @param countsAll returns true while pauses must be made up in full
   */
  constructor(tickMs: number, onTick: () => void, nowMs: number, countsAll = () => false) {
    this.#tickMs = tickMs;
    this.#onTick = onTick;
    this.#countsAll = countsAll;
    this.#dueMs = nowMs + tickMs;
  }

  /** Call this about every `tickMs`. */
  onTimer(nowMs: number): void {
    const oldestMs = nowMs - (LIMITS.ticksMadeUpMax - 1) * this.#tickMs;
    while (this.#dueMs <= nowMs) {
      if (!this.#countsAll()) this.#dueMs = Math.max(this.#dueMs, oldestMs);
      this.#dueMs += this.#tickMs;
      this.#onTick();
    }
  }
}
