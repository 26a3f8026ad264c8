import { promiseLease } from '../demand-lease.ts';
import type { Heartbeat } from '../messages.ts';
import type { RaftState } from '../raft-state.ts';
import type { LogIndex } from '../types.ts';
import { acceptLeader } from './leader-contact.ts';

/** The leader is alive, and reports how much of this node's acknowledged log is committed. */
export function handleHeartbeat(state: RaftState, message: Heartbeat): void {
  if (!acceptLeader(state, message.from)) return;
  const { from, round } = message;
  const leaseEndMs = promiseLease(state, message.leaseAskedMs);
  state.outbox.send({
    type: 'HeartbeatResponse',
    from: state.id,
    to: from,
    term: state.term,
    round,
    ...(leaseEndMs !== undefined && { leaseEndMs }),
  });
  // An outdated disk may have other entries where this node has acknowledged the leader's.
  const { log, amnesia, matchedIndex } = state;
  const held = amnesia === undefined ? log.lastIndex : Math.max(matchedIndex, log.commitIndex);
  if (message.commit <= held) log.commitTo(message.commit);
  else reportLoss(state, message, held);
}

/**
 * The leader believes that more is durable here than there is. With a working disk that is
 * impossible, however late the message: a heartbeat's commit is at most what this leader has seen
 * acknowledged.
 */
function reportLoss(state: RaftState, message: Heartbeat, held: LogIndex): void {
  state.outbox.send({
    type: 'AppendEntriesResponse',
    from: state.id,
    to: message.from,
    term: state.term,
    accepted: false,
    index: 0,
    hintIndex: held,
    hintTerm: state.log.term(held),
  });
}
