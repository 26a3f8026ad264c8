import { advanceCommit } from '../commit.ts';
import type { AppendEntriesResponse } from '../messages.ts';
import type { Progress } from '../progress.ts';
import type { RaftState } from '../raft-state.ts';
import { isSendable } from '../replication.ts';
import type { LogIndex } from '../types.ts';

/** The leader learns how far a follower's log is durable, or where it conflicts. */
export function handleAppendEntriesResponse(
  state: RaftState,
  message: AppendEntriesResponse,
): void {
  if (!state.isLeader) return;
  const peer = state.tracker.get(message.from);
  if (peer === undefined) return;
  peer.heardTick = state.ticks;
  if (message.accepted) onAccepted(state, peer, message);
  else onRefused(state, peer, message);
  if (isSendable(state, peer)) state.appendsDue = true;
}

function onAccepted(state: RaftState, peer: Progress, message: AppendEntriesResponse): void {
  // No node can hold more than the leader of this term, so such a claim is ignored.
  if (message.index > state.log.lastIndex) return;
  peer.commitsItself = message.commitsItself === true;
  const hasAdvanced = peer.accept(message.index);
  if (peer.state === 'replicate') peer.inflights.freeTo(message.index);
  else if (peer.state === 'snapshot') leaveSnapshot(state, peer);
  else if (message.index >= peer.match) peer.becomeReplicate();
  if (!hasAdvanced) return;
  advanceCommit(state);
  // There may now be room to send it the rest, followed by the HandOver.
  if (state.transferTarget === message.from) state.appendsDue = true;
}

/** The follower has reached the start of the log, so entries suffice again. */
function leaveSnapshot(state: RaftState, peer: Progress): void {
  if (peer.match + 1 >= state.log.firstIndex) peer.becomeReplicate();
}

/**
 * A refusal of an acknowledged index is stale. In replicate, a refusal means that a message was
 * lost, so the leader returns to probing. If the follower lacks entries that it was only assumed to
 * have, the refusal also counts as the response to a probe. In probe, only the response to the
 * newest probe counts; its hint says how far to go back.
 */
function onRefused(state: RaftState, peer: Progress, message: AppendEntriesResponse): void {
  if (message.index === 0) {
    if (peer.state !== 'snapshot') peer.lose(agreementHint(state, message));
    return;
  }
  if (message.index <= peer.match) return;
  if (peer.isUncertain) peer.probeAgain();
  else if (peer.state === 'replicate') return peer.probeAgain();
  if (peer.state === 'probe' && message.index === peer.next - 1) {
    peer.refuse(agreementHint(state, message));
  }
}

/** The last index at which the logs may match, skipping local terms later than the follower's. */
function agreementHint(state: RaftState, message: AppendEntriesResponse): LogIndex {
  return state.log.lastIndexWithTermAtMost(message.hintIndex, message.hintTerm);
}
