/** Backup and recovery, for the server and the library. */
export { ARCHIVE_MAGIC, decodeArchive, encodeArchive, failureFrame } from './archive.ts';
export { isPacked, saveArchive, summaryOf } from './archive-file.ts';
export type * from './backup-options.ts';
export { isEmbeddedCommand, isEmbeddedSnapshot } from './embedded-state.ts';
export * from './image.ts';
export * from './initial-directory.ts';
export * from './new-cluster.ts';
export { backupStoppedNodes, inspectBackup, recoverCluster, restoreBackup } from './offline.ts';
export * from './online-parts.ts';
export { unfinishedPath, writeNewFile, writeOutput } from './output.ts';
export { PeerStreamError, PeerStreams } from './peer-streams.ts';
export { writeRecovered } from './recovery.ts';
export { Survivors, type SurvivingGroup, type SurvivorReport } from './survivors.ts';
export { areOfOneHistory } from './one-history.ts';
export { hasRoomLike, isWritable } from './temporary-directory.ts';
