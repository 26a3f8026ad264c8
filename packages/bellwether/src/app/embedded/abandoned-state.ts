import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { untilMountResponds } from '@bellwether/cluster/internal';
import { type Coordinator, freeze } from '@bellwether/coordination';
import { backupOf } from '../../zookeeper/backup-format/backup-content.ts';

/** A container with a read-only root can still write there. */
const LAST_RESORT = process.platform === 'linux' ? ['/dev/shm'] : [];

/**
 * Writes a backup of a tree that is about to be discarded. It needs no leader.
 *
 * @param preferred a directory to try before the temporary ones
 * @returns the file
 */
export async function saveAbandonedState(tree: Coordinator, preferred?: string): Promise<string> {
  const failures: string[] = [];
  for (const directory of new Set([preferred ?? tmpdir(), tmpdir(), ...LAST_RESORT])) {
    try {
      return await saveIn(directory, tree);
    } catch (error) {
      failures.push((error as Error).message);
    }
  }
  throw new Error(failures.join('; '));
}

/** A folder of its own hides the file from other users, and from the rotation of backups. */
async function saveIn(directory: string, tree: Coordinator): Promise<string> {
  const { saveBackup } = await import('../../zookeeper/backup-format/backup-file.ts');
  const state = freeze(tree);
  let folder: string | undefined;
  try {
    await untilMountResponds(directory);
    folder = await mkdtemp(resolve(directory, 'bellwether-split-'));
    const file = join(folder, `${state.zxid}.backup`);
    await saveBackup(await backupOf(state), file);
    return file;
  } catch (error) {
    if (folder !== undefined) await rm(folder, { recursive: true, force: true });
    throw error;
  } finally {
    state.release();
  }
}
