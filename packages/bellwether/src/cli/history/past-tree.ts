import { freeze } from '@bellwether/coordination';
import { DataError } from '../../common/data-error.ts';
import type { Progress } from '../../common/progress.ts';
import { storedHistory } from '../../tools/backup/stored-history.ts';
import { type BackupContent, backupOf } from '../../zookeeper/backup-format/backup-content.ts';
import { type PointInTime, pointText } from '../../zookeeper/history/point-in-time.ts';
import type { AdminLink } from '../admin/admin-link.ts';
import { type GroupOptions, linkToGroup } from '../admin/group-link.ts';

/** The admin server of a node, for the tree that the options name. @throws UserError */
export function linkToHistory(options: GroupOptions): Promise<AdminLink> {
  return linkToGroup(options, '\n--from reads a data directory, without a cluster');
}

/**
 * Passes the tree as of `point` to `use`. It comes from a node, or from the first directory that
 * has it.
 *
 * @throws UserError; DataError; StorageError
 */
export async function withPastTree<T>(
  point: PointInTime,
  options: GroupOptions & { readonly from?: readonly string[] },
  progress: Progress,
  use: (content: BackupContent, from: string) => Promise<T>,
): Promise<T> {
  if (options.from === undefined) {
    const link = await linkToHistory(options);
    return await link.snapshotAt(pointText(point), (content) => use(content, link.name));
  }
  const refusals: string[] = [];
  for (const directory of options.from) {
    const { history, tag } = storedHistory(directory, options.group, progress);
    const tree = await history.treeAt(point).catch((error: unknown) => {
      if (!(error instanceof DataError)) throw error;
      refusals.push(`${directory}: ${error.message}`);
    });
    if (tree !== undefined) return await use(await backupOf(freeze(tree), tag), directory);
  }
  throw new DataError(refusals.join('\n'));
}
