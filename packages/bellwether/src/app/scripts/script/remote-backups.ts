import { type CallLink, ClusterError, unfinishedPath } from '@bellwether/cluster/internal';
import type { BackupFiles } from '../../backend.ts';
import type { AdminRequest } from '../protocol.ts';

type Use<T> = (chunks: AsyncIterable<Uint8Array>) => Promise<T>;

/** The backups of a script, which a replica takes. */
export function remoteBackups(admin: CallLink): BackupFiles {
  return {
    read: (use) => downloadBackup(admin, undefined, use),
    async write(file) {
      const { saveReceived } = await import('../../backups/save-received.ts');
      await downloadBackup(admin, file, (chunks) => saveReceived(chunks, file));
    },
    restore() {
      const message = 'a script cannot restore: call app.restore() on a replica';
      return Promise.reject(new ClusterError('BACKUP_FAILED', message));
    },
  };
}

/** @param file where `use` writes. Only a regular file can begin again with another replica */
export async function downloadBackup<T>(
  admin: CallLink,
  file: string | undefined,
  use: Use<T>,
): Promise<T> {
  let attempt: Promise<T> | undefined;
  await admin.download({ type: 'backup' } satisfies AdminRequest, (chunks) => {
    const mayRepeat = (): boolean => file !== undefined && unfinishedPath(file) !== undefined;
    if (attempt === undefined || mayRepeat()) attempt = use(chunks);
    return attempt;
  });
  return attempt!;
}
