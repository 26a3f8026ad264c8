import { downloadBackup } from '../../app/scripts/script/remote-backups.ts';
import { ReplicaLink } from '../../app/scripts/script/replica-link.ts';
import type { Progress } from '../../common/progress.ts';
import { saveAppBackup } from '../backup/app-backup.ts';
import { replicasOf, rethrowForUser, type TimedAppOptions, titleOf } from './app-link.ts';

/** Saves an application's backup, as `saveAppBackup` does. @throws UserError */
export async function downloadAppBackup(
  wanted: string,
  options: TimedAppOptions,
  progress: Progress,
) {
  const replicas = await replicasOf(options);
  const from = titleOf(replicas);
  const link = new ReplicaLink(replicas, { service: 'admin' });
  const saved = await downloadBackup(link, wanted, (chunks) =>
    saveAppBackup(chunks, { wanted, from }, progress),
  ).catch(rethrowForUser);
  return { saved, from };
}
