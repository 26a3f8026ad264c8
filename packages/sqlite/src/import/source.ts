/*
 * Makes a verified, self-contained copy of the file to import. SQLite never opens the original. That
 * is often a backup, on a mount that may hang.
 */
import type { BigIntStats } from 'node:fs';
import { ClusterError, isClusterError } from '@bellwether/cluster';
import {
  chunksOf,
  type Facts,
  type FileCalls,
  headOf,
  isRegular,
  OWN_CALLS,
  succeeds,
  targetOf,
  withMount,
  writeNewFile,
} from '@bellwether/cluster/internal';
import { FileSet, MAGIC } from '../files/file-set.ts';
import { JOURNAL_SUFFIXES } from '../files/journals.ts';
import { FILE_LIMITS } from '../limits.ts';
import { chunksUntil } from '../replica.ts';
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

/** @throws ClusterError BAD_OPTIONS if its mount does not respond */
export function isPresent(path: string, signal?: AbortSignal): Promise<boolean> {
  return withMount(path, signal, (files) => succeeds(files.call('stat', path))).catch(
    (cause: unknown) => {
      throw failureOf(path, cause, signal);
    },
  );
}

/**
 * @returns its version before the copy, as `versionOfDatabase` does
 * @throws ClusterError BAD_OPTIONS; DATA_DIR_FAILED if the disk is full
 */
export async function copySource(
  file: string,
  copy: string,
  transactions: Transactions,
  reporting: Reporting,
): Promise<string | undefined> {
  const { signal } = reporting;
  try {
    return await withMount(file, signal, async (files) => {
      const version = await versionOfDatabase(files, file);
      const isFile = await isFileOn(files, file);
      const dump = isFile ? await sqlSourceOf(files, file) : undefined;
      if (dump !== undefined) await FileSet.create(copy);
      else if (!isFile && standaloneReplicasIn(file).length > 0)
        await copyStopped(file, copy, transactions);
      else await copyWithJournals(await targetOf(files, file), copy, signal, files);
      await prepareCopy(copy, dump, reporting);
      return version;
    });
  } catch (cause) {
    throw failureOf(file, cause, signal);
  }
}

function failureOf(file: string, cause: unknown, signal: AbortSignal | undefined): ClusterError {
  const { code, message } = cause as NodeJS.ErrnoException;
  if (signal?.aborted) return new ClusterError('ABORTED', 'the import: aborted', { cause });
  if (code === 'ENOSPC' || code === 'EDQUOT') {
    const text = `cannot import ${file}: the data directory needs free space of 3 times its size`;
    return new ClusterError('DATA_DIR_FAILED', text, { cause });
  }
  const fault = code === 'STATE_DAMAGED' ? 'is damaged' : 'cannot be imported';
  return importError(file, `${fault}: ${message}`, cause);
}

export async function copyWithJournals(
  file: string,
  copy: string,
  signal?: AbortSignal,
  files = OWN_CALLS,
): Promise<void> {
  if (!(await isFileOn(files, file)))
    throw new Error('it is not a regular file, or the data directory of a standalone database');
  if (!(await headOf(files, file, MAGIC.length)).equals(MAGIC)) {
    throw new Error('it is not an SQLite database or a dump, or it is compressed or encrypted');
  }
  const before = await versionsOf(files, file);
  for (const suffix of SUFFIXES.filter((_, at) => before[at] !== undefined)) {
    await writeNewFile(copy + suffix, chunksUntil(signal, chunksOf(files, file + suffix)));
  }
  if (String(await versionsOf(files, file)) === String(before)) return;
  throw new Error('it changed while it was read. Stop the program that writes to it');
}

const isFileOn = async (files: FileCalls, file: string): Promise<boolean> =>
  isRegular((await files.call('stat', file))[0] as Facts);

/** Undefined unless the file has SQL. The output of the shell's `.recover` begins with a dot. */
async function sqlSourceOf(files: FileCalls, file: string): Promise<SqlSource | undefined> {
  const start = previewOf(await headOf(files, file, FILE_LIMITS.chunkBytesMax));
  const [{ key } = { key: '' }] = tokensOf(start);
  if (!/^(?:pragma|begin|savepoint|create|drop|insert|\.)$/.test(key)) return undefined;
  return { files, file, isDump: key === '.' || beginsAsDump(start) };
}

/**
 * Changes with every write to a file or its journals. Undefined for anything but a readable file.
 *
 * @throws ClusterError BACKUP_FAILED
 */
export async function versionOfDatabase(
  files: FileCalls,
  file: string,
): Promise<string | undefined> {
  try {
    if (!(await isFileOn(files, file))) return undefined;
    return String(await versionsOf(files, await targetOf(files, file)));
  } catch (error) {
    if (isClusterError(error)) throw error;
    return undefined;
  }
}

const versionsOf = (files: FileCalls, file: string) =>
  Promise.all(SUFFIXES.map((suffix) => versionOf(files, file + suffix)));

/** Undefined for a missing or empty file. */
async function versionOf(files: FileCalls, file: string): Promise<string | undefined> {
  try {
    const [stats] = (await files.call('stat', file, { bigint: true })) as [BigIntStats];
    return stats.size ? `${stats.ino} ${stats.size} ${stats.mtimeNs}` : undefined;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    return undefined;
  }
}
