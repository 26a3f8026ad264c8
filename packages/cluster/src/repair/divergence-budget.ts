import { REPAIR_LIMITS } from './limits.ts';

/** Bounds the rebuilds of a state machine that is not deterministic, and so diverges again. */
export class DivergenceBudget {
  #recentMs: readonly number[] = [];

  /** @returns false if the node has been rebuilt too often lately */
  take(nowMs: number): boolean {
    const { divergencesMax, divergenceWindowMs } = REPAIR_LIMITS;
    this.#recentMs = this.#recentMs.filter((ms) => nowMs - ms < divergenceWindowMs);
    if (this.#recentMs.length >= divergencesMax) return false;
    this.#recentMs = [...this.#recentMs, nowMs];
    return true;
  }
}
