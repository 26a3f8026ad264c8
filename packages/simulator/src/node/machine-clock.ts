import type { World } from '../world.ts';

/** Initial wall-clock time, in ms since the Unix epoch. */
const EPOCH_MS = 1_700_000_000_000;

/** A machine's clocks, with their rate and the wall clock's offset. */
export class MachineClock {
  readonly #world: World;
  #rate = 1;
  /** The monotonic clock showed `#baseMs` when the rate was set, at virtual time `#sinceMs`. */
  #baseMs = 0;
  #sinceMs = 0;
  #disturbedMs = -Infinity;
  wallOffsetMs = 0;

  constructor(world: World) {
    this.#world = world;
  }

  /** 1 for a correct clock. */
  get rate(): number {
    return this.#rate;
  }

  /** The time of the last rate change; Infinity if the rate is wrong now. */
  get disturbedMs(): number {
    return this.#rate === 1 ? this.#disturbedMs : Infinity;
  }

  set rate(rate: number) {
    this.#disturbedMs = this.#world.nowMs;
    this.#baseMs = this.nowMs();
    this.#sinceMs = this.#world.nowMs;
    this.#rate = rate;
  }

  /** Monotonic. */
  nowMs(): number {
    return this.#baseMs + (this.#world.nowMs - this.#sinceMs) * this.#rate;
  }

  wallMs(): number {
    return Math.floor(EPOCH_MS + this.nowMs() + this.wallOffsetMs);
  }
}
