import { open } from 'node:fs/promises';
import { ClusterError, isClusterError } from '@bellwether/cluster';
import { writeOutput } from '@bellwether/cluster/internal';
import type { StoredZnode } from '@bellwether/coordination';
import { ZookeeperFileError } from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import { Refusal } from '../../common/refusal.ts';
import { readTreeTag } from '../../zookeeper/backup-format/tree-tag.ts';
import type { Backups } from '../../zookeeper/backups/backups.ts';
import { INDETERMINATE } from '../../zookeeper/backups/running-restore.ts';
import type { BackupFiles } from '../backend.ts';
import { zxidByClock } from './first-state.ts';
import type { ServerParts } from './server-parts.ts';

/** Backs up and restores an embedded server's tree, in the format of `bellwether backup`. */
export function backupFilesOf({ node, settings: { dataDir } }: ServerParts): BackupFiles {
  const { backups } = node.defaultGroup.service;
  return {
    write: (file) =>
      backups
        .backUp([], async ({ chunks }) => {
          await writeOutput(file, chunks, { readTag: readTreeTag, dataDir });
        })
        .catch((cause: unknown) => fail(`cannot back up to ${file}`, cause)),
    restore: (file, adapt) =>
      restore(backups, file, adapt).catch((cause: unknown) =>
        fail(`cannot restore ${file}`, cause),
      ),
  };
}

async function restore(
  backups: Backups,
  file: string,
  adapt: (znode: StoredZnode) => StoredZnode,
): Promise<void> {
  const handle = await open(file);
  try {
    const chunks = handle.createReadStream({ autoClose: false });
    await backups.restore(chunks, {
      caller: [],
      aboveZxid: 0,
      absent: [],
      zxidAfter: zxidByClock,
      adapt,
    });
  } finally {
    await handle.close();
  }
}

function fail(what: string, cause: unknown): never {
  if (isClusterError(cause)) throw cause;
  const status = cause instanceof Refusal ? cause.httpStatus : undefined;
  const isBad = cause instanceof ZookeeperFileError || cause instanceof DataError || status === 400;
  const message = `${what}: ${(cause as Error).message}`;
  const details = { cause, indeterminate: status === INDETERMINATE };
  throw new ClusterError(isBad ? 'BAD_BACKUP' : 'BACKUP_FAILED', message, details);
}
