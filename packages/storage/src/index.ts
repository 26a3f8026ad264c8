/**
 * The log and the snapshots on disk. For Bellwether's own packages.
 *
 * @packageDocumentation
 * @internal
 */

export type { BackgroundIo, DurableWrite } from './background-io.ts';
export { crcOfRange } from './crc.ts';
export { lockFile, lockHolder } from './directory-lock.ts';
export { findDirectoryOwner, type DirectoryOwner } from './directory-owner.ts';
export {
  findingOf,
  isDiskFull,
  isOutOfDescriptors,
  isFileDamage,
  isFileLoss,
  StorageError,
  type StorageErrorCode,
} from './errors.ts';
export type * from './file-system.ts';
export { FileGuard, type FileGuardListener, type FileLoss } from './guard/file-guard.ts';
export {
  HistoryKeeper,
  RetiringFileSystem,
  type HistoryBounds,
  type HistorySettings,
} from './history/history-keeper.ts';
export { listRetired } from './history/history-files.ts';
export { HISTORY_LIMITS } from './history/limits.ts';
export { LogHistory, type HistoryBase, type LogHistoryOptions } from './history/log-history.ts';
export {
  beginInitialSnapshot,
  markNewLog,
  NEW_LOG,
  type InitialSnapshot,
} from './initial-snapshot.ts';
export {
  CLUSTER_ID_BYTES_MAX,
  SEGMENT_BYTES_MAX,
  SEGMENT_BYTES_MIN,
  STORAGE_LIMITS,
  type StorageLimits,
} from './limits.ts';
export { LogStore, type LogStoreOptions, type RecoveryReport } from './log-store.ts';
export { logDirectoryOf } from './log-place.ts';
export type { Log } from './log.ts';
export { MemoryFileSystem } from './memory-file-system.ts';
export { PRIVATE_DIRECTORY, PRIVATE_FILE } from './private-modes.ts';
export { RealFileSystem, UNFLUSHABLE } from './real-file-system.ts';
export type { RepairedTail } from './recovery.ts';
export type { LogFragment } from './salvage/log-fragment.ts';
export { salvageGroups } from './salvage/salvaged-groups.ts';
export { salvageLog, type SalvagedLog } from './salvage/salvaged-log.ts';
export type { IntactSnapshot } from './salvage/salvaged-snapshots.ts';
export type { GroupId } from './journal/records.ts';
export { SharedLog, type SharedLogOptions } from './journal/shared-log.ts';
export { openNewestSnapshot, type SnapshotReader } from './snapshot-reader.ts';
export type { SnapshotWriter } from './snapshot-writer.ts';
export { checkedJson, readCheckedJson } from './checked-json.ts';
export { replaceSmallFile, SMALL_FILE_BYTES_MAX } from './small-file.ts';
export { DISK_FILE, PEER_DISKS_FILE } from './identity-file.ts';
export { IDENTITY_FILE, identityIn, readIdentity, writeIdentity } from './identity-file.ts';
export type { Identity, IdentityOrigin } from './identity-file.ts';
export { abandonHistory } from './abandon-history.ts';
export { asideDirectory, DAMAGED_FOLDER } from './set-aside.ts';
export { DamagedFiles } from './upkeep/damaged-files.ts';
export {
  Scrubber,
  type ScrubPace,
  type ScrubProgress,
  type ScrubTarget,
} from './upkeep/scrubber.ts';
export type { Damage, LogUpkeep } from './upkeep/upkeep.ts';
export { openLogForRepair, type DeferredRepair, type OpenedLog } from './deferred-log.ts';
export { openJournalForRepair, type JournalRepair } from './journal/journal-repair.ts';
export * from './user-paths.ts';
