import { askForLease, holdsDemandLease, wantLease } from './demand-lease.ts';
import { leaseTicks } from './limits.ts';
import { isQuorumOfTwo } from './quorum.ts';
import type { RaftState } from './raft-state.ts';
import type { PendingRead } from './read-queue.ts';
import type { LogIndex } from './types.ts';

/** Handles a read index request of the leader itself or of a follower (dissertation 6.4). */
export function requestRead(state: RaftState, read: PendingRead): void {
  if (read.basis === 'lease' && state.hasCommittedInTerm && isLeaseValid(state)) {
    answer(state, read, state.log.commitIndex);
    wantLease(state);
    return;
  }
  if (isConfirmedByAsking(state, read)) return answer(state, read, readIndexOf(state));
  if (read.basis === 'lease') wantLease(state);
  state.reads.add(read);
  startRoundIfAwaited(state);
}

/**
 * A heartbeat round proves that a quorum was still in this term after the read began. A follower's
 * request carries its term, which proves the same for it. With three voters, it and the leader are
 * a quorum.
 */
function isConfirmedByAsking(state: RaftState, { from }: PendingRead): boolean {
  if (from === state.id || !state.hasCommittedInTerm) return false;
  return isQuorumOfTwo(state.membership, state.id, from);
}

/** Starts a round for the waiting reads. If one is already in flight, they share the next. */
export function startRoundIfAwaited(state: RaftState): void {
  const { reads } = state;
  if (!reads.hasWaiting || reads.hasReadsInRound || !state.hasCommittedInTerm) return;
  state.roundDue = true;
}

/**
 * Sends a heartbeat to all peers. It carries no reads until an entry of the leader's own term is
 * committed, because the leader may not yet know its predecessor's commit index.
 */
export function startRound(state: RaftState): void {
  state.roundDue = false;
  state.heartbeatElapsed = 0;
  const { log, tracker } = state;
  const take = state.hasCommittedInTerm ? 'reads' : 'noReads';
  const round = state.reads.startRound(state.ticks, readIndexOf(state), take);
  const leaseAskedMs = askForLease(state);
  for (const peer of tracker.peers) {
    state.outbox.send({
      type: 'Heartbeat',
      from: state.id,
      to: peer.nodeId,
      term: state.term,
      commit: Math.min(peer.match, log.commitIndex),
      round,
      ...(leaseAskedMs !== undefined && { leaseAskedMs }),
    });
  }
  if (tracker.self !== undefined) tracker.self.ackedRound = round;
  confirmRounds(state);
}

/** Answers the reads of every round that a quorum has answered, and extends the lease. */
export function confirmRounds(state: RaftState): void {
  for (const round of state.reads.confirm(state.tracker.quorumRound())) {
    state.leaseStartTick = round.tick;
    for (const read of round.reads) answer(state, read, round.readIndex);
  }
  startRoundIfAwaited(state);
}

/**
 * True if no other leader can exist yet: a quorum heard this one so recently that it still refuses
 * votes. A leader that hands over steps down, so it has no lease.
 */
export function isLeaseValid(state: RaftState): boolean {
  const { leaseReads, electionTicksMin } = state.config;
  if (!leaseReads) return holdsDemandLease(state);
  return state.ticks - state.leaseStartTick < leaseTicks(electionTicksMin);
}

/**
 * A follower may already have committed, and shown its clients, all that was announced as flushed.
 */
function readIndexOf(state: RaftState): LogIndex {
  return Math.max(state.log.commitIndex, state.leaderFlushedIndex);
}

/** Answers the held reads after the commit index has advanced. */
export function answerCommitted(state: RaftState): void {
  if (!state.reads.hasHeld) return;
  for (const { read, index } of state.reads.takeHeld()) answer(state, read, index);
}

/** An uncommitted index is held back, because the next leader's log might never reach it. */
function answer(state: RaftState, read: PendingRead, index: LogIndex): void {
  if (index > state.log.commitIndex) return state.reads.hold({ read, index });
  const { requestId, from } = read;
  if (from === state.id) {
    state.outbox.answerRead({ requestId, index });
    return;
  }
  state.outbox.send({
    type: 'ReadIndexResponse',
    from: state.id,
    to: from,
    term: state.term,
    requestId,
    index,
  });
}
