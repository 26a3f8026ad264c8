/**
 * The consensus core. For Bellwether's own packages.
 *
 * @packageDocumentation
 * @internal
 */

export * from './types.ts';
export type * from './messages.ts';
export type * from './ready.ts';
export {
  assumePromises,
  dropUncommitted,
  forgetPromises,
  setCommittedElsewhere,
  type Promises,
} from './amnesia.ts';
export { AssertionFailure } from './assert.ts';
export { checkNodeInvariants } from './invariants.ts';
export type { InvariantSnapshot } from './invariants.ts';
export { recallCommit, skipRecovered } from './recovered.ts';
export { setUnflushedBytesMax } from './slow-disk.ts';
export {
  campaign,
  extendElection,
  forgetLeader,
  hastenElection,
  hastenHeartbeats,
  skipTerms,
} from './leader-loss.ts';
export { MEMBERS_MAX, NODE_ID_MAX, READS_PENDING_MAX, TERM_MAX } from './limits.ts';
export { decodeMembership, encodeMembership } from './membership-codec.ts';
export type { MembershipDecoding, MembershipMalformation } from './membership-codec.ts';
export { MemoryLog } from './memory-log.ts';
export { mayLead, RaftNode } from './raft-node.ts';
export { canTakeOver, partnersOf, setBarred, takeOver } from './takeover.ts';
export { electionTermAfter, isElectionTerm } from './terms.ts';
