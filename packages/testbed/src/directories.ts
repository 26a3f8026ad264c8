import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';

/** Retries, because a process that was just killed may still add a file. */
export function removeDirectory(directory: string): void {
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
}

/** Removes a stopped server's data. Its `myid` and the file system's `lost+found` stay. */
export function wipeData(directory: string): void {
  for (const name of readdirSync(directory)) {
    if (name !== 'myid' && name !== 'lost+found') removeDirectory(join(directory, name));
  }
}

/** Deletes the files of a running node, which may write some back before the last is gone. */
export function removeInUse(path: string): void {
  try {
    rmSync(path, { recursive: true, force: true });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOTEMPTY') throw error;
  }
}
