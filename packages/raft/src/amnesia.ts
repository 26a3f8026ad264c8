/*
 * A node with an empty or outdated disk may have lost votes and entries. It handles no messages
 * until the runtime has learned from the peers what it may have promised. Then it follows a leader,
 * but until its own log reaches the floor it does not campaign, and votes only for a log that
 * reaches the floor. docs/internals/identity.md has the argument.
 *
 * Throughout, its hard state has term 0, so that a restart begins the process again.
 */
import { truncate } from './append.ts';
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

/**
 * Names entries that peers know to be committed. A candidate without one of them can win only with
 * the vote of a disk that went back in time, so this node does not support it.
 */
export function setCommittedElsewhere({ state }: Node, entries: readonly EntryId[]): void {
  state.committedElsewhere = entries;
}

/** True if a candidate with that log lacks a committed entry, or may lack one that this node lost. */
export function isBelowFloor({ amnesia, committedElsewhere }: RaftState, last: EntryId): boolean {
  const lacks = ({ term, index }: EntryId): boolean =>
    last.term < term || (last.term === term && last.index < index);
  if (committedElsewhere.some(lacks)) return true;
  return amnesia !== undefined && (amnesia.floor === undefined || lacks(amnesia.floor));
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
