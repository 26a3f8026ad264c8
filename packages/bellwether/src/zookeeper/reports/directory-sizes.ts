import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

export interface DirectorySizes {
  /** Snapshots and all other files except the log. */
  readonly dataBytes: number;
  readonly logBytes: number;
}

/** Sums the few files of a node's directories. A file that is deleted meanwhile counts as empty. */
export function directorySizes(directories: ReadonlySet<string>): DirectorySizes {
  let dataBytes = 0;
  let logBytes = 0;
  for (const path of [...directories].flatMap(pathsIn)) {
    const bytes = fileBytes(path);
    if (path.endsWith('.seg')) logBytes += bytes;
    else dataBytes += bytes;
  }
  return { dataBytes, logBytes };
}

function pathsIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory).map((name) => join(directory, name));
  } catch {
    return [];
  }
}

function fileBytes(path: string): number {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats?.isFile() === true ? stats.size : 0;
}

const SNAPSHOT_NAME = /^snapshot-(\d{16})\.(?:state|snap)$/;

export interface SnapshotFile {
  readonly index: number;
  readonly modifiedMs: number;
}

/**
 * The newest snapshot in a data directory, by the names of its files; undefined when there is none.
 */
export function newestSnapshot(directory: string): SnapshotFile | undefined {
  try {
    const names = readdirSync(directory).filter((name) => SNAPSHOT_NAME.test(name));
    const name = names.sort().at(-1);
    if (name === undefined) return undefined;
    const { mtimeMs } = statSync(join(directory, name));
    return { index: Number(SNAPSHOT_NAME.exec(name)?.[1]), modifiedMs: mtimeMs };
  } catch {
    // The directory does not exist yet, or the snapshot was just deleted.
    return undefined;
  }
}
