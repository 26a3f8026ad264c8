import { assert } from './assert.ts';
import type { Inflights } from './inflights.ts';
import type { LogIndex, NodeId, ProgressState } from './types.ts';

/**
 * The leader's view of one member.
 *
 * - probe: the point at which its log matches is unknown. One AppendEntries is sent at a time,
 *   until one is accepted.
 * - replicate: its log matches, or is assumed to. Entries are pipelined within the inflight window.
 * - snapshot: it needs entries that the log no longer has. Nothing is sent until it has the
 *   snapshot.
 */
export class Progress {
  readonly nodeId: NodeId;
  readonly inflights: Inflights;
  /**
   * Everything up to here is durable on the member. Decreases only if it reports a lost disk (see
   * `lose`). match < next.
   */
  match: LogIndex = 0;
  /** The highest `match` that the member has since lost. Used only by the invariants. */
  lostMatch: LogIndex = 0;
  /** First entry of the next AppendEntries. */
  next: LogIndex;
  state: ProgressState = 'probe';
  /** In probe: a probe is in flight. Wait for its response or for a heartbeat's. */
  probeSent = false;
  /**
   * In replicate: the member has not responded yet. Its log is assumed to match up to `#assumed`,
   * because a node that voted for this leader usually has the whole log.
   */
  isUncertain = false;
  #assumed: LogIndex = 0;
  /** In snapshot: the index of the snapshot in flight; otherwise 0. */
  snapshotIndex: LogIndex = 0;
  /** In replicate: an AppendEntries is due even without new entries. */
  mustSend = false;
  /** The highest index that the member was allowed to commit. */
  commitSent: LogIndex = 0;
  /** The flag from its newest acknowledgement. */
  commitsItself = false;
  /** Leader's tick at which the member was last heard. */
  heardTick: number;
  /** Newest heartbeat round that it answered. */
  ackedRound = 0;
  /** The member grants no vote before the leader's clock shows this time. */
  leaseEndMs = -Infinity;

  constructor(nodeId: NodeId, next: LogIndex, tick: number, inflights: Inflights) {
    this.nodeId = nodeId;
    this.next = next;
    this.heardTick = tick;
    this.inflights = inflights;
  }

  /** Starts replicating from `next` without a probe, because the member voted for this leader. */
  assume(): void {
    assert(this.state === 'probe' && !this.probeSent, 'nothing was asked yet');
    this.state = 'replicate';
    this.isUncertain = true;
    this.#assumed = this.next - 1;
  }

  /** Returns to probing, because messages may have been lost. */
  probeAgain(): void {
    this.becomeProbe((this.isUncertain ? this.#assumed : this.match) + 1);
  }

  becomeProbe(next: LogIndex): void {
    this.state = 'probe';
    this.next = Math.max(next, this.match + 1);
    this.#restart();
  }

  becomeReplicate(): void {
    this.state = 'replicate';
    this.next = this.match + 1;
    const commitSent = this.commitSent;
    this.#restart();
    this.commitSent = commitSent;
  }

  becomeSnapshot(snapshotIndex: LogIndex): void {
    assert(snapshotIndex >= this.next, 'a snapshot is sent only to a member that needs it');
    this.state = 'snapshot';
    this.#restart();
    this.snapshotIndex = snapshotIndex;
  }

  /** The member acknowledged `index`. Returns true if `match` advanced. */
  accept(index: LogIndex): boolean {
    this.next = Math.max(this.next, index + 1);
    this.isUncertain = false;
    if (index <= this.match) return false;
    this.match = index;
    return true;
  }

  /** In probe: the member refused prevIndex `next - 1`, and the logs may match up to `hint`. */
  refuse(hint: LogIndex): void {
    assert(this.state === 'probe', 'only a probe is refused');
    this.becomeProbe(Math.min(this.next - 1, hint + 1));
  }

  /**
   * The member has lost acknowledged entries, and matches the leader at most up to `hint`. This is
   * the only place where `match` decreases. No commit is revoked, and it is the safe choice: lost
   * entries must not count towards the next commit.
   */
  lose(hint: LogIndex): void {
    this.lostMatch = Math.max(this.lostMatch, this.match);
    this.match = Math.max(0, Math.min(this.match, hint));
    this.becomeProbe(this.match + 1);
  }

  #restart(): void {
    this.probeSent = false;
    this.isUncertain = false;
    this.mustSend = false;
    this.commitSent = 0;
    this.snapshotIndex = 0;
    this.inflights.clear();
  }
}
