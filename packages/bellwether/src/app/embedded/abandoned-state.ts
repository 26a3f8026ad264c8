import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { withMount, writeOutput } from '@bellwether/cluster/internal';
import { type Coordinator, freeze } from '@bellwether/coordination';
import { backupOf } from '../../zookeeper/backup-format/backup-content.ts';
import { readTreeTag } from '../../zookeeper/backup-format/tree-tag.ts';
import { verifiedTree } from '../backups/tree-contents.ts';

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
  const prefix = resolve(directory, 'bellwether-split-');
  const state = freeze(tree);
  try {
    return await withMount(prefix, undefined, async (files) => {
      const [folder] = (await files.call('mkdtemp', prefix)) as [string];
      try {
        const file = join(folder, `${state.zxid}.backup`);
        const { chunks } = await backupOf(state);
        await writeOutput(file, verifiedTree(chunks), { readTag: readTreeTag, files });
        return file;
      } catch (error) {
        await files.call('rm', folder, { recursive: true, force: true }).catch(() => undefined);
        throw error;
      }
    });
  } finally {
    state.release();
  }
}
