/* Makes a verified, self-contained copy of the file to import. SQLite never opens the original. */
import { createReadStream, realpathSync, statSync } from 'node:fs';
import { ClusterError } from '@bellwether/cluster';
import { writeNewFile } from '@bellwether/cluster/internal';
import { FileSet, MAGIC } from '../files/file-set.ts';
import { JOURNAL_SUFFIXES } from '../files/journals.ts';
import { FILE_LIMITS } from '../limits.ts';
import { beginsAsDump } from '../sql/dump.ts';
import { tokensOf } from '../sql/tokens.ts';
import type { Transactions } from '../types.ts';
import type { SqlSource } from './dump-loader.ts';
import type { Reporting } from './progress.ts';
import { previewOf } from './sql-file.ts';
import { copyStopped, standaloneReplicasIn } from './standalone-directory.ts';
import { prepareCopy } from './preparation.ts';

const SUFFIXES = ['', ...JOURNAL_SUFFIXES];

export function importError(file: string, fault: string, cause?: unknown): ClusterError {
  return new ClusterError('BAD_OPTIONS', `importFrom: ${file} ${fault}`, { cause });
}

/** @throws ClusterError BAD_OPTIONS; DATA_DIR_FAILED if the disk is full */
export async function copySource(
  file: string,
  copy: string,
  transactions: Transactions,
  reporting: Reporting,
): Promise<void> {
  const { signal } = reporting;
  try {
    const dump = await sqlSourceOf(file);
    if (dump !== undefined) await FileSet.create(copy);
    else if (standaloneReplicasIn(file).length > 0) await copyStopped(file, copy, transactions);
    else await copyWithJournals(realpathSync(file), copy, signal);
    await prepareCopy(copy, dump, reporting);
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (signal?.aborted) throw new ClusterError('ABORTED', 'the import: aborted', { cause });
    if (code === 'ENOSPC' || code === 'EDQUOT') {
      const text = `cannot import ${file}: the data directory needs free space of 3 times its size`;
      throw new ClusterError('DATA_DIR_FAILED', text, { cause });
    }
    const fault = code === 'STATE_DAMAGED' ? 'is damaged' : 'cannot be imported';
    throw importError(file, `${fault}: ${message}`, cause);
  }
}

export function chunksOf(file: string, signal?: AbortSignal): AsyncIterable<Buffer> {
  return createReadStream(file, { highWaterMark: FILE_LIMITS.chunkBytesMax, signal });
}

export async function copyWithJournals(
  file: string,
  copy: string,
  signal?: AbortSignal,
): Promise<void> {
  if (!statSync(file).isFile())
    throw new Error('it is not a regular file, or the data directory of a standalone database');
  if (!(await startOf(file, MAGIC.length)).equals(MAGIC)) {
    throw new Error('it is not an SQLite database or a dump, or it is compressed or encrypted');
  }
  const before = versionsOf(file);
  for (const suffix of SUFFIXES.filter((_, at) => before[at] !== undefined)) {
    await writeNewFile(copy + suffix, chunksOf(file + suffix, signal));
  }
  if (String(versionsOf(file)) === String(before)) return;
  throw new Error('it changed while it was read. Stop the program that writes to it');
}

async function startOf(file: string, bytes: number): Promise<Buffer> {
  return Buffer.concat(await createReadStream(file, { end: bytes - 1 }).toArray());
}

/** Undefined unless the file has SQL. The output of the shell's `.recover` begins with a dot. */
async function sqlSourceOf(file: string): Promise<SqlSource | undefined> {
  if (!statSync(file).isFile()) return undefined;
  const start = previewOf(await startOf(file, FILE_LIMITS.chunkBytesMax));
  const [{ key } = { key: '' }] = tokensOf(start);
  if (!/^(?:pragma|begin|savepoint|create|drop|insert|\.)$/.test(key)) return undefined;
  return { file, isDump: key === '.' || beginsAsDump(start) };
}

/** Changes with every write to a file or its journals. Undefined for anything but a readable file. */
export function versionOfDatabase(file: string): string | undefined {
  try {
    return statSync(file).isFile() ? String(versionsOf(realpathSync(file))) : undefined;
  } catch {
    return undefined;
  }
}

const versionsOf = (file: string) => SUFFIXES.map((suffix) => versionOf(file + suffix));

/** Undefined for a missing or empty file. */
function versionOf(file: string): string | undefined {
  const stats = statSync(file, { bigint: true, throwIfNoEntry: false });
  return stats?.size ? `${stats.ino} ${stats.size} ${stats.mtimeNs}` : undefined;
}
