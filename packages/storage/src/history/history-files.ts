/**
 * # The history
 *
 * Segments and snapshots that the log no longer needs are retired: renamed into `history/` in the
 * data directory or the log directory, whichever held them. Their content is unchanged. The name is
 * a stamp and the former relative path, with dots for slashes:
 *
 *     history/<stamp>.log-<sequence>.seg
 *     history/<stamp>.snapshot-<index>.state
 *     history/<stamp>.groups.log-<sequence>.seg
 *     history/<stamp>.groups.<group>.snapshot-<index>.state
 *
 * The stamp is the time of retirement in ms since 1970, and rises with each file. A segment is
 * retired only when the current snapshots cover its entries, or they were copied to a later
 * segment. So the entries after a snapshot lie in segments with higher stamps or in the live log,
 * and removing files in the order of their stamps leaves every remaining snapshot usable.
 *
 * A node never reads the history in order to start or to replicate.
 */
import type { FileSystem } from '../file-system.ts';
import { isSnapshotName, sequenceOfName } from '../format.ts';

const HISTORY_FOLDER = 'history';
export const GROUPS_FOLDER = 'groups';

export interface RetiredFile {
  readonly path: string;
  /** The data directory or the log directory. */
  readonly root: string;
  readonly stamp: number;
  /** Its former folder, relative to the root: '', 'groups' or 'groups/<group>'. */
  readonly folder: string;
  /** Its former name. */
  readonly name: string;
}

const LIVE_PATH = /^(?:(groups(?:\/\d+)?)\/)?([^/]+)$/;
const RETIRED_NAME = /^(\d+)\.(?:(groups(?:\.\d+)?)\.)?((?:log|snapshot)-.+)$/;

/** The retired form of the file at `path`; undefined if the history does not keep such files. */
export function retiredAs(root: string, path: string, stamp: number): RetiredFile | undefined {
  if (!path.startsWith(`${root}/`)) return undefined;
  const relative = path.slice(root.length + 1);
  const [, folder = '', name = ''] = LIVE_PATH.exec(relative) ?? [];
  // The snapshots in `groups` itself are checkpoints of the journal.
  const isState = isSnapshotName(name) && folder !== GROUPS_FOLDER;
  if (!isState && sequenceOfName(name) === undefined) return undefined;
  const retired = `${root}/${HISTORY_FOLDER}/${stamp}.${relative.replaceAll('/', '.')}`;
  return { path: retired, root, stamp, folder, name };
}

/** The history of the given directories, oldest first. */
export function listRetired(fileSystem: FileSystem, roots: readonly string[]): RetiredFile[] {
  const files: RetiredFile[] = [];
  for (const root of new Set(roots)) {
    for (const entry of fileSystem.list(`${root}/${HISTORY_FOLDER}`)) {
      const [, stamp, folder = '', name] = RETIRED_NAME.exec(entry) ?? [];
      if (name === undefined) continue;
      const path = `${root}/${HISTORY_FOLDER}/${entry}`;
      files.push({ path, root, stamp: Number(stamp), folder: folder.replace('.', '/'), name });
    }
  }
  return files.sort((a, b) => a.stamp - b.stamp);
}
