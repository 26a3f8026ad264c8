import { CONFIG_PATH } from '@bellwether/coordination';
import type { Acl } from '@bellwether/protocol';
import { ZnodeRecord } from '@bellwether/zookeeper-files';
import type { Progress } from '../../common/progress.ts';
import type { BackupContent } from '../../zookeeper/backup-format/backup-content.ts';
import { BackupReader, type BackupSummary } from '../../zookeeper/backup-format/backup-reader.ts';
import type { LoadedBackup } from './loaded-backup.ts';

/** A count of znodes, with sample paths. */
export interface Affected {
  count: number;
  /** The first few. */
  readonly paths: string[];
}

/** The effects of a restore on a cluster. */
export interface Losses {
  /** The current state, whose sessions and ephemerals will be removed. */
  readonly present: BackupSummary;
  /** Not in the backup. */
  readonly deleted: Affected;
  /** The backup has different data or a different ACL. */
  readonly changed: Affected;
  /** In the backup only. */
  readonly created: Affected;
  /** The root's ACL decides who may back up and restore. */
  readonly rootAclChanges: boolean;
}

const PATHS_NAMED = 5;

/**
 * Compares a streamed snapshot of the cluster with a backup. @throws ZookeeperFileError; DataError
 */
export async function lossesOf(
  { state }: Pick<LoadedBackup, 'state'>,
  cluster: BackupContent,
  progress: Progress,
): Promise<Losses> {
  const [deleted, changed, created] = [none(), none(), none()];
  const unseen = new Set<string>();
  for (const { path } of state.allZnodes()) if (path !== CONFIG_PATH) unseen.add(path);
  const saved = new ZnodeRecord();
  let rootAclChanges = false;
  const reader = new BackupReader("the cluster's state", ({ path, data, acls }) => {
    if (!state.read(path, saved)) return note(deleted, path);
    unseen.delete(path);
    const hasSameAcl = isSameAcl(acls, saved.acls);
    if (path === '/') rootAclChanges = !hasSameAcl;
    if (!hasSameAcl || !isSameData(data, saved.data)) note(changed, path);
  });
  progress.begin('comparing with the cluster', cluster.bytes);
  for await (const chunk of cluster.chunks) {
    reader.feed(chunk);
    progress.add(chunk.length);
  }
  for (const path of unseen) note(created, path);
  return { present: reader.end(), deleted, changed, created, rootAclChanges };
}

export const none = (): Affected => ({ count: 0, paths: [] });

export function note(affected: Affected, path: string): void {
  if (affected.count++ < PATHS_NAMED) affected.paths.push(path);
}

export function isSameData(one: Uint8Array | null, other: Uint8Array | null): boolean {
  return one === null || other === null ? one === other : Buffer.compare(one, other) === 0;
}

export function isSameAcl(one: readonly Acl[], other: readonly Acl[]): boolean {
  const isSame = ({ perms, scheme, id }: Acl, at: number): boolean =>
    perms === other[at]?.perms && scheme === other[at].scheme && id === other[at].id;
  return one.length === other.length && one.every(isSame);
}
