/* Reads and writes the files of scheduled backups, all through a MountProcess. */
import { basename, dirname, join } from 'node:path';
import { PRIVATE_DIRECTORY } from '@bellwether/storage';
import { openArchive, startsArchive, summaryOf } from '../archive-file.ts';
import { encodeArchive } from '../archive.ts';
import { chunksOf, flushDirectory } from '../file-calls.ts';
import type { MountProcess } from '../mount-process.ts';
import { writeNewFile } from '../new-file.ts';
import type { Backup } from './backup-source.ts';

/** Writes and verifies a backup, and leaves nothing behind if it fails. Returns its size. */
export async function writeBackup(mount: MountProcess, file: string, backup: Backup) {
  const directory = dirname(file);
  const unfinished = join(directory, `.${basename(file)}.${process.pid}.tmp`);
  const isArchive = 'parts' in backup;
  try {
    await mount.call('mkdir', directory, { ...PRIVATE_DIRECTORY, recursive: true });
    const bytes = await writeNewFile(unfinished, isArchive ? encodeArchive(backup) : backup, mount);
    if (isArchive) await summaryOf(await openArchive(unfinished, mount));
    await mount.call('rename', unfinished, file);
    await flushDirectory(mount, directory);
    return bytes;
  } catch (error) {
    await mount.call('rm', unfinished, { force: true }).catch(() => undefined);
    throw error;
  }
}

export async function isArchiveOn(mount: MountProcess, file: string): Promise<boolean> {
  for await (const chunk of chunksOf(mount, file)) return startsArchive(chunk);
  return false;
}
