import { Summary } from './summary.ts';

/** Measures event loop delay, using a periodic timer that the caller runs. */
export class LoopDelay {
  readonly ms = new Summary();
  readonly #intervalMs: number;
  #dueMs = Infinity;

  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs;
  }

  /** Call this each time the timer fires. */
  onTimer(nowMs: number): void {
    if (this.#dueMs < Infinity) this.ms.add(Math.max(0, nowMs - this.#dueMs));
    this.#dueMs = nowMs + this.#intervalMs;
  }
}
