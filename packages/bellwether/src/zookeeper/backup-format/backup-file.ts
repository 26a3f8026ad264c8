import { statSync } from 'node:fs';
import { resolve, sep } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { isClusterError, isPacked, writeOutput, type Written } from '@bellwether/cluster/internal';
import { isStandardOutput, isStream, STANDARD_STREAM } from '@bellwether/storage';
import { DataError } from '../../common/data-error.ts';
import { describeFileError } from '../../common/file-errors.ts';
import type { Progress } from '../../common/progress.ts';
import type { BackupContent } from './backup-content.ts';
import { BackupReader, type BackupSummary } from './backup-reader.ts';
import { kindOfFile } from './file-content.ts';
import { readTreeTag } from './tree-tag.ts';

export interface SavedBackup extends BackupSummary, Written {
  readonly file: string;
  /** The size of the file, after any compression. */
  readonly bytes: number;
}

/**
 * Resolves the output path. For a directory, or a path that ends with a slash, it adds the file
 * name that ZooKeeper looks for.
 *
 * @throws DataError when the path exists and is not a backup
 */
export function backupPath(wanted: string, zxid: number): string {
  const stream = streamPath(wanted);
  if (stream !== undefined) return stream;
  const there = statSync(wanted, { throwIfNoEntry: false });
  if (there?.isDirectory() ?? (wanted.endsWith('/') || wanted.endsWith(sep))) {
    return resolve(wanted, `snapshot.${zxid.toString(16)}`);
  }
  const replaced = ['empty', isPacked(wanted) ? 'gzip' : 'snapshot'];
  if (there !== undefined && !(there.isFile() && replaced.includes(kindOfFile(wanted)))) {
    const isOfCluster = there.isFile() && kindOfFile(wanted) === 'cluster';
    const what = isOfCluster ? 'a whole-cluster backup: add --all, or' : 'not a backup:';
    throw new DataError(`${wanted} exists and is ${what} name another file`);
  }
  return resolve(wanted);
}

/** Undefined unless it is standard output, a pipe or a device. @throws DataError for a terminal */
export function streamPath(wanted: string): string | undefined {
  if (isStandardOutput(wanted) && process.stdout.isTTY) {
    throw new DataError('standard output is a terminal: redirect it, or name a file');
  }
  if (wanted === STANDARD_STREAM) return wanted;
  return isStandardOutput(wanted) || isStream(wanted) ? resolve(wanted) : undefined;
}

/**
 * Writes a backup and verifies it meanwhile. Afterwards the file is complete and durable, or
 * unchanged.
 *
 * @throws DataError; ZookeeperFileError
 */
export async function saveBackup(
  content: Omit<BackupContent, 'zxid'>,
  file: string,
  progress?: Progress,
): Promise<SavedBackup> {
  const reader = new BackupReader('the backup');
  const name = file === STANDARD_STREAM ? 'standard output' : file;
  let summary: BackupSummary | undefined;
  let bytes = 0;
  async function* checked(): AsyncGenerator<Uint8Array> {
    for await (const chunk of content.chunks) {
      reader.feed(chunk);
      progress?.add(chunk.length);
      yield chunk;
    }
    summary = reader.end();
  }
  async function* counted(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      bytes += chunk.length;
      yield chunk;
    }
  }
  const write = (chunks: AsyncIterable<Uint8Array>): Promise<Written> =>
    writeOutput(file, counted(chunks), { readTag: readTreeTag });
  progress?.begin(`writing ${name}`, content.bytes);
  try {
    const written = await (isPacked(file)
      ? pipeline(checked(), createGzip(), write)
      : write(checked()));
    return { ...summary!, file, bytes, ...written };
  } catch (error) {
    if (isClusterError(error)) throw new DataError(error.message);
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    throw new DataError(`${name} cannot be written: ${describeFileError(error)}`);
  }
}
