/* Writes a backup to the target of the user's path, and never replaces a symbolic link. */
import { accessSync, chmodSync, closeSync, constants, existsSync, fsyncSync } from 'node:fs';
import { ftruncateSync, openSync, readSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { mkdir, open, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { followLinks, isStandardOutput, isStream, renameOver } from '@bellwether/storage';
import { OWNER_AND_GROUP, PRIVATE_DIRECTORY, PRIVATE_FILE } from '@bellwether/storage';
import { RealFileSystem } from '@bellwether/storage';
import { ClusterError } from '../../shared/errors.ts';
import { keepOtherHistory, type ReadTag } from './other-history.ts';
import { isWritable, temporaryDirectoryOr } from './temporary-directory.ts';

type Chunks = AsyncIterable<Uint8Array>;

const COPY_BYTES = 2 ** 20;
const BLOCK_BYTES = 2 * 2 ** 20;
export const UNFLUSHED_BYTES_MAX = 4 * BLOCK_BYTES;

/**
 * The temporary path of an incomplete backup; undefined for a stream. The leading dot keeps
 * ZooKeeper from mistaking `snapshot.1f.tmp` for a snapshot.
 */
export function unfinishedPath(path: string, dataDir?: string): string | undefined {
  if (isStandardOutput(path) || isStream(path)) return undefined;
  const file = followLinks(path);
  const isBeside = !existsSync(file) || isWritable(dirname(file));
  const directory = isBeside ? dirname(file) : temporaryDirectoryOr(dataDir);
  return join(directory, `.${basename(file)}.${process.pid}.tmp`);
}

export interface Written {
  /** The path of a copy of the replaced file, if that was a backup of another history. */
  readonly kept?: string;
}

interface OutputOptions {
  readonly readTag: ReadTag;
  /** Checks the complete file before it gets its final name. */
  readonly verify?: (path: string) => Promise<void>;
  /** May hold the incomplete file if the target's directory is read-only. */
  readonly dataDir?: string | undefined;
}

/**
 * Changes a file only after `chunks` has ended without an error, and flushes it.
 *
 * @throws ClusterError; system errors; errors of `chunks` or `verify`
 */
export async function writeOutput(
  path: string,
  chunks: Chunks,
  { readTag, verify, dataDir }: OutputOptions,
): Promise<Written> {
  const unfinished = unfinishedPath(path, dataDir);
  if (unfinished === undefined) return await writeStream(path, chunks).then(() => ({}));
  const file = followLinks(path);
  const discard = (): Promise<void> => rm(unfinished, { force: true }).catch(() => undefined);
  let written: Written;
  try {
    await mkdir(dirname(file), { ...PRIVATE_DIRECTORY, recursive: true });
    // A killed run may have left this file: in a container every run has the same pid.
    await discard();
    await writeNewFile(unfinished, chunks);
    await verify?.(unfinished);
    const kept = await keepOtherHistory(file, unfinished, readTag);
    written = kept === undefined ? {} : { kept };
    if (await moveIntoPlace(unfinished, file)) return written;
    accessSync(file, constants.W_OK);
  } catch (error) {
    await discard();
    throw error;
  }
  copyInto(unfinished, file);
  await discard();
  return written;
}

async function writeStream(path: string, chunks: Chunks): Promise<void> {
  if (!isStandardOutput(path)) {
    return await pipeline(chunks, (await open(path, 'w')).createWriteStream());
  }
  // The callback of each write reports the error.
  process.stdout.on('error', () => undefined);
  for await (const chunk of chunks) {
    await new Promise<void>((resolve, reject) => {
      process.stdout.write(chunk, (error) => (error ? reject(error) : resolve()));
    });
  }
}

/**
 * Writes a private file. It is flushed as it grows, because one flush at the end would occupy the
 * disk for long enough to delay those of the log.
 */
export async function writeNewFile(
  path: string,
  chunks: Chunks | Iterable<Uint8Array>,
): Promise<void> {
  const handle = await open(path, 'wx', PRIVATE_FILE.mode);
  try {
    let unflushedBytes = 0;
    for await (const block of blocksOf(chunks)) {
      for (let at = 0; at < block.length;) at += (await handle.write(block, at)).bytesWritten;
      unflushedBytes += block.length;
      if (unflushedBytes < UNFLUSHED_BYTES_MAX) continue;
      await handle.datasync();
      unflushedBytes = 0;
    }
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Each write costs a turn of a busy event loop, so they are large. The blocks share one buffer. */
export async function* blocksOf(chunks: Chunks | Iterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const block = Buffer.allocUnsafeSlow(BLOCK_BYTES);
  let filled = 0;
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      const part = chunk.subarray(at, at + block.length - filled);
      block.set(part, filled);
      at += part.length;
      filled = (filled + part.length) % block.length;
      if (filled === 0) yield block;
    }
  }
  yield block.subarray(0, filled);
}

/**
 * Returns false if the file must be written in place, such as an empty one prepared by the user.
 */
async function moveIntoPlace(from: string, file: string): Promise<boolean> {
  if (!existsSync(file)) renameSync(from, file);
  else if (statSync(file).size === 0 || dirname(from) !== dirname(file)) return false;
  else if (!(await replace(from, file))) return false;
  new RealFileSystem().syncDirectory(dirname(file));
  return true;
}

/** Freeing gigabytes takes seconds. Holding the old file open leaves that to a thread. */
async function replace(from: string, file: string): Promise<boolean> {
  // Windows cannot replace an open file.
  const old = process.platform === 'win32' ? undefined : await open(file).catch(() => undefined);
  try {
    return renameOver(from, file, OWNER_AND_GROUP);
  } finally {
    await old?.close();
  }
}

/** Synchronous, so that no signal handler removes the only complete copy meanwhile. */
function copyInto(from: string, file: string): void {
  const [source, target] = [openSync(from, 'r'), openSync(file, constants.O_WRONLY)];
  try {
    const { uid, mode } = statSync(file);
    if ([0, uid].includes(process.getuid?.() ?? -1)) chmodSync(file, mode & OWNER_AND_GROUP);
    const chunk = Buffer.alloc(COPY_BYTES);
    for (let bytes; (bytes = readSync(source, chunk)) > 0;) {
      writeFileSync(target, chunk.subarray(0, bytes));
    }
    ftruncateSync(target, statSync(from).size);
    fsyncSync(target);
  } catch (error) {
    throw new ClusterError(
      'BACKUP_FAILED',
      `${file} is incomplete (${(error as Error).message}): the backup is in ${from}`,
    );
  } finally {
    for (const fd of [source, target]) closeSync(fd);
  }
}
