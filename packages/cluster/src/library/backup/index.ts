/** Backup and recovery, for the server and the library. */
export {
  ARCHIVE_MAGIC,
  decodeArchive,
  encodeArchive,
  failureFrame,
} from '../../service/backup/archive.ts';
export {
  isArchive,
  isPacked,
  openArchive,
  pathFor,
  readManifest,
  saveArchive,
  startsArchive,
  summaryOf,
  unpackedFile,
} from '../../service/backup/archive-file.ts';
export type * from './backup-options.ts';
export {
  embeddedInitialState,
  EmbeddedReplayer,
  isEmbeddedCommand,
  isEmbeddedSnapshot,
  stateBytesOf,
} from './embedded-state.ts';
export * from '../../service/backup/image.ts';
export * from '../../service/backup/initial-directory.ts';
export { ARCHIVE_LIMITS } from '../../service/backup/limits.ts';
export * from '../../service/backup/new-cluster.ts';
export * from '../../service/backup/online-parts.ts';
export { historyTag, tagOf } from '../../service/backup/other-history.ts';
export {
  isStreamOn,
  unfinishedPath,
  writeOutput,
  type Written,
} from '../../service/backup/output.ts';
export { writeNewFile } from '../../service/backup/new-file.ts';
export {
  type AskThread,
  chunksOf,
  type Facts,
  factsOf,
  type FileCalls,
  headOf,
  isRegular,
  OWN_CALLS,
  succeeds,
  targetOf,
} from '../../service/backup/file-calls.ts';
export { PeerStreamError, PeerStreams } from '../../service/backup/peer-streams.ts';
export { GroupBackups, saveRunning } from './running-node.ts';
export { writeRecovered } from './recovery.ts';
export { checkIsNotInnerFolder, checkIsNotJournal } from '../../service/backup/stopped-node.ts';
export { Survivors } from './survivors.ts';
export { areOfOneHistory } from '../../service/backup/one-history.ts';
export {
  freeBytes,
  hasRoomLike,
  isWritable,
  temporaryDirectoryOr,
} from '../../service/backup/temporary-directory.ts';
export { outdatedDirectories } from '../../service/backup/outdated-directories.ts';
export { machineReplayer } from './offline.ts';
export { STATE_FOLDER, StateDirectory } from '../../service/state-directory.ts';
export { findStoredReplicas, ifReadable } from '../../service/formation/stored-replicas.ts';
export { lockHolder } from '@bellwether/storage';
export { DurableReplayer } from './durable-replayer.ts';
export * from './state-history.ts';
export * from '../../service/backup/settings.ts';
export type { BackupStatus } from '../../service/backup/schedule/backup-record.ts';
export { BackupSchedule } from '../../service/backup/schedule/backup-schedule.ts';
export type { BackupSource } from '../../service/backup/schedule/backup-source.ts';
export { withMount } from '../../service/backup/mount-process.ts';
export { lastBackupDirectory } from '../../service/backup/schedule/backup-store.ts';
