/*
 * With up to three voters, the leader and any follower are a majority. So a follower that knows how
 * far the leader has flushed can commit when its own flush ends, a round trip before the leader
 * could notify it. docs/internals/consensus.md has the argument.
 */
import type { Progress } from './progress.ts';
import type { RaftState } from './raft-state.ts';
import type { LogIndex } from './types.ts';

const VOTERS_MAX = 3;

/**
 * The index up to which `peer` may commit its durable entries; 0 if it must wait for the leader.
 */
export function flushedFor(state: RaftState, peer: Progress): LogIndex {
  // A lease read would have to wait for the followers.
  const { leaseReads, demandLeases } = state.config;
  if (!peer.commitsItself || leaseReads || demandLeases !== undefined) return 0;
  // Entries of earlier terms are not committed by counting (Raft section 5.4.2).
  if (!state.hasCommittedInTerm) return 0;
  const { log, memberships } = state;
  const { voters, votersOutgoing } = memberships.current;
  if (memberships.currentIndex > log.commitIndex || votersOutgoing.length > 0) return 0;
  // Like isQuorumOfTwo, without allocating a map for every write.
  if (voters.length > VOTERS_MAX) return 0;
  return voters.includes(state.id) && voters.includes(peer.nodeId) ? log.persistedIndex : 0;
}

/**
 * Commits the entries of the leader's log that are on both the leader's and this follower's disk.
 */
export function commitFlushed({ log, leaderFlushedIndex, matchedIndex }: RaftState): void {
  log.commitTo(Math.min(leaderFlushedIndex, matchedIndex, log.persistedIndex));
}
