/**
 * # Initial snapshots
 *
 * A directory may start with a snapshot that no log led to, from an import or a restore. It names
 * no members: the nodes that bootstrap a cluster on it become the members. A file `log-new` beside
 * it records that there never were segments. Without that file, a node refuses a snapshot without
 * segments, because they must have been lost. Nothing in the directory names a node, so every
 * initial member can have a copy. The snapshot has its legacy name until the log refers to it (see
 * legacy-names.ts). Named groups begin in the same way, each with a snapshot in `groups/<group>/`
 * and one `log-new` in `groups/`.
 *
 * | on disk after a crash | at the next start |
 * |---|---|
 * | `log-new` and the snapshot | the log begins after it |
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
  /** Must exist and be empty. */
  readonly directory: string;
  readonly clusterId: string;
  readonly index: number;
  readonly term: number;
  /** A named group has no log in its directory, so the journal's directory gets the marker. */
  readonly isOfNamedGroup?: boolean;
}

/** Records that the log in this directory has never had a segment. */
export function markNewLog(fileSystem: FileSystem, directory: string): void {
  const mark = fileSystem.open(`${directory}/${NEW_LOG}`, 'create');
  mark.sync();
  mark.close();
}

/** The directory is usable once the writer's `commit` has completed. */
export function beginInitialSnapshot(initial: InitialSnapshot): SnapshotWriter {
  const { fileSystem, directory, clusterId, index, term } = initial;
  if (initial.isOfNamedGroup !== true) markNewLog(fileSystem, directory);
  const store = new SnapshotStore(
    { fileSystem, directory, clusterId, limits: storageLimits({}) },
    [],
  );
  return store.begin({ index, term, membership: NO_MEMBERS }, legacySnapshotName(index));
}

/** Call this once a segment exists. */
export function forgetNewLog(
  fileSystem: FileSystem,
  directory: string,
  names: readonly string[],
): void {
  if (!names.includes(NEW_LOG)) return;
  fileSystem.remove(`${directory}/${NEW_LOG}`);
  fileSystem.syncDirectory(directory);
}
