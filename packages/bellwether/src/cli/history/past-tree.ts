import { freeze } from '@bellwether/coordination';
import { DataError } from '../../common/data-error.ts';
import type { Progress } from '../../common/progress.ts';
import { UserError } from '../../common/user-error.ts';
import type { GroupReport } from '../../remote/reports/group-report.ts';
import { storedHistory } from '../../tools/backup/stored-history.ts';
import { type BackupContent, backupOf } from '../../zookeeper/backup-format/backup-content.ts';
import { type PointInTime, pointText } from '../../zookeeper/history/point-in-time.ts';
import { AdminLink } from '../admin/admin-link.ts';
import type { ClusterOptions } from '../admin/admin-options.ts';
import { findAdmin } from '../admin/find-admin.ts';

export interface HistorySource extends ClusterOptions {
  readonly group?: string;
}

/** The admin server of a node, for the tree that the options name. @throws UserError */
export async function linkToHistory(options: HistorySource): Promise<AdminLink> {
  const { group } = options;
  const endpoint = await findAdmin(options, '\n--from reads a data directory, without a cluster');
  const link = new AdminLink(endpoint, options);
  return group === undefined ? link : link.ofGroup((await findGroup(link, group)).name);
}

/** @throws UserError */
export async function findGroup(link: AdminLink, name: string): Promise<GroupReport> {
  const group = (await link.groups()).find((one) => one.name === name);
  if (group !== undefined) return group;
  const advice = '"bellwether groups list" shows the groups';
  throw new UserError(`${link.name}: there is no group ${JSON.stringify(name)}; ${advice}`);
}

/**
 * Passes the tree as of `point` to `use`. It comes from a node, or from the first directory that
 * has it.
 *
 * @throws UserError; DataError; StorageError
 */
export async function withPastTree<T>(
  point: PointInTime,
  options: HistorySource & { readonly from?: readonly string[] },
  progress: Progress,
  use: (content: BackupContent, from: string) => Promise<T>,
): Promise<T> {
  if (options.from === undefined) {
    const link = await linkToHistory(options);
    return await link.snapshotAt(pointText(point), (content) => use(content, link.name));
  }
  const refusals: string[] = [];
  for (const directory of options.from) {
    const history = storedHistory(directory, options.group, progress);
    const tree = await history.treeAt(point).catch((error: unknown) => {
      if (!(error instanceof DataError)) throw error;
      refusals.push(`${directory}: ${error.message}`);
    });
    if (tree !== undefined) return await use(await backupOf(freeze(tree)), directory);
  }
  throw new DataError(refusals.join('\n'));
}
