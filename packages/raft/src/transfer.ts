import type { RaftState } from './raft-state.ts';
import { becomeFollower } from './roles.ts';
import { mayAppoint } from './terms.ts';
import type { NodeId } from './types.ts';
import { NO_NODE } from './types.ts';

/** Starts a leadership transfer (dissertation 3.10). A target that cannot lead is ignored. */
export function startTransfer(state: RaftState, target: NodeId): void {
  if (!state.isLeader || target === state.id) return;
  if (!state.membership.voters.includes(target) || state.priorityOf(target) === 0) return;
  state.transferTarget = target;
  state.transferElapsed = 0;
  // The next Ready sends the entries that the target lacks, followed by the HandOver.
  state.appendsDue = true;
}

/**
 * Hands over once all entries have been sent to the target. The HandOver follows them on the same
 * connection, so no acknowledgement is needed: without the entries, the target does not lead. If
 * the target is far behind or was silent for two heartbeats, the leader waits and keeps accepting
 * proposals.
 */
export function continueTransfer(state: RaftState): void {
  const { transferTarget: target, log, config } = state;
  if (target === NO_NODE) return;
  const progress = state.tracker.get(target);
  if (progress?.state !== 'replicate' || progress.isUncertain) return;
  if (state.ticks - progress.heardTick > 2 * config.heartbeatTicks) return;
  if (progress.next <= log.lastIndex || progress.inflights.bytes > config.appendBytesMax) return;
  handOver(state, target);
}

/** Abandons a transfer whose target has not caught up within an election timeout. */
export function tickTransfer(state: RaftState): void {
  if (state.transferTarget === NO_NODE) return;
  state.transferElapsed += 1;
  if (state.transferElapsed >= state.config.electionTicksMin) state.transferTarget = NO_NODE;
}

/**
 * A departing leader hands over to the most advanced voter that has been sent its whole log, or else
 * just steps down. Under load, none has acknowledged all of it.
 */
export function resign(state: RaftState): void {
  const { lastIndex } = state.log;
  const [best] = state.membership.voters
    .filter((id) => id !== state.id && state.priorityOf(id) > 0)
    .flatMap((id) => state.tracker.get(id) ?? [])
    .filter((it) => it.match === lastIndex || (it.state === 'replicate' && it.next > lastIndex))
    .sort((one, other) => other.match - one.match);
  if (best === undefined) becomeFollower(state, state.term, NO_NODE);
  else handOver(state, best.nodeId);
}

/**
 * Steps down regardless of the outcome. Appointing a second successor, or committing more in this
 * term, would break what the first one relies on.
 */
function handOver(state: RaftState, successor: NodeId): void {
  const { id: from, log, tracker } = state;
  const isAppointment = mayAppoint(state.term);
  const term = isAppointment ? state.term + 1 : state.term;
  const { lastIndex, lastTerm } = log;
  const send = (to: NodeId): void => {
    state.outbox.send({ type: 'HandOver', from, to, term, successor, lastIndex, lastTerm });
  };
  send(successor);
  for (const { nodeId } of tracker.peers) if (nodeId !== successor) send(nodeId);
  becomeFollower(state, term, NO_NODE);
  if (isAppointment) state.awaitedLeaderId = successor;
}
