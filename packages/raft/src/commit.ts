import { onMembershipCommitted } from './membership-change.ts';
import type { RaftState } from './raft-state.ts';
import { answerCommitted, startRoundIfAwaited } from './read-index.ts';
import { isNoticeDue } from './replication.ts';

/**
 * Commits the highest index that a quorum holds durably, if it is of the leader's own term. An
 * older entry can be replaced even if a majority has it (Raft section 5.4.2, figure 8), so it is
 * committed only indirectly.
 */
export function advanceCommit(state: RaftState): void {
  const index = state.tracker.quorumMatch();
  if (index < state.termStartIndex || !state.log.commitTo(index)) return;
  state.appendsDue = true;
  answerCommitted(state);
  startRoundIfAwaited(state);
  onMembershipCommitted(state);
}

/** The leader's own disk counts like any other. */
export function onOwnLogPersisted(state: RaftState): void {
  const { self } = state.tracker;
  if (self?.accept(state.log.persistedIndex) === true) advanceCommit(state);
  for (const peer of state.tracker.peers) {
    if (peer.state === 'replicate' && isNoticeDue(state, peer)) state.appendsDue = true;
  }
}
