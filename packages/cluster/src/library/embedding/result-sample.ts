import { realTime } from '@bellwether/basics';
import { EMBEDDING_LIMITS } from '../../shared/embedding/limits.ts';

const { comparisonShareMax, comparisonDebtMs } = EMBEDDING_LIMITS;
/** 2^32 divided by the golden ratio, which spreads consecutive indexes evenly. */
const SPREAD = 0x9e3779b9;

/**
 * Chooses the results to compare, so that comparing takes a bounded share of the time. Each
 * `comparisonDebtMs` beyond that share halves the sample. A smaller sample is a part of every larger
 * one, so replicas under different loads still have indexes in common.
 */
export class ResultSample {
  readonly #nowMs: () => number;
  #debtMs = 0;
  #settledMs: number;

  constructor(nowMs = (): number => realTime.nowMs()) {
    this.#nowMs = nowMs;
    this.#settledMs = nowMs();
  }

  has(index: number): boolean {
    return Math.clz32(Math.imul(index, SPREAD)) >= Math.floor(this.#debtMs / comparisonDebtMs);
  }

  /** Runs a part of the comparison. Call it regularly, because it also lets the sample grow again. */
  spend<T>(work: () => T): T {
    const beganMs = this.#nowMs();
    const earnedMs = (beganMs - this.#settledMs) * comparisonShareMax;
    const result = work();
    this.#debtMs = Math.max(0, this.#debtMs - earnedMs) + this.#nowMs() - beganMs;
    this.#settledMs = beganMs;
    return result;
  }
}
