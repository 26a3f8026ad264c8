import { startElection } from '../election.ts';
import type { HandOver } from '../messages.ts';
import type { RaftState } from '../raft-state.ts';
import { becomeAppointed } from '../roles.ts';
import { mayAppoint } from '../terms.ts';
import { NO_NODE } from '../types.ts';

/** The leader of `lastTerm` has stepped down and named a successor. */
export function handleHandOver(state: RaftState, message: HandOver): void {
  const { term, lastTerm } = message;
  if (state.isLeader) return;
  if (term === lastTerm) campaign(state, message);
  else if (term === lastTerm + 1 && mayAppoint(lastTerm)) beginTerm(state, message);
}

/**
 * Only the successor can lead this term, and nothing more commits in the previous one, so it leads
 * at once. The other nodes wait for it.
 */
function beginTerm(state: RaftState, message: HandOver): void {
  if (state.leaderId !== NO_NODE) return;
  if (message.successor !== state.id) state.awaitedLeaderId = message.successor;
  else if (mayTakeOver(state, message)) becomeAppointed(state);
}

/** That was the last term of its block, so the next leader must be elected. */
function campaign(state: RaftState, message: HandOver): void {
  if (message.successor !== state.id || !mayTakeOver(state, message)) return;
  if (state.leaderId !== NO_NODE && state.leaderId !== message.from) return;
  startElection(state, 'transfer');
}

function mayTakeOver(state: RaftState, { lastIndex, lastTerm }: HandOver): boolean {
  const { log, isPromotable, isHeldBack } = state;
  return isPromotable && !isHeldBack && log.lastIndex === lastIndex && log.lastTerm === lastTerm;
}
