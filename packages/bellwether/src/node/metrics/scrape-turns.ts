import { setImmediate as nextTurn } from 'node:timers/promises';
import { METRICS_LIMITS } from '../limits.ts';

/** Spreads one scrape over turns of the event loop, because its cost grows with the groups. */
export class ScrapeTurns {
  readonly #nowMs: () => number;
  readonly #beganMs: number;
  #turnBeganMs: number;
  #pausedMs = 0;

  constructor(nowMs = (): number => performance.now()) {
    this.#nowMs = nowMs;
    this.#beganMs = nowMs();
    this.#turnBeganMs = this.#beganMs;
  }

  /** The event loop time that the scrape has used. */
  get busyMs(): number {
    return this.#nowMs() - this.#beganMs - this.#pausedMs;
  }

  /** Lets the node serve its clients if this turn has been long enough. */
  async pause(): Promise<void> {
    const fromMs = this.#nowMs();
    if (fromMs - this.#turnBeganMs < METRICS_LIMITS.turnMs) return;
    if (this.#pausedMs >= METRICS_LIMITS.pausedMsMax) return;
    await nextTurn();
    this.#turnBeganMs = this.#nowMs();
    this.#pausedMs += this.#turnBeganMs - fromMs;
  }

  /** Yields the groups a few at a time, with a pause before each slice. */
  async *slices<Group>(groups: readonly Group[]): AsyncGenerator<readonly Group[]> {
    for (let at = 0; at < groups.length; at += METRICS_LIMITS.groupsPerSlice) {
      await this.pause();
      yield groups.slice(at, at + METRICS_LIMITS.groupsPerSlice);
    }
  }
}
