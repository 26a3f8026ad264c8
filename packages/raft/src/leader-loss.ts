import { onLeaderMissed } from './election.ts';
import { answerRefusedPreVote } from './handlers/request-pre-vote.ts';
import type { RaftState } from './raft-state.ts';
import { becomeFollower } from './roles.ts';
import { NO_NODE } from './types.ts';

/* What the runtime tells a node of its leader. The core itself knows only an election time-out. */

interface Node {
  readonly state: RaftState;
}

/**
 * The runtime doubts that the leader lives: vouch for it no longer. This node answers pre-votes as
 * if it had no leader, and follows it again as soon as it hears it. No-op unless it follows
 * somebody.
 */
export function forgetLeader({ state }: Node): void {
  if (state.role !== 'follower') return;
  becomeFollower(state, state.term, NO_NODE);
  answerRefusedPreVote(state);
}

/**
 * The runtime has reason to think that the leader is gone: forget it, and ask the others at once.
 * Those who still hear it refuse, so that no term moves. Starts without delay on every node that
 * may lead, whatever its priority: the runtime spreads the calls. With leaseReads it waits until
 * the lease that was promised has run out. A node that is campaigning already begins anew, as after
 * a time-out: what it sent may be lost. No-op on a leader.
 */
export function campaign({ state }: Node): void {
  if (state.isLeader) return;
  if (!state.hasPromisedLease) return onLeaderMissed(state);
  becomeFollower(state, state.term, NO_NODE);
  state.electionTimeoutTicks = state.config.electionTicksMin - state.leaderSilenceTicks;
}

/**
 * The runtime sees that votes are still being flushed: the election timeout starts again, since a
 * new campaign would discard them.
 */
export function extendElection({ state }: Node): void {
  state.electionElapsed = 0;
}

/** The runtime knows that there is no leader yet: the shortest election timeout ends in `ticks`. */
export function hastenElection({ state }: Node, ticks: number): void {
  state.electionElapsed = Math.max(state.electionElapsed, state.config.electionTicksMin - ticks);
}
