/* Writes a backup to the target of the user's path, and never replaces a symbolic link. */
import { constants, existsSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { followLinks, isStandardOutput, isStream } from '@bellwether/storage';
import { OWNER_AND_GROUP, PRIVATE_DIRECTORY } from '@bellwether/storage';
import { ClusterError } from '../../shared/errors.ts';
import { BLOCKING_CALLS, chunksOf, type Facts, factsOf, type FileCalls } from './file-calls.ts';
import { flushDirectory, giveOwner, isSequential, mayWrite, OWN_CALLS } from './file-calls.ts';
import { succeeds, targetOf } from './file-calls.ts';
import { fill, writeNewFile } from './new-file.ts';
import { keepOtherHistory, type ReadTag } from './other-history.ts';
import { isWritable, temporaryDirectoryOr } from './temporary-directory.ts';

type Chunks = AsyncIterable<Uint8Array>;

/**
 * The temporary path of an incomplete backup; undefined for a stream. The leading dot keeps
 * ZooKeeper from mistaking `snapshot.1f.tmp` for a snapshot.
 */
export function unfinishedPath(path: string, dataDir?: string): string | undefined {
  if (isStandardOutput(path) || isStream(path)) return undefined;
  const file = followLinks(path);
  return unfinishedOf(file, !existsSync(file) || isWritable(dirname(file)), dataDir);
}

function unfinishedOf(file: string, isBeside: boolean, dataDir: string | undefined): string {
  const directory = isBeside ? dirname(file) : temporaryDirectoryOr(dataDir);
  return join(directory, `.${basename(file)}.${process.pid}.tmp`);
}

/** True for standard output, a pipe or a device. */
export async function isStreamOn(files: FileCalls, path: string): Promise<boolean> {
  if (files === OWN_CALLS && isStandardOutput(path)) return true;
  return isSequential(await factsOf(files, path));
}

export interface Written {
  /** The path of a copy of the replaced file, if that was a backup of another history. */
  readonly kept?: string;
}

interface OutputOptions {
  readonly readTag: ReadTag;
  /** Checks the complete file before it gets its final name. */
  readonly verify?: ((path: string) => Promise<void>) | undefined;
  readonly files?: FileCalls;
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
  { readTag, verify, dataDir, files = OWN_CALLS }: OutputOptions,
): Promise<Written> {
  if (await isStreamOn(files, path)) return await writeStream(path, chunks).then(() => ({}));
  const file = await targetOf(files, path);
  const isBeside = !(await factsOf(files, file)) || (await mayWrite(files, dirname(file)));
  const unfinished = unfinishedOf(file, isBeside, dataDir);
  const discard = () => files.call('rm', unfinished, { force: true }).catch(() => undefined);
  let written: Written;
  try {
    await files.call('mkdir', dirname(file), { ...PRIVATE_DIRECTORY, recursive: true });
    // A killed run may have left this file: in a container every run has the same pid.
    await discard();
    await writeNewFile(unfinished, chunks, files);
    await verify?.(unfinished);
    const kept = await keepOtherHistory(files, file, unfinished, readTag);
    written = kept === undefined ? {} : { kept };
    if (await moveIntoPlace(files, unfinished, file)) return written;
    await files.call('access', file, constants.W_OK);
  } catch (error) {
    await discard();
    throw error;
  }
  const old = (await factsOf(files, file))!;
  // No signal handler of a command may remove the only complete copy meanwhile.
  await copyInto(files === OWN_CALLS ? BLOCKING_CALLS : files, unfinished, file, old);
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
 * Returns false if the file must be written in place, such as an empty one prepared by the user.
 */
async function moveIntoPlace(files: FileCalls, from: string, file: string): Promise<boolean> {
  const old = await factsOf(files, file);
  if (old === undefined) await files.call('rename', from, file);
  else if (old.size === 0 || dirname(from) !== dirname(file)) return false;
  else if (!(await giveOwner(files, old, from))) return false;
  else if (!(await succeeds(files.call('chmod', from, old.mode & OWNER_AND_GROUP)))) return false;
  // It fails for a mount point.
  else if (!(await succeeds(files.call('rename', from, file)))) return false;
  await flushDirectory(files, dirname(file));
  return true;
}

async function copyInto(files: FileCalls, from: string, file: string, { uid, mode }: Facts) {
  const [target] = await files.call('open', file, constants.O_WRONLY);
  try {
    if ([0, uid].includes(process.getuid?.() ?? -1))
      await files.call('chmod', file, mode & OWNER_AND_GROUP);
    await files.call('ftruncate', target, await fill(files, target, chunksOf(files, from)));
    await files.call('fsync', target);
  } catch (error) {
    throw new ClusterError(
      'BACKUP_FAILED',
      `${file} is incomplete (${(error as Error).message}): the backup is in ${from}`,
    );
  } finally {
    await files.call('close', target).catch(() => undefined);
  }
}
