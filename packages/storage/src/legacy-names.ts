/**
 * # Legacy file names
 *
 * Earlier releases wrote `snapshot-<index>.snap` and `log-elsewhere.snap`. Jest treats every
 * `*.snap` file in a project as its own, and `jest -u` deletes it. Such files are still read, and
 * are renamed when their directory is opened. Their content is the same under either name.
 *
 * An earlier release does not see the new names. It must then either replay a complete log or
 * refuse to start, and never mistake the directory for an empty one:
 *
 * | directory | an earlier release |
 * |---|---|
 * | the log begins at entry 1 | replays it |
 * | the log begins after a snapshot | refuses: entries are missing |
 * | an initial snapshot, and nothing in the log yet | reads it: it has the legacy name until the log has a batch |
 * | the log is elsewhere and is not found | refuses: it mistakes the directory `rollback-guard.snap` for a snapshot without a log |
 */
import type { FileSystem } from './file-system.ts';
import { indexOfSnapshotName, snapshotName } from './format.ts';

/** An empty directory, because Jest considers only files. */
export const ROLLBACK_GUARD = 'rollback-guard.snap';

export function legacySnapshotName(index: number): string {
  return snapshotName(index).replace(/\.\w+$/, '.snap');
}

/** Returns the names of the snapshots among `names` after the renaming, oldest first. */
export function renameLegacySnapshots(
  fileSystem: FileSystem,
  directory: string,
  names: readonly string[],
): string[] {
  const renamed = names.flatMap((name) => {
    const index = indexOfSnapshotName(name);
    return index === undefined ? [] : [tryRename(fileSystem, directory, name, snapshotName(index))];
  });
  // After a rollback, one snapshot can exist under both names.
  return [...new Set(renamed)].sort();
}

/**
 * Returns the name that the file has afterwards. Either name is readable, so the rename is not
 * flushed, and may fail: on a full disk, or for a tool that only reads the directory.
 */
export function tryRename(
  fileSystem: FileSystem,
  directory: string,
  from: string,
  to: string,
): string {
  try {
    if (from !== to) fileSystem.rename(`${directory}/${from}`, `${directory}/${to}`);
    return to;
  } catch {
    // A rename that reports an error may have happened.
    return fileSystem.list(directory).includes(from) ? from : to;
  }
}
