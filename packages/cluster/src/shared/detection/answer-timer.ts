import type { RecentLatency } from './recent-latency.ts';

/**
 * Measures the latency of a component that handles one request at a time, such as a disk or another
 * thread. All times come from the given clock.
 */
export class AnswerTimer {
  readonly #nowMs: () => number;
  readonly #recent: RecentLatency | undefined;
  #askedMs: number | undefined;
  #answeredMs: number;
  /** The last two latencies; 0 if there was none. */
  #lastMs = 0;
  #earlierMs = 0;
  #usualMs = 0;

  /** @param recent also receives every latency, unrounded */
  constructor(nowMs: () => number, recent?: RecentLatency) {
    this.#recent = recent;
    this.#nowMs = nowMs;
    this.#answeredMs = nowMs();
  }

  onAsked(): void {
    this.#askedMs = this.#nowMs();
  }

  /** @param isMeasured false for an answer that took no work */
  onAnswered(isMeasured = true): void {
    const askedMs = this.#askedMs;
    this.#answeredMs = this.#nowMs();
    this.#askedMs = undefined;
    if (askedMs === undefined || !isMeasured) return;
    this.#recent?.add(this.#answeredMs - askedMs, this.#answeredMs);
    const tookMs = Math.max(1, Math.ceil(this.#answeredMs - askedMs));
    this.#usualMs =
      this.#lastMs === 0 ? 0 : median(tookMs, this.#lastMs, this.#earlierMs || Infinity);
    this.#earlierMs = this.#lastMs;
    this.#lastMs = tookMs;
  }

  /**
   * The median of the last three latencies in whole ms, which ignores a single outlier. 0 before
   * the second answer.
   */
  get usualMs(): number {
    return this.#usualMs;
  }

  get isPending(): boolean {
    return this.#askedMs !== undefined;
  }

  /** Time since the last answer. */
  get ageMs(): number {
    return this.#nowMs() - this.#answeredMs;
  }

  /** Age of the pending request; 0 if there is none. */
  get pendingMs(): number {
    return this.#askedMs === undefined ? 0 : this.#nowMs() - this.#askedMs;
  }
}

function median(a: number, b: number, c: number): number {
  return Math.max(Math.min(a, b), Math.min(Math.max(a, b), c));
}
