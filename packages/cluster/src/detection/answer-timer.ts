/**
 * Measures somebody who is asked again and again, one question at a time: a disk, another thread.
 * All times are of the clock that it is given.
 */
export class AnswerTimer {
  readonly #nowMs: () => number;
  #askedMs: number | undefined;
  #answeredMs: number;
  /** The last two answer times; 0 where there was none. */
  #lastMs = 0;
  #earlierMs = 0;
  #usualMs = 0;

  constructor(nowMs: () => number) {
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
    const tookMs = Math.max(1, Math.ceil(this.#answeredMs - askedMs));
    this.#usualMs =
      this.#lastMs === 0 ? 0 : median(tookMs, this.#lastMs, this.#earlierMs || Infinity);
    this.#earlierMs = this.#lastMs;
    this.#lastMs = tookMs;
  }

  /**
   * The median of the last three answer times in whole ms, so that a single outlier does not count.
   * 0 before the second answer.
   */
  get usualMs(): number {
    return this.#usualMs;
  }

  get isPending(): boolean {
    return this.#askedMs !== undefined;
  }

  /** Since the last answer. */
  get ageMs(): number {
    return this.#nowMs() - this.#answeredMs;
  }

  /** How long an answer has been owed; 0 when none is. */
  get pendingMs(): number {
    return this.#askedMs === undefined ? 0 : this.#nowMs() - this.#askedMs;
  }
}

function median(a: number, b: number, c: number): number {
  return Math.max(Math.min(a, b), Math.min(Math.max(a, b), c));
}
