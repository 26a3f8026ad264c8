import type { NodeId, RaftNode, Term } from '@bellwether/raft';
import { NO_NODE } from '@bellwether/raft';
import { STALL_LIMITS } from '../../shared/detection/limits.ts';
import type { RunningClock } from '../../shared/detection/running-clock.ts';
import type { SilenceBounds } from '../../shared/detection/silence-detector.ts';
import { SilenceDetector } from '../../shared/detection/silence-detector.ts';
import { isFit, stallOf } from '../../shared/detection/stall.ts';
import type { PeerVitals, Vitals } from '../../shared/detection/vitals.ts';
import type { PeerMessage } from '../../shared/wire/peer-message.ts';
import type { SuspicionCause } from './campaign-plan.ts';

/** The observations by which a leader is judged. */
interface Evidence {
  readonly core: RaftNode;
  /** This node's own health. */
  readonly vitals: Vitals;
  readonly time: RunningClock;
  vitalsOf(peer: NodeId): PeerVitals | undefined;
}

/**
 * A follower's monitor of its leader: detects silence and self-reported stalls. CampaignPlan acts
 * on the result. All times are running time.
 */
export class LeaderWatch {
  readonly #evidence: Evidence;
  readonly #detector: SilenceDetector;
  #leaderId: NodeId = NO_NODE;
  #term: Term = 0;
  #sinceMs: number;

  constructor(evidence: Evidence, bounds: SilenceBounds, nowMs: number) {
    this.#evidence = evidence;
    this.#detector = new SilenceDetector(bounds, nowMs);
    this.#sinceMs = nowMs;
  }

  /** True if the leader reports that it hears no majority, which counts as silence. */
  get isDeaf(): boolean {
    return this.#detector.isDeaf;
  }

  /** Time since the leader was last heard, in ms. */
  silenceMs(nowMs: number): number {
    return this.#detector.silenceMs(nowMs);
  }

  /** The silence after which the leader is suspected, in ms. */
  boundMs(nowMs: number): number {
    return this.#detector.boundMs(nowMs, this.#evidence.time.lateMsMax);
  }

  /** Called after the core has handled a message. */
  onMessage(message: PeerMessage, nowMs: number): void {
    const { leaderId } = this.#evidence.core;
    if (message.from !== leaderId) return;
    this.#follow(nowMs);
    // A leader that has stepped down no longer reports its deafness, but has not recovered.
    if (message.type === 'Vitals' && message.vitals.role !== 'leader') return;
    if (message.type === 'Vitals') this.#detector.onBeat(nowMs, message.vitals.deafMs);
    else if (message.type === 'Heartbeat') this.#detector.onConfirmed(nowMs);
    else this.#detector.onHeard(nowMs);
  }

  /** Part of a message has arrived, so its sender is not silent. */
  onPart(from: NodeId, nowMs: number): void {
    if (from === this.#evidence.core.leaderId) this.#detector.onHeard(nowMs);
  }

  /**
   * Called when a peer requests a vote. True if this node also doubts the leader, and should forget
   * it so that it can grant the vote.
   */
  isInDoubt(nowMs: number): boolean {
    const { core } = this.#evidence;
    if (core.leaderId === NO_NODE || core.role !== 'follower') return false;
    const { lateMsMax } = this.#evidence.time;
    const isDoubtful = this.#detector.judge(nowMs, lateMsMax) !== 'heard';
    return isDoubtful || this.#isStuck(nowMs, STALL_LIMITS.doubtTolerance);
  }

  /**
   * Returns the reason to start an election, if any. Call it after all input that had arrived by
   * the last tick has been read.
   */
  judge(nowMs: number): SuspicionCause | undefined {
    this.#follow(nowMs);
    const { core, time } = this.#evidence;
    if (core.role !== 'follower') return undefined;
    if (this.#detector.judge(nowMs, time.lateMsMax) === 'silent') return 'silence';
    if (core.leaderId === NO_NODE) return undefined;
    const isStuck = this.#isStuck(nowMs, STALL_LIMITS.replaceTolerance);
    return isStuck && isFit(this.#evidence.vitals, 0) ? 'stall' : undefined;
  }

  /** True if the leader reports a stall of `tolerance` times its own threshold. */
  #isStuck(nowMs: number, tolerance: number): boolean {
    const received = this.#evidence.vitalsOf(this.#leaderId);
    if (received === undefined || nowMs - this.#sinceMs < STALL_LIMITS.graceMs) return false;
    const { vitals, ageMs } = received;
    if (ageMs > STALL_LIMITS.vitalsMsMax) return false;
    const isLeading = vitals.role === 'leader' && vitals.term === this.#term;
    return isLeading && stallOf(vitals, tolerance) !== undefined;
  }

  /**
   * A leader that is doubted and then heard again is not new. A new term may have no leader yet.
   */
  #follow(nowMs: number): void {
    const { leaderId, term } = this.#evidence.core;
    const isSame = leaderId === this.#leaderId || leaderId === NO_NODE;
    if (isSame && term === this.#term) return;
    this.#leaderId = leaderId;
    this.#term = term;
    this.#sinceMs = nowMs;
    this.#detector.onLeader(nowMs);
  }
}
