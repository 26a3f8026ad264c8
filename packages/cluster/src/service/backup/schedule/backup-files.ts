/* Reads and writes the files of scheduled backups, all through a MountProcess. */
import { basename, dirname, join } from 'node:path';
import { PRIVATE_DIRECTORY, PRIVATE_FILE, UNFLUSHABLE } from '@bellwether/storage';
import { startsArchive, summaryOf } from '../archive-file.ts';
import { decodeArchive, encodeArchive } from '../archive.ts';
import type { Manifest } from '../image.ts';
import type { MountProcess } from '../mount-process.ts';
import { blocksOf, UNFLUSHED_BYTES_MAX } from '../output.ts';
import type { Backup } from './backup-source.ts';

/** Writes and verifies a backup, and leaves nothing behind if it fails. Returns its size. */
export async function writeBackup(mount: MountProcess, file: string, backup: Backup) {
  const directory = dirname(file);
  const unfinished = join(directory, `.${basename(file)}.${process.pid}.tmp`);
  const isArchive = 'parts' in backup;
  try {
    await mount.call('mkdir', directory, { ...PRIVATE_DIRECTORY, recursive: true });
    const bytes = await writeChunks(mount, unfinished, isArchive ? encodeArchive(backup) : backup);
    if (isArchive) await summaryOf(await decodeArchive(unfinished, mount.read(unfinished)));
    await mount.call('rename', unfinished, file);
    await flushDirectory(mount, directory);
    return bytes;
  } catch (error) {
    await mount.call('rm', unfinished, { force: true }).catch(() => undefined);
    throw error;
  }
}

async function writeChunks(mount: MountProcess, file: string, chunks: AsyncIterable<Uint8Array>) {
  const [fd] = await mount.call('open', file, 'wx', PRIVATE_FILE.mode);
  let [bytes, flushedBytes] = [0, 0];
  try {
    for await (const block of blocksOf(chunks)) {
      await mount.call('writeFile', fd, block);
      bytes += block.length;
      if (bytes - flushedBytes < UNFLUSHED_BYTES_MAX) continue;
      await mount.call('fdatasync', fd);
      flushedBytes = bytes;
    }
    await mount.call('fsync', fd);
    return bytes;
  } finally {
    await mount.call('close', fd);
  }
}

/** Windows and some network file systems cannot flush a directory. */
async function flushDirectory(mount: MountProcess, directory: string): Promise<void> {
  if (process.platform === 'win32') return;
  try {
    const [fd] = await mount.call('open', directory, 'r');
    await mount.call('fsync', fd).finally(() => mount.call('close', fd));
  } catch (error) {
    if (!UNFLUSHABLE.has((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}

export async function isArchiveOn(mount: MountProcess, file: string): Promise<boolean> {
  for await (const chunk of mount.read(file)) return startsArchive(chunk);
  return false;
}

/** Reads only the beginning of the file. @throws as `decodeArchive` */
export async function manifestOn(mount: MountProcess, file: string): Promise<Manifest> {
  const chunks = mount.read(file);
  try {
    return (await decodeArchive(file, chunks)).manifest;
  } finally {
    await chunks.return(undefined);
  }
}
