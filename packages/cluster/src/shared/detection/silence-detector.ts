import { deafMsMinOf } from './deafness.ts';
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
 *
 * A leader that reports being deaf is as useless as a silent one, so its messages do not end the
 * silence until it reports hearing again.
 */
export class SilenceDetector {
  readonly #bounds: SilenceBounds;
  readonly #jitter = new DecayingPeak(DETECTOR_LIMITS.jitterHalfLifeMs);
  #arrivedMs: number;
  /** The start of the silence. Before `#arrivedMs` only while the leader is deaf. */
  #heardMs: number;
  #deafSinceMs: number | undefined;
  #beatMs: number | undefined;

  constructor(bounds: SilenceBounds, nowMs: number) {
    this.#bounds = bounds;
    this.#arrivedMs = nowMs;
    this.#heardMs = nowMs;
    this.#jitter.add(DETECTOR_LIMITS.jitterMsFirst, nowMs);
  }

  /** True if the leader's last report said that it is deaf. */
  get isDeaf(): boolean {
    return this.#deafSinceMs !== undefined;
  }

  /** Restarts the silence for a new leader, and keeps the jitter estimate. */
  onLeader(nowMs: number): void {
    this.#deafSinceMs = undefined;
    this.#beatMs = undefined;
    this.onHeard(nowMs);
  }

  /** Any message arrived from the leader. */
  onHeard(nowMs: number): void {
    this.#arrivedMs = nowMs;
    if (this.#deafSinceMs === undefined) this.#heardMs = nowMs;
  }

  /**
   * This node confirmed the leadership, on which a hold may rely. That ends even a deaf leader's
   * silence until its next report, in case the report of its recovery was lost.
   */
  onConfirmed(nowMs: number): void {
    this.#arrivedMs = nowMs;
    this.#heardMs = nowMs;
  }

  /** A heartbeat arrived from the leader, with its `Vitals.deafMs`. */
  onBeat(nowMs: number, deafMs = 0): void {
    if (this.#beatMs !== undefined) this.#learn(this.#beatMs, nowMs);
    this.#beatMs = nowMs;
    if (deafMs > 0) this.#onDeaf(nowMs, deafMs);
    else if (this.#deafSinceMs !== undefined) {
      this.#learn(this.#deafSinceMs, nowMs);
      this.#deafSinceMs = undefined;
    }
    this.onHeard(nowMs);
  }

  silenceMs(nowMs: number): number {
    return Math.max(0, nowMs - this.#heardMs);
  }

  /** Time since the last message, even if its sender is deaf. */
  sinceArrivalMs(nowMs: number): number {
    return Math.max(0, nowMs - this.#arrivedMs);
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

  /**
   * The leader may have heard nothing because this node was paused. So a first report counts only
   * for the shortest deafness, and the rest is measured here.
   */
  #onDeaf(nowMs: number, deafMs: number): void {
    const sinceMs = this.#deafSinceMs ?? nowMs - deafMsMinOf(this.#bounds);
    this.#deafSinceMs = Math.max(sinceMs, nowMs - deafMs);
    this.#heardMs = this.#deafSinceMs;
  }

  /** A gap that no timeout would tolerate is an outage, and must not slow the next failover. */
  #learn(fromMs: number, nowMs: number): void {
    const { beatMs, silenceMsMax } = this.#bounds;
    const gapMs = nowMs - fromMs;
    if (gapMs <= silenceMsMax) this.#jitter.add(Math.max(0, gapMs - beatMs), nowMs);
  }
}
