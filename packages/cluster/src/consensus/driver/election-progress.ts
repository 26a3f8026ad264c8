import type { Message, NodeId, RaftNode } from '@bellwether/raft';
import { NO_NODE } from '@bellwether/raft';
import type { PeerVitals, Vitals } from '../../shared/detection/vitals.ts';
import { LIMITS } from '../../shared/limits.ts';
import type { PeerMessage } from '../../shared/wire/peer-message.ts';
import { isQuorum } from '../../shared/membership/members.ts';

/** The observations of one node. Times are running time. */
export interface ElectionEvidence {
  readonly id: NodeId;
  readonly core: RaftNode;
  readonly nowMs: number;
  readonly vitals: Vitals;
  vitalsOf(peer: NodeId): PeerVitals | undefined;
}

/**
 * Measures the two delays that an election depends on, round trips and flushes, so that a slow
 * election is not mistaken for a failed one. Both are measured by the election itself: a node that
 * has just started, or was idle for a day, needs no history.
 */
export class ElectionProgress {
  readonly #evidence: ElectionEvidence;
  readonly #isConnected: (peer: NodeId) => boolean;
  /** Send time of the oldest unanswered pre-vote request to each peer. */
  readonly #askedMs = new Map<NodeId, number>();
  readonly #roundTripsMs = new Map<NodeId, number>();
  /** The longest flush that each node has reported since the wait began. */
  readonly #flushesMs = new Map<NodeId, number>();
  #waitBeganMs = 0;

  constructor(evidence: ElectionEvidence, isConnected: (peer: NodeId) => boolean) {
    this.#evidence = evidence;
    this.#isConnected = isConnected;
  }

  /** A leader is known: the next election is measured on its own. */
  reset(): void {
    if (this.#askedMs.size > 0) this.#askedMs.clear();
    if (this.#roundTripsMs.size > 0) this.#roundTripsMs.clear();
  }

  onSend({ type, to }: Message): void {
    if (type !== 'RequestPreVote' || this.#askedMs.has(to) || !this.#isConnected(to)) return;
    this.#askedMs.set(to, this.#evidence.nowMs);
  }

  onMessage({ type, from }: PeerMessage): void {
    if (type !== 'RequestPreVoteResponse') return;
    const askedMs = this.#askedMs.get(from);
    if (askedMs === undefined) return;
    this.#askedMs.delete(from);
    this.#roundTripsMs.set(from, this.#evidence.nowMs - askedMs);
  }

  /** A request on a lost connection or route gets no answer. */
  onRouteEnded(peer: NodeId): void {
    this.#askedMs.delete(peer);
  }

  /**
   * The round-trip time to the nearest majority. An unanswered request counts with its age, up to
   * a limit, since it may have been lost. 0 when no majority was asked.
   */
  get roundTripMs(): number {
    const { id, core, nowMs } = this.#evidence;
    const { voters } = core.membership;
    const timesMs = voters.flatMap((voter) => {
      const askedMs = this.#askedMs.get(voter);
      const ms = voter === id ? 0 : (this.#roundTripsMs.get(voter) ?? nowMs - (askedMs ?? NaN));
      return Number.isNaN(ms) ? [] : [ms];
    });
    const majorityMs = timesMs.sort((a, b) => a - b)[Math.floor(voters.length / 2)] ?? 0;
    return Math.min(majorityMs, LIMITS.roundTripMsMax);
  }

  /** This node has voted, for itself or a peer. */
  onWaitBegan(): void {
    this.#waitBeganMs = this.#evidence.nowMs;
    this.#flushesMs.clear();
  }

  /**
   * True if votes that the election needs may still be being flushed: this node's own, or those of
   * a majority. A slow disk outside the majority delays no retry. Call it every tick.
   */
  awaitsFlush(): boolean {
    const { id, core } = this.#evidence;
    if (core.leaderId !== NO_NODE) return false;
    const { voters } = core.membership;
    const reachable = voters.filter((voter) => voter === id || this.#isConnected(voter));
    const idle = reachable.filter((voter) => !this.#isFlushing(voter));
    // A candidate needs its own vote on disk, even if it is being removed from the voters.
    if ((core.role === 'candidate' || voters.includes(id)) && this.#isFlushing(id)) return true;
    return isQuorum(reachable, voters) && !isQuorum(idle, voters);
  }

  /** A disk that groups share may never be idle, so only the first few flushes count. */
  #isFlushing(voter: NodeId): boolean {
    const evidence = this.#evidence;
    const vitals = voter === evidence.id ? evidence.vitals : evidence.vitalsOf(voter)?.vitals;
    if (vitals === undefined || vitals.flushPendingMs === 0) return false;
    const longestMs = Math.max(vitals.flushPendingMs, this.#flushesMs.get(voter) ?? 0);
    this.#flushesMs.set(voter, longestMs);
    return evidence.nowMs - this.#waitBeganMs < LIMITS.flushesPerCommit * longestMs;
  }
}
