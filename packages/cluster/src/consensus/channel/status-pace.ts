import type { LogIndex } from '@bellwether/raft';
import { DETECTOR_LIMITS, type DetectionTiming } from '../../shared/detection/limits.ts';
import { LIMITS } from '../../shared/limits.ts';
import type { ConsensusDriver } from '../driver/driver.ts';

const PEERS_PER_REPORT = 6;

/**
 * Spares an idle follower the status reports that have no news. The leader's service, a witness
 * and named groups are paced by the reports, so a node with any of these sends them all.
 */
export class StatusPace {
  readonly #driver: ConsensusDriver;
  readonly #timing: DetectionTiming;
  #membershipIndex: LogIndex = 0;
  #commitIndex: LogIndex = 0;
  #calmMs = 0;
  #unreportedMs = 0;

  constructor(driver: ConsensusDriver, timing: DetectionTiming) {
    this.#driver = driver;
    this.#timing = timing;
  }

  /** Call it every `LIMITS.statusIntervalMs`, with the number of named groups. */
  isDue(groups: number): boolean {
    if (this.#timing.restsWhenIdle !== true) return true;
    const { statusIntervalMs, restingStatusMs, restAfterMs } = LIMITS;
    const { commitIndex, membershipIndex } = this.#driver.core;
    const isCalm = groups === 0 && membershipIndex === this.#membershipIndex && this.#isCalm;
    this.#membershipIndex = membershipIndex;
    this.#calmMs = isCalm ? this.#calmMs + statusIntervalMs : 0;
    this.#unreportedMs += statusIntervalMs;
    // A report grows with the peers, so among many it follows the commits less closely.
    const gapMs = (statusIntervalMs * this.#driver.membership.peers.length) / PEERS_PER_REPORT;
    const hasProgress = commitIndex !== this.#commitIndex && this.#unreportedMs >= gapMs;
    const hasNews = this.#calmMs < restAfterMs || hasProgress;
    if (!hasNews && this.#unreportedMs < restingStatusMs) return false;
    this.#commitIndex = commitIndex;
    this.#unreportedMs = 0;
    return true;
  }

  get #isCalm(): boolean {
    const { leadership, witness, waitsFor, membership, transport, health } = this.#driver;
    if (leadership.role !== 'follower' || !leadership.isServing) return false;
    if (witness.isConfigured || waitsFor === 'time') return false;
    const gapMs = 2 * DETECTOR_LIMITS.vitalsTicks * this.#timing.tickMs;
    return membership.peers.every(
      ({ id }) => transport.isConnected(id) && (health.silentMsOf(id) ?? Infinity) < gapMs,
    );
  }
}
