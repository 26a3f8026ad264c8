import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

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
    // No directory yet, or the snapshot went just now.
    return undefined;
  }
}
