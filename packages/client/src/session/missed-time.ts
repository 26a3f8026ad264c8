import { MISSED_MS_MIN } from '../limits.ts';
import type { Runtime } from '../runtime.ts';

/**
 * Measures time that the monotonic clock misses. That clock stops while a Linux machine is
 * suspended or a virtual machine is paused, but the servers' time keeps running. The wall clock
 * reveals the gap once it is corrected. Setting the wall clock forward looks the same and is
 * counted too, which is safe: overestimating elapsed time does no harm.
 */
export class MissedTime {
  readonly #clocks: Pick<Runtime, 'nowMs' | 'wallMs'>;
  /** The wall clock's offset from the monotonic clock. */
  #aheadMs: number;
  #totalMs = 0;
  #noticedMs = Number.NEGATIVE_INFINITY;

  constructor(clocks: Pick<Runtime, 'nowMs' | 'wallMs'>) {
    this.#clocks = clocks;
    this.#aheadMs = this.#check();
  }

  /** Monotonic time at which a gap was last detected. */
  get noticedMs(): number {
    return this.#noticedMs;
  }

  /** Checks the clocks, and returns the total time missed since construction. */
  totalMs(): number {
    const isSame = Math.abs(this.#check() - this.#aheadMs) < MISSED_MS_MIN;
    if (isSame) return this.#totalMs;
    // Measure again: the process may have stalled between reading the two clocks.
    const aheadMs = this.#check();
    const jumpMs = aheadMs - this.#aheadMs;
    if (Math.abs(jumpMs) < MISSED_MS_MIN) return this.#totalMs;
    this.#aheadMs = aheadMs;
    if (jumpMs > 0) {
      this.#totalMs += jumpMs;
      this.#noticedMs = this.#clocks.nowMs();
    }
    return this.#totalMs;
  }

  #check(): number {
    const nowMs = this.#clocks.nowMs();
    return this.#clocks.wallMs() - nowMs;
  }
}
