/*
 * A node with an empty disk may have voted and acknowledged entries before. It handles no messages
 * until the runtime has learned from the peers what it may have promised. Then it follows a leader,
 * but until its own log reaches the floor it does not campaign, and votes only for a log that
 * reaches the floor. docs/internals/identity.md has the argument.
 *
 * Throughout, its hard state has term 0, so that a restart begins the process again.
 */
import { truncate } from './append.ts';
import { assert } from './assert.ts';
import type { RaftState } from './raft-state.ts';
import { becomeFollower } from './roles.ts';
import { isElectionTerm } from './terms.ts';
import type { EntryId, Term } from './types.ts';
import { NO_NODE } from './types.ts';

interface Node {
  readonly state: RaftState;
}

/** An upper bound of what a node may have promised before it lost its disk. */
export interface Promises {
  /** No vote of this node in a later term can still elect a leader. */
  readonly term: Term;
  /** A log that is at least as complete has every committed entry that the node acknowledged. */
  readonly floor: EntryId;
}

/** Suspends the node's participation until `assumePromises`. */
export function forgetPromises({ state }: Node): void {
  assert(!state.isLeader, 'a leader knows what it has promised');
  becomeFollower(state, state.term, NO_NODE);
  state.amnesia = { floor: undefined };
}

/** Lets the node continue as if it had made these promises. */
export function assumePromises({ state }: Node, { term, floor }: Promises): void {
  if (term > state.term) becomeFollower(state, term, NO_NODE);
  const isOpen = term === state.term && isElectionTerm(term) && state.vote === NO_NODE;
  // Voting for itself keeps it from granting another vote in this term.
  if (isOpen) state.vote = state.id;
  if (state.config.leaseReads && floor.index > 0) state.leaderSilenceTicks = 0;
  if (floor.index > 0) state.startPromise();
  state.amnesia = state.log.reaches(floor) ? undefined : { floor };
}

/** True if a candidate with that log may lack an entry that this node acknowledged and lost. */
export function isBelowFloor({ amnesia }: RaftState, last: EntryId): boolean {
  if (amnesia === undefined) return false;
  const { floor } = amnesia;
  if (floor === undefined) return true;
  return last.term < floor.term || (last.term === floor.term && last.index < floor.index);
}

/** Ends the amnesia once the log reaches the floor. The hard state is written after those entries. */
export function endAmnesiaIfDue(state: RaftState): void {
  const floor = state.amnesia?.floor;
  if (floor !== undefined && state.log.reaches(floor)) state.amnesia = undefined;
}

/**
 * Drops the uncommitted entries, as a conflict at the first of them would. For a log that the
 * runtime knows to differ from the leader's, although indexes and terms may match.
 */
export function dropUncommitted({ state }: Node): void {
  const { log } = state;
  if (log.lastIndex === log.commitIndex) return;
  becomeFollower(state, state.term, NO_NODE);
  truncate(state, log.commitIndex + 1);
  state.matchedIndex = Math.min(state.matchedIndex, log.lastIndex);
}
