import { DECISION_LIMITS } from '../limits.ts';
import { isStaying, type Standing } from './standing.ts';

/**
 * Notices that a replica is about to take the majority with it. The program must stop before that,
 * while it has its lease and what it writes can still be replicated, and must not start again.
 */
export class Shutdown {
  #stayingMin = 0;
  #endMs = 0;

  /**
   * Returns the time until which the program must not run, which may have passed.
   *
   * @param replicas including this one
   */
  endMs(replicas: readonly Standing[], nowMs: number): number {
    const staying = replicas.filter(isStaying).length;
    const stayingMin = Math.max(0, ...replicas.map((it) => it.stayingMin ?? 0));
    if (staying < stayingMin) [this.#stayingMin, this.#endMs] = [stayingMin, Infinity];
    else if (staying >= this.#stayingMin) this.#endMs = 0;
    // A replica leaves the list of members some time before its vote is gone.
    else this.#endMs = Math.min(this.#endMs, nowMs + DECISION_LIMITS.exitMs);
    return this.#endMs;
  }
}
