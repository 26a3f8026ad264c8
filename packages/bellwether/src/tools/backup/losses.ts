import { CONFIG_PATH } from '@bellwether/coordination';
import type { Acl } from '@bellwether/protocol';
import { ZnodeRecord } from '@bellwether/zookeeper-files';
import type { Progress } from '../../common/progress.ts';
import type { BackupContent } from '../../zookeeper/backup-format/backup-content.ts';
import { BackupReader, type BackupSummary } from '../../zookeeper/backup-format/backup-reader.ts';
import type { LoadedBackup } from './loaded-backup.ts';

/** Znodes to which the same happens. */
export interface Affected {
  count: number;
  /** The first few. */
  readonly paths: string[];
}

/** What a restore does to a cluster. */
export interface Losses {
  /** The cluster as it is: its sessions end, and its ephemerals go. */
  readonly present: BackupSummary;
  /** Not in the backup. */
  readonly deleted: Affected;
  /** With other data or another ACL in the backup. */
  readonly changed: Affected;
  /** In the backup only. */
  readonly created: Affected;
  /** It decides who may back up and restore. */
  readonly rootAclChanges: boolean;
}

const PATHS_NAMED = 5;

/** Compares a cluster, as it streams by, with a backup. @throws ZookeeperFileError; DataError */
export async function lossesOf(
  { state }: LoadedBackup,
  cluster: BackupContent,
  progress: Progress,
): Promise<Losses> {
  const [deleted, changed, created] = [none(), none(), none()];
  const unmet = new Set<string>();
  for (const { path } of state.allZnodes()) if (path !== CONFIG_PATH) unmet.add(path);
  const saved = new ZnodeRecord();
  let rootAclChanges = false;
  const reader = new BackupReader("the cluster's state", ({ path, data, acls }) => {
    if (!state.read(path, saved)) return note(deleted, path);
    unmet.delete(path);
    const hasSameAcl = isSameAcl(acls, saved.acls);
    if (path === '/') rootAclChanges = !hasSameAcl;
    if (!hasSameAcl || !isSameData(data, saved.data)) note(changed, path);
  });
  progress.begin('comparing with the cluster', cluster.bytes);
  for await (const chunk of cluster.chunks) {
    reader.feed(chunk);
    progress.add(chunk.length);
  }
  for (const path of unmet) note(created, path);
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
