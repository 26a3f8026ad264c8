import { statSync } from 'node:fs';
import {
  ARCHIVE_MAGIC,
  decodeArchive,
  startsArchive,
  unfinishedPath,
} from '@bellwether/cluster/internal';
import type { Progress } from '../../common/progress.ts';
import {
  backupPath,
  saveBackup,
  type SavedBackup,
} from '../../zookeeper/backup-format/backup-file.ts';
import { clusterBackupPath } from '../../zookeeper/backup-format/cluster-file.ts';
import { kindOfFile } from '../../zookeeper/backup-format/file-content.ts';
import { removingOnSignal } from '../file-work.ts';
import { type Report, saveOnline } from './backup-all.ts';

/**
 * Verifies and saves the bytes of `BackupFiles.read`. On failure, an existing file is unchanged.
 *
 * @returns a report if the application has groups, and otherwise the summary of its tree
 * @throws DataError; ClusterError; ZookeeperFileError; the errors of `source`
 */
export async function saveAppBackup(
  source: AsyncIterable<Uint8Array>,
  { wanted, from }: { readonly wanted: string; readonly from: string },
  progress: Progress,
): Promise<Report | SavedBackup> {
  const file = clusterBackupPath(wanted);
  const { start, chunks } = await peek(source[Symbol.asyncIterator]());
  if (startsArchive(start)) {
    return await saveOnline(await decodeArchive('the backup', chunks), file, from, progress);
  }
  // The application's last group may have been removed. A copy of that backup is then kept.
  const hadGroups =
    statSync(file, { throwIfNoEntry: false })?.isFile() && kindOfFile(file) === 'cluster';
  const path = hadGroups ? file : backupPath(file, 0);
  return await removingOnSignal(unfinishedPath(path), () =>
    saveBackup({ bytes: 0, chunks }, path, progress),
  );
}

async function peek(source: AsyncIterator<Uint8Array>) {
  let start = Buffer.alloc(0);
  while (start.length < ARCHIVE_MAGIC.length) {
    const next = await source.next();
    if (next.done === true) break;
    start = Buffer.concat([start, next.value]);
  }
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield start;
    yield* { [Symbol.asyncIterator]: () => source };
  }
  return { start, chunks: chunks() };
}
