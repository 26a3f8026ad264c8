/**
 * # A state that came from elsewhere
 *
 * A directory may begin with a snapshot that no log led to. It has no members: those who found a
 * cluster on it are they. A file `log-new` beside it says that segments were never there; without
 * it a node refuses a snapshot without segments, since they would have been lost. Nothing in the
 * directory names a node, so every founder can have a copy. The snapshot has its legacy name until
 * the log refers to it (see legacy-names.ts). Named groups begin in the same way, each with a
 * snapshot in `groups/<group>/` and one `log-new` in `groups/`.
 *
 * | on disk after a crash | at the next start |
 * |---|---|
 * | `log-new` and the snapshot | the log begins behind it |
 * | the same with a segment | `log-new` is removed |
 */
import type { FileSystem } from './file-system.ts';
import { legacySnapshotName } from './legacy-names.ts';
import { NO_MEMBERS } from './snapshot-format.ts';
import { storageLimits } from './limits.ts';
import { SnapshotStore } from './snapshot-store.ts';
import type { SnapshotWriter } from './snapshot-writer.ts';

export const NEW_LOG = 'log-new';

export interface InitialSnapshot {
  readonly fileSystem: FileSystem;
  /** It is there, and empty. */
  readonly directory: string;
  readonly clusterId: string;
  readonly index: number;
  readonly term: number;
  /** Such a group has no log in its directory: the journal's directory gets the mark instead. */
  readonly isOfNamedGroup?: boolean;
}

/** Records that the log in this directory has never had a segment. */
export function markNewLog(fileSystem: FileSystem, directory: string): void {
  const mark = fileSystem.open(`${directory}/${NEW_LOG}`, 'create');
  mark.sync();
  mark.close();
}

/** The directory can be used once `commit` of the writer is done. */
export function beginInitialSnapshot(initial: InitialSnapshot): SnapshotWriter {
  const { fileSystem, directory, clusterId, index, term } = initial;
  if (initial.isOfNamedGroup !== true) markNewLog(fileSystem, directory);
  const store = new SnapshotStore(
    { fileSystem, directory, clusterId, limits: storageLimits({}) },
    [],
  );
  return store.begin({ index, term, membership: NO_MEMBERS }, legacySnapshotName(index));
}

/** To be called once there is a segment. */
export function forgetNewLog(
  fileSystem: FileSystem,
  directory: string,
  names: readonly string[],
): void {
  if (!names.includes(NEW_LOG)) return;
  fileSystem.remove(`${directory}/${NEW_LOG}`);
  fileSystem.syncDirectory(directory);
}
