import { DecayingPeak } from './decaying-peak.ts';
import { DETECTOR_LIMITS } from './limits.ts';

/** Bounds of the silence after which a leader is suspected, in ms. */
export interface SilenceBounds {
  /** The configured heartbeat interval. */
  readonly beatMs: number;
  /** A shorter silence is always tolerated, however regular the heartbeats are. */
  readonly silenceMsMin: number;
  /** A longer silence is never tolerated, however irregular they are. */
  readonly silenceMsMax: number;
  /** A shorter silence does not even cause doubt. Default: 0. */
  readonly doubtMsMin?: number;
}

/**
 * - heard: the leader appears to be alive.
 * - doubtful: silent long enough that this node grants votes to a peer that suspects it.
 * - silent: silent long enough that this node campaigns.
 */
export type Verdict = 'heard' | 'doubtful' | 'silent';

/**
 * An adaptive timeout for the leader's silence, based on the jitter of its heartbeats. All times
 * are running time (see RunningClock).
 *
 * It learns from heartbeats because their rate is known and independent of load. Their lateness is
 * the combined jitter of the leader's thread, the network and this node. Jitter comes in rare
 * bursts, so a slowly decaying peak is kept: a mean and deviation would forget one burst before the
 * next. The silence itself is the time since any message arrived.
 */
export class SilenceDetector {
  readonly #bounds: SilenceBounds;
  readonly #jitter = new DecayingPeak(DETECTOR_LIMITS.jitterHalfLifeMs);
  #heardMs: number;
  #beatMs: number | undefined;

  constructor(bounds: SilenceBounds, nowMs: number) {
    this.#bounds = bounds;
    this.#heardMs = nowMs;
    this.#jitter.add(DETECTOR_LIMITS.jitterMsFirst, nowMs);
  }

  /** Restarts the silence for a new leader, and keeps the jitter estimate. */
  onLeader(nowMs: number): void {
    this.#heardMs = nowMs;
    this.#beatMs = undefined;
  }

  /** Any message arrived from the leader. */
  onHeard(nowMs: number): void {
    this.#heardMs = nowMs;
  }

  /** A heartbeat arrived from the leader. */
  onBeat(nowMs: number): void {
    this.onHeard(nowMs);
    if (this.#beatMs !== undefined) {
      const lateMs = nowMs - this.#beatMs - this.#bounds.beatMs;
      this.#jitter.add(Math.min(Math.max(0, lateMs), this.#bounds.silenceMsMax), nowMs);
    }
    this.#beatMs = nowMs;
  }

  silenceMs(nowMs: number): number {
    return Math.max(0, nowMs - this.#heardMs);
  }

  /** The silence after which the leader is suspected; `lateMs`: see RunningClock.lateMsMax. */
  boundMs(nowMs: number, lateMs: number): number {
    const { beatMs, silenceMsMin, silenceMsMax } = this.#bounds;
    const { beatsMissed, jitterFactor } = DETECTOR_LIMITS;
    const wantedMs = beatsMissed * beatMs + jitterFactor * this.#jitter.at(nowMs) + lateMs;
    return Math.min(silenceMsMax, Math.max(silenceMsMin, wantedMs));
  }

  judge(nowMs: number, lateMs: number): Verdict {
    const silenceMs = this.silenceMs(nowMs);
    const share = silenceMs / this.boundMs(nowMs, lateMs);
    if (share >= 1) return 'silent';
    if (silenceMs < (this.#bounds.doubtMsMin ?? 0)) return 'heard';
    return share >= DETECTOR_LIMITS.doubtShare ? 'doubtful' : 'heard';
  }
}
