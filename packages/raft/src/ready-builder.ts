import type { RaftState } from './raft-state.ts';
import { startRound } from './read-index.ts';
import type { Ready } from './ready.ts';
import { sendAppends } from './replication.ts';
import { continueTransfer, resign } from './transfer.ts';
import type { Entry, HardState, SoftState } from './types.ts';
import { NO_NODE } from './types.ts';

/** True if `buildReady` has anything to hand out. */
export function isReadyDue(state: RaftState): boolean {
  const { log, outbox } = state;
  return (
    !outbox.isEmpty ||
    log.hasPending ||
    state.appendsDue ||
    state.roundDue ||
    state.resignationDue ||
    log.deliverableIndex > log.deliveredIndex ||
    hasHardStateChanged(state) ||
    hasSoftStateChanged(state)
  );
}

/**
 * Collects all work since the last Ready. Appends and heartbeat rounds are created lazily, here.
 */
export function buildReady(state: RaftState): Ready {
  const { log, outbox } = state;
  if (state.roundDue) startRound(state);
  if (state.appendsDue) sendAppends(state);
  continueTransfer(state);
  // No longer a voter, and the commit has been announced to all.
  if (state.resignationDue) resign(state);
  const committedEntries = log.takeCommitted(state.config.committedBytesMax);
  releaseUncommitted(state, committedEntries);
  const isNewVote = hasTermOrVoteChanged(state) && state.vote !== NO_NODE;
  const hasRecovered = state.wasAmnesiac && state.amnesia === undefined;
  const hasForgotten = state.amnesia !== undefined && state.lastHardState.term > 0;
  state.wasAmnesiac = state.amnesia !== undefined;
  const hardState = takeHardState(state);
  state.readyNumber += 1;
  const entries = log.takePending(state.readyNumber, state.ownVoteTerm);
  state.ownVoteTerm = 0;
  const snapshot = log.takeSnapshot();
  const messagesAfterPersist = outbox.takeAfterPersist();
  // A term in which nothing was promised may be forgotten, as if its message had been lost.
  const isPromise = messagesAfterPersist.length > 0 && state.flushedTerm !== state.term;
  const isWritten = entries.length > 0 || snapshot !== undefined;
  const isOfAmnesia = hasForgotten || (hasRecovered && state.term > 0);
  const mustFlush = isWritten || isNewVote || isPromise || isOfAmnesia;
  if (mustFlush) state.flushedTerm = state.term;
  return {
    number: state.readyNumber,
    softState: takeSoftState(state),
    hardState,
    entries,
    snapshot,
    messages: outbox.takeMessages(),
    messagesAfterPersist,
    committedEntries,
    readStates: outbox.takeReadStates(),
    mustFlush,
  };
}

/** Only entries of this term were counted when they were proposed. */
function releaseUncommitted(state: RaftState, committed: readonly Entry[]): void {
  if (!state.isLeader) return;
  for (const entry of committed) {
    if (entry.term === state.term) state.uncommittedBytes -= entry.data.length;
  }
}

function hasTermOrVoteChanged(state: RaftState): boolean {
  const last = state.lastHardState;
  if (state.amnesia !== undefined) return last.term !== 0;
  return last.term !== state.term || last.vote !== state.vote;
}

function hasHardStateChanged(state: RaftState): boolean {
  return hasTermOrVoteChanged(state) || state.lastHardState.commit !== state.log.savedCommitIndex;
}

function takeHardState(state: RaftState): HardState | undefined {
  if (!hasHardStateChanged(state)) return undefined;
  const { term, vote } = state.amnesia === undefined ? state : { term: 0, vote: NO_NODE };
  state.lastHardState = { term, vote, commit: state.log.savedCommitIndex };
  return state.lastHardState;
}

function hasSoftStateChanged(state: RaftState): boolean {
  const last = state.lastSoftState;
  return last.role !== state.role || last.leaderId !== state.leaderId;
}

function takeSoftState(state: RaftState): SoftState | undefined {
  if (!hasSoftStateChanged(state)) return undefined;
  state.lastSoftState = { leaderId: state.leaderId, role: state.role };
  return state.lastSoftState;
}
