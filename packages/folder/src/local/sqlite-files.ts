/* The first bytes of an SQLite database (sqlite.org/fileformat2.html, section 1.3). */
import * as fs from 'node:fs';
import { pace } from '../pace.ts';
import { readAt } from './files.ts';
import type { LocalFolders } from './local-folders.ts';

const MAGIC = 'SQLite format 3\0';
/** The versions needed to write and to read the file. Both are 2 in WAL mode. */
const VERSIONS_AT = 18;
const WAL_VERSIONS = Buffer.of(2, 2);

/** Undefined for any other file. */
export function journalModeOf(descriptor: number): 'wal' | 'rollback' | undefined {
  const head = readAt(descriptor, Buffer.allocUnsafe(VERSIONS_AT + 2), 0);
  if (head.toString('latin1', 0, MAGIC.length) !== MAGIC) return undefined;
  return head.subarray(VERSIONS_AT).equals(WAL_VERSIONS) ? 'wal' : 'rollback';
}

/** A database's WAL and its index. */
export const OF_WAL = /(?<=[^/])-(wal|shm)$/;

/** Every connection in WAL mode keeps a lock. Those of other containers are not listed. */
export function hasConnection({ ino }: fs.Stats): boolean {
  try {
    return new RegExp(`POSIX.*:${ino} `).test(fs.readFileSync('/proc/locks', 'latin1'));
  } catch {
    return false;
  }
}

export function withFile<T>(descriptor: number | undefined, use: (descriptor: number) => T) {
  if (descriptor === undefined) return undefined;
  try {
    return use(descriptor);
  } finally {
    fs.closeSync(descriptor);
  }
}

/**
 * Does what `PRAGMA journal_mode = WAL` does to a closed database, and so needs no driver. It leaves
 * out read-only files, and those with a transaction to roll back.
 *
 * @returns the converted paths
 */
export async function convertToWal(
  local: LocalFolders,
  paths: Iterable<string>,
): Promise<string[]> {
  const converted: string[] = [];
  const isHot = (journal: number): boolean => (readAt(journal, Buffer.alloc(1), 0)[0] ?? 0) !== 0;
  for (const path of paths) {
    await pace();
    if (withFile(local.open(path), journalModeOf) !== 'rollback') continue;
    const isWritable = ((local.stat(path)?.mode ?? 0) & 0o200) !== 0;
    if (!isWritable || withFile(local.open(`${path}-journal`), isHot)) continue;
    withFile(local.open(path, fs.constants.O_WRONLY), (descriptor) => {
      fs.writeSync(descriptor, WAL_VERSIONS, 0, WAL_VERSIONS.length, VERSIONS_AT);
      converted.push(path);
    });
  }
  return converted;
}
