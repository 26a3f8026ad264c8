import { onLeaderMissed } from './election.ts';
import { answerRefusedPreVote } from './handlers/request-pre-vote.ts';
import type { RaftState } from './raft-state.ts';
import { becomeFollower } from './roles.ts';
import { NO_NODE } from './types.ts';

/* The runtime's inputs about the leader's health. The core itself has only an election timeout. */

interface Node {
  readonly state: RaftState;
}

/**
 * Forgets a leader that the runtime doubts. The node then answers pre-votes as if it had no leader,
 * and follows it again as soon as it hears from it. No-op unless it is a follower.
 */
export function forgetLeader({ state }: Node): void {
  if (state.role !== 'follower') return;
  becomeFollower(state, state.term, NO_NODE);
  answerRefusedPreVote(state);
}

/**
 * Forgets the leader and starts a pre-vote at once. Peers that still hear the leader refuse, so no
 * term changes. Priority adds no delay here, because the runtime staggers the calls. With
 * leaseReads, the node waits until the promised lease has expired. A campaign in progress restarts,
 * because its messages may be lost. No-op on a leader.
 */
export function campaign({ state }: Node): void {
  if (state.isLeader) return;
  if (!state.hasPromisedLease) return onLeaderMissed(state);
  becomeFollower(state, state.term, NO_NODE);
  // A promise on demand does not end at a known tick, so the runtime has to call again.
  if (!state.config.leaseReads) return;
  state.electionTimeoutTicks = state.config.electionTicksMin - state.leaderSilenceTicks;
}

/**
 * Restarts the election timeout while votes are being flushed: a new campaign would discard them.
 */
export function extendElection({ state }: Node): void {
  state.electionElapsed = 0;
}

/**
 * Makes the shortest election timeout end in `ticks`, if the runtime knows that there is no leader.
 */
export function hastenElection({ state }: Node, ticks: number): void {
  state.electionElapsed = Math.max(state.electionElapsed, state.config.electionTicksMin - ticks);
}

/** Sends the next heartbeats at once, because the last may be lost. No-op unless it leads. */
export function hastenHeartbeats({ state }: Node): void {
  if (state.isLeader) state.roundDue = true;
}

/** Enters a later term, as if a peer had sent it, and campaigns. A leader steps down. */
export function skipTerms(node: Node, term: number): void {
  if (term <= node.state.term) return;
  becomeFollower(node.state, term, NO_NODE);
  campaign(node);
}
