import type { ClientPromise } from '../oracle/history.ts';

/** The names of all invariants. Those about client histories come from the oracle. */
export type InvariantName =
  | ClientPromise
  | 'electionSafety'
  | 'logMatching'
  | 'leaderCompleteness'
  | 'commitOfOwnTerm'
  | 'durableQuorum'
  | 'completeRepairs'
  | 'exactSnapshots'
  | 'jointChanges'
  | 'stableLeader'
  | 'sessionKept'
  | 'stateMachineSafety'
  | 'committedIsImmutable'
  | 'persistedBeforeSent'
  | 'monotonicTermAndCommit'
  | 'exactlyOnce'
  | 'linearizableReads'
  | 'timeNeverDecreases'
  | 'replicasAgree'
  | 'oneLeaseHolder'
  | 'progress'
  | 'groupsRest'
  | 'witnessRests'
  | 'oneHistory'
  | 'oneCluster'
  | 'crashesAreReal'
  | 'oneHolder'
  | 'oneClaimPerTick'
  | 'risingTokens'
  | 'writesKept'
  | 'itemsKept'
  | 'queueOptions'
  | 'majorityKept'
  | 'votesSpread'
  | 'convergence'
  /** An invariant of a user's state machine: see machine/. */
  | `stateMachine.${string}`;

/** Thrown when an invariant is violated. */
export class Violation extends Error {
  readonly invariant: InvariantName;

  constructor(invariant: InvariantName, what: string) {
    super(`${invariant}: ${what}`);
    this.name = 'Violation';
    this.invariant = invariant;
  }
}
