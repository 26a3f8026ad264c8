import { PLACEMENT_LIMITS } from './limits.ts';

/** Two estimates of one latency, in fractional ms. `lowMs <= usualMs`. */
export interface Latency {
  /** Noise only adds time, so a node is never faster than this. */
  readonly lowMs: number;
  /** The median. */
  readonly usualMs: number;
}

/**
 * Estimates a device's own latency from requests that also wait for a CPU and vary in size. Only
 * the fastest request of each short slot counts, so more load gives a better estimate, not a worse
 * one. Slots without requests are skipped: an idle node keeps its estimate.
 */
export class RecentLatency {
  /** The lowest latency in each recent slot, oldest first. */
  readonly #slotsMs: number[] = [];
  #slotEndMs = -Infinity;

  add(tookMs: number, nowMs: number): void {
    const slotsMs = this.#slotsMs;
    if (nowMs < this.#slotEndMs) {
      slotsMs[slotsMs.length - 1] = Math.min(tookMs, slotsMs[slotsMs.length - 1]!);
      return;
    }
    this.#slotEndMs = nowMs + PLACEMENT_LIMITS.slotMs;
    if (slotsMs.push(tookMs) > PLACEMENT_LIMITS.slotsMax) slotsMs.shift();
  }

  isIdle(nowMs: number): boolean {
    return nowMs - this.#slotEndMs > PLACEMENT_LIMITS.idleMs;
  }

  /** The lower quartile and the median of the slots; undefined while there are too few. */
  get estimate(): Latency | undefined {
    const { length } = this.#slotsMs;
    if (length < PLACEMENT_LIMITS.slotsMin) return undefined;
    const sortedMs = this.#slotsMs.toSorted((a, b) => a - b);
    return { lowMs: sortedMs[Math.floor(length / 4)]!, usualMs: sortedMs[Math.floor(length / 2)]! };
  }
}
