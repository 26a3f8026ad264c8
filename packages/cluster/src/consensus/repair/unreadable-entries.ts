import type { LogIndex, NodeId } from '@bellwether/raft';
import { isFileDamage } from '@bellwether/storage';
import { isQuorum } from '../../shared/membership/members.ts';
import type { RepairedNode } from './repaired-node.ts';

/**
 * Steers the core around unreadable entries. The core reads before it changes anything, so
 * `ready()` can be called again after a read has thrown.
 */
export class UnreadableEntries {
  readonly #node: Pick<RepairedNode, 'core' | 'log' | 'delivery'>;
  /** Followers that need such an entry. They get heartbeats, and a snapshot after the repair. */
  readonly #paused = new Set<NodeId>();

  constructor(node: Pick<RepairedNode, 'core' | 'log' | 'delivery'>) {
    this.#node = node;
  }

  get hasPausedFollowers(): boolean {
    return this.#paused.size > 0;
  }

  /** True if too few voters can still receive the entry to form a quorum. */
  blocksCommitOf(index: LogIndex): boolean {
    const { membership, state } = this.#node.core;
    const lacksIt = (id: NodeId): boolean =>
      this.#paused.has(id) &&
      state.tracker.peers.some((peer) => peer.nodeId === id && peer.match < index);
    const able = [...membership.voters, ...membership.votersOutgoing].filter((id) => !lacksIt(id));
    return !isQuorum(able, membership.voters) || !isQuorum(able, membership.votersOutgoing);
  }

  /** @returns true if a follower needed an unreadable entry */
  pauseFollowers(): boolean {
    const { state } = this.#node.core;
    if (!state.isLeader) return false;
    const stuck = state.tracker.peers.filter(
      (peer) =>
        peer.state !== 'snapshot' &&
        this.#isUnreadable(peer.next, this.#node.log.lastIndex(), state.config.appendBytesMax),
    );
    for (const peer of stuck) {
      peer.becomeSnapshot(peer.next);
      this.#paused.add(peer.nodeId);
    }
    // The followers after the one whose read threw have received nothing.
    state.appendsDue = true;
    return stuck.length > 0;
  }

  resumeFollowers(): void {
    for (const peer of this.#paused) this.#node.core.reportSnapshot(peer, 'failed');
    this.#paused.clear();
  }

  /** @returns true if the next committed entries are unreadable; they are left to the delivery */
  skipCommitted(): boolean {
    const { log, config } = this.#node.core.state;
    const from = log.deliveredIndex + 1;
    if (!this.#isUnreadable(from, log.deliverableIndex, config.committedBytesMax)) return false;
    this.#node.delivery.onSkipped(log.skipCommitted());
    return true;
  }

  #isUnreadable(from: LogIndex, to: LogIndex, bytesMax: number): boolean {
    const { log } = this.#node;
    if (from < log.firstIndex() || from > to) return false;
    try {
      log.entries(from, to, bytesMax);
      return false;
    } catch (error) {
      if (!isFileDamage(error)) throw error;
      log.upkeep.report(error);
      return true;
    }
  }
}
