import { rm } from 'node:fs/promises';

/** What SQLite may keep beside a database, and would apply to any file with that name. */
export const JOURNAL_SUFFIXES = ['-wal', '-journal'] as const;

export async function removeJournals(path: string): Promise<void> {
  for (const suffix of [...JOURNAL_SUFFIXES, '-shm']) await rm(path + suffix, { force: true });
}

export async function removeDatabase(path: string): Promise<void> {
  await removeJournals(path);
  await rm(path, { force: true });
}
