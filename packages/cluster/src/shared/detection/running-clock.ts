import { DecayingPeak } from './decaying-peak.ts';
import { DETECTOR_LIMITS } from './limits.ts';

/**
 * Measures the time during which this thread was running, based on its ticks. Only the start of a
 * long gap between ticks counts: a node that was frozen, starved or suspended was not listening,
 * and must not blame its peers for the silence.
 */
export class RunningClock {
  readonly #tickMs: number;
  readonly #stepMsMax: number;
  readonly #late = new DecayingPeak(DETECTOR_LIMITS.lateHalfLifeMs);
  #lastTickMs: number;
  #runningMs = 0;
  #meanLateMs = 0;
  /** The longest recent gap between two ticks. */
  #pauseBeganMs = -Infinity;
  #pauseMs = 0;

  /** @param nowMs from the machine's monotonic clock, as in the methods */
  constructor(tickMs: number, nowMs: number) {
    this.#tickMs = tickMs;
    this.#stepMsMax = tickMs * DETECTOR_LIMITS.ticksCountedMax;
    this.#lastTickMs = nowMs;
  }

  /** Call this on every tick, before judging any peer. */
  tick(nowMs: number): void {
    const elapsedMs = Math.max(0, nowMs - this.#lastTickMs);
    if (elapsedMs >= this.#recentPauseMs(nowMs)) {
      this.#pauseBeganMs = this.#lastTickMs;
      this.#pauseMs = elapsedMs;
    }
    this.#lastTickMs = nowMs;
    this.#runningMs += Math.min(elapsedMs, this.#stepMsMax);
    const lateMs = Math.max(0, elapsedMs - this.#tickMs);
    const { lateMsMax, frozenMs } = DETECTOR_LIMITS;
    if (lateMs < frozenMs) this.#late.add(Math.min(lateMs, lateMsMax), this.#runningMs);
    const { lateMeanMs, lateCountedMs } = DETECTOR_LIMITS;
    const weight = Math.min(elapsedMs, lateCountedMs) / lateMeanMs;
    this.#meanLateMs += (Math.min(lateMs, lateCountedMs) - this.#meanLateMs) * weight;
  }

  /** Running time at `nowMs`, in ms since the start. */
  at(nowMs: number): number {
    const elapsedMs = Math.max(0, nowMs - this.#lastTickMs);
    return this.#runningMs + Math.min(elapsedMs, this.#stepMsMax);
  }

  /** When this thread stopped running, if it has just been paused for longer than `lengthMs`. */
  pausedAtMs(nowMs: number, lengthMs: number): number | undefined {
    if (this.#recentPauseMs(nowMs) > lengthMs) return this.#pauseBeganMs;
    return nowMs - this.#lastTickMs > lengthMs ? this.#lastTickMs : undefined;
  }

  /** The recent peak lateness of ticks. */
  get lateMsMax(): number {
    return this.#late.at(this.#runningMs);
  }

  /** The time-weighted mean lateness of ticks over the last few seconds. */
  get lateMsMean(): number {
    return this.#meanLateMs;
  }

  #recentPauseMs(nowMs: number): number {
    const agoMs = nowMs - this.#pauseBeganMs - this.#pauseMs;
    return agoMs < DETECTOR_LIMITS.pauseRememberedMs ? this.#pauseMs : 0;
  }
}
