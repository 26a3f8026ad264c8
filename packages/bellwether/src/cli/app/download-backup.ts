import { downloadBackup } from '../../app/scripts/script/remote-backups.ts';
import { ReplicaLink } from '../../app/scripts/script/replica-link.ts';
import type { Progress } from '../../common/progress.ts';
import { saveAppBackup } from '../backup/app-backup.ts';
import { replicasOf, rethrowForUser, type TimedAppOptions, titleOf } from './app-link.ts';

/** Saves an application's backup, as `saveAppBackup` does. @throws UserError */
export function downloadAppBackup(wanted: string, options: TimedAppOptions, progress: Progress) {
  return downloadFromApp(wanted, options, (chunks, from) =>
    saveAppBackup(chunks, { wanted, from }, progress),
  );
}

/** @param save writes to `wanted`. It is called again if the replica fails. @throws UserError */
export async function downloadFromApp<Saved>(
  wanted: string,
  options: TimedAppOptions,
  save: (chunks: AsyncIterable<Uint8Array>, from: string) => Promise<Saved>,
): Promise<{ readonly saved: Saved; readonly from: string }> {
  const replicas = await replicasOf(options);
  const from = titleOf(replicas);
  const link = new ReplicaLink(replicas, { service: 'admin' });
  const saved = await downloadBackup(link, wanted, (chunks) => save(chunks, from)).catch(
    rethrowForUser,
  );
  return { saved, from };
}
