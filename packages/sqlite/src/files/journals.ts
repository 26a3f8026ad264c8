import { readdir, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { OWN_CALLS, RealFileSystem } from '@bellwether/cluster/internal';
import { UPKEEP_LIMITS } from './limits.ts';

/** What SQLite may keep beside a database, and would apply to any file with that name. */
export const JOURNAL_SUFFIXES = ['-wal', '-journal'] as const;

export async function removeJournals(path: string, files = OWN_CALLS): Promise<void> {
  for (const suffix of [...JOURNAL_SUFFIXES, '-shm'])
    await files.call('rm', path + suffix, { force: true });
}

export async function removeDatabase(path: string, files = OWN_CALLS): Promise<void> {
  await removeJournals(path, files);
  await files.call('rm', path, { force: true });
}

/** Removes a file that nothing reads. Freeing a large one at once would stall the log's disk. */
export async function removeGradually(path: string): Promise<void> {
  const bytes = (await stat(path).catch(() => undefined))?.size ?? 0;
  if (bytes > UPKEEP_LIMITS.freedAtOnceBytesMax) new RealFileSystem().remove(path);
  else await rm(path, { force: true });
}

/** The path of a temporary file beside a database. */
export const scratchPathOf = (path: string, name: string): string => `${path}.scratch-${name}`;

/** Removes the temporary files that a crash has left in a database's directory. */
export async function removeScratchFiles(path: string): Promise<void> {
  for (const name of await readdir(dirname(path))) {
    if (name.includes('.scratch-')) await removeGradually(join(dirname(path), name));
  }
}
