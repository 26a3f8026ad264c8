/**
 * ZooKeeper's data model as a state machine. For Bellwether's own packages.
 *
 * @packageDocumentation
 * @internal
 */

export type { AclView } from './acl-rules.ts';
export { Coordinator } from './coordinator.ts';
export {
  NO_IDENTITIES,
  bodyOfRequest,
  closeIn,
  encodeAttachSession,
  encodeCloseSession,
  encodeZxidFloor,
  encodeCreateSession,
  encodeDeleteExpired,
  encodeIdentities,
  encodeRequestCommand,
  type CloseCause,
  type EncodedIdentities,
  type QuotaRule,
  sessionOfRequest,
} from './command.ts';
export { ImportedState, type ImportedSession } from './imported-state.ts';
export type { StoredZnode } from './stored-znode.ts';
export type { FrozenState } from './frozen-state.ts';
export type { StepResult } from './replacement.ts';
export { abandonReplacement, ReplacementSteps } from './replacement-steps.ts';
export { CONFIG_PATH, isValidPath, parentPath } from './path.ts';
export { isDigestReport } from './digest-report.ts';
export type { ExpiryScan } from './expiry.ts';
export type { QuotaExceeded } from './quotas.ts';
export { ReplicaWatch, type Divergence } from './replica-watch.ts';
export {
  writeOutcomeReply,
  type FailureCode,
  type Outcome,
  type OutcomeWanted,
} from './outcome.ts';
export { Session, type SessionListener } from './session.ts';
export { SessionTracker, type TrackedSession } from './session-tracker.ts';
export { TouchedSessions, decodeTouchedSessions } from './touched-sessions.ts';
export { NO_ZXID, WatchTable, type WatchKind, type Watcher } from './watch-table.ts';
export type { ZnodeView } from './znode.ts';
export type { ChildList } from './store/child-lists.ts';
export { seedPathHashes } from './store/path-key.ts';
export { SnapshotError, SnapshotErrorCode } from './snapshot-error.ts';
export {
  adoptedSession,
  allEphemerals,
  allZnodes,
  beginWith,
  countUnowned,
  countUnreadable,
  ephemeralCount,
  ephemeralCountOf,
  freeze,
  isComplete,
  lastZxid,
  mayDelete,
  ownerOf,
  ownsRoot,
  replacementOf,
  znodeAt,
} from './whole-state.ts';
export { REPLACEMENT_ZXID_MAX, SNAPSHOT_CHUNK_BYTES_MAX } from './limits.ts';
export {
  growthBound,
  growthOf,
  subtreeSize,
  sessionBytes,
  treeBytes,
  stagedHeapBytes,
  treeHeapBytes,
  type Growth,
} from './growth.ts';
export { failedResults } from './operations/multi.ts';
