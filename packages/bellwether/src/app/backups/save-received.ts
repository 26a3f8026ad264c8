/* The receiving end of `BackupFiles.read`, in another process. */
import { ClusterError, isClusterError } from '@bellwether/cluster';
import {
  ARCHIVE_MAGIC,
  decodeArchive,
  type Image,
  saveRunning,
  startsArchive,
} from '@bellwether/cluster/internal';
import type { BackupContent } from '../../zookeeper/backup-format/backup-content.ts';
import { saveBackup } from '../../zookeeper/backup-format/backup-file.ts';

/** Tells the archive of an application with groups from a tree. @throws as `decodeArchive` */
export async function openReceived(
  bytes: AsyncIterable<Uint8Array>,
): Promise<Image | Omit<BackupContent, 'zxid'>> {
  const source = bytes[Symbol.asyncIterator]();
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
  return startsArchive(start)
    ? decodeArchive('the backup', chunks())
    : { bytes: 0, chunks: chunks() };
}

/** Verifies and saves a backup. @throws ClusterError; an existing file is then unchanged */
export async function saveReceived(bytes: AsyncIterable<Uint8Array>, file: string): Promise<void> {
  try {
    const received = await openReceived(bytes);
    await ('parts' in received ? saveRunning(received, file) : saveBackup(received, file));
  } catch (cause) {
    if (isClusterError(cause)) throw cause;
    const message = `cannot back up to ${file}: ${(cause as Error).message}`;
    throw new ClusterError('BACKUP_FAILED', message, { cause });
  }
}
