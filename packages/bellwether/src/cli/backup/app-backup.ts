import { statSync } from 'node:fs';
import { unfinishedPath } from '@bellwether/cluster/internal';
import { openReceived } from '../../app/backups/save-received.ts';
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
  const received = await openReceived(source);
  if ('parts' in received) return await saveOnline(received, file, from, progress);
  // The application's last group may have been removed. A copy of that backup is then kept.
  const hadGroups =
    statSync(file, { throwIfNoEntry: false })?.isFile() && kindOfFile(file) === 'cluster';
  const path = hadGroups ? file : backupPath(file, 0);
  return await removingOnSignal(unfinishedPath(path), () => saveBackup(received, path, progress));
}
