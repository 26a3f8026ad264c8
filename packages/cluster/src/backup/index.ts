/** Backup and recovery, for the server and the library. */
export { ARCHIVE_MAGIC, decodeArchive, encodeArchive, failureFrame } from './archive.ts';
export { isPacked, pathFor, readManifest, saveArchive, summaryOf } from './archive-file.ts';
export type * from './backup-options.ts';
export { isEmbeddedCommand, isEmbeddedSnapshot } from './embedded-state.ts';
export * from './image.ts';
export * from './initial-directory.ts';
export { ARCHIVE_LIMITS } from './limits.ts';
export * from './new-cluster.ts';
export { backupStoppedNodes, inspectBackup, recoverCluster, restoreBackup } from './offline.ts';
export * from './online-parts.ts';
export { historyTag, tagOf } from './other-history.ts';
export { unfinishedPath, writeNewFile, writeOutput, type Written } from './output.ts';
export { PeerStreamError, PeerStreams } from './peer-streams.ts';
export { writeRecovered } from './recovery.ts';
export { checkIsNotInnerFolder, checkIsNotJournal } from './stopped-node.ts';
export { Survivors, type SurvivingGroup, type SurvivorReport } from './survivors.ts';
export { areOfOneHistory } from './one-history.ts';
export { hasRoomLike, isWritable } from './temporary-directory.ts';
