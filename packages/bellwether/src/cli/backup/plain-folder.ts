/* Writes a state of the folder of `bellwether run --data` as plain files. */
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import {
  flushDirectory,
  type Image,
  unfinishedDirectory,
  unfinishedPath,
} from '@bellwether/cluster/internal';
import { followLinks, PRIVATE_DIRECTORY } from '@bellwether/storage';
import { DataError } from '../../common/data-error.ts';
import { EXIT_USAGE } from '../../common/exit-codes.ts';
import type { Progress } from '../../common/progress.ts';
import { UserError } from '../../common/user-error.ts';
import { loadFolder } from '../../tools/backup/folder.ts';
import { FOLDER_PAGE } from '../../tools/backup/stored-folder.ts';
import { checkIsFree } from '../../tools/migrate/initial-directory.ts';
import { removingOnSignal } from '../file-work.ts';
import { nameForTerminal } from '../keys/text.ts';
import { stateBytesIn } from './extract-database.ts';
import { counted } from './restore-text.ts';

export interface PlainFolder {
  readonly directory: string;
  /** Its subdirectories, one for each `--data` of the program. */
  readonly folders: readonly string[];
  readonly files: number;
  readonly bytes: number;
}

const PROGRESS_EVERY_MS = 500;

type Save = (snapshot: AsyncIterable<Uint8Array>) => Promise<void>;

/** @throws UserError; DataError unless `wanted` is a new or empty directory */
export function newFolder(wanted: string | undefined, usage: string): string {
  if (!wanted || unfinishedPath(wanted) === undefined) throw new UserError(usage, EXIT_USAGE);
  checkIsFree(resolve(wanted));
  return resolve(wanted);
}

/**
 * The directory gets no file until all are on disk.
 *
 * @param produce calls `save` once. It may put temporary files into `scratch`
 */
export async function writeFolder(
  directory: string,
  progress: Progress,
  produce: (save: Save, scratch: string) => Promise<void>,
): Promise<PlainFolder> {
  const { saveFolder } = await loadFolder();
  const unfinished = unfinishedDirectory(directory);
  const building = join(unfinished, 'files');
  const discard = (): void => rmSync(unfinished, { recursive: true, force: true });
  let saved: Omit<PlainFolder, 'directory'> | undefined;
  const save: Save = async (snapshot) => {
    // Flushing many files takes long, and reads no bytes.
    const ticker = setInterval(() => progress.add(0), PROGRESS_EVERY_MS);
    saved = await saveFolder(withProgress(snapshot, progress), building).finally(() =>
      clearInterval(ticker),
    );
  };
  // A killed run may have left it: in a container every run has the same pid.
  discard();
  mkdirSync(building, { ...PRIVATE_DIRECTORY, recursive: true });
  await removingOnSignal(unfinished, async () => {
    await produce(save, unfinished);
    if (saved!.folders.length === 0)
      throw new DataError('that state has no files, because the program had not started yet');
    await moveIntoPlace(building, followLinks(directory));
  }).finally(discard);
  return { directory, ...saved! };
}

async function* withProgress(chunks: AsyncIterable<Uint8Array>, progress: Progress) {
  let bytes = 0;
  progress.begin('writing the folder', 0);
  for await (const chunk of chunks) {
    bytes += chunk.length;
    progress.add(chunk.length);
    yield chunk;
  }
  progress.begin('flushing the files to disk', 0);
  progress.add(bytes);
}

/** An existing directory is kept, because it may be a mount point. */
async function moveIntoPlace(building: string, target: string): Promise<void> {
  checkIsFree(target);
  if (!existsSync(target)) renameSync(building, target);
  else
    for (const name of readdirSync(building)) renameSync(join(building, name), join(target, name));
  await Promise.all([target, dirname(target)].map(flushDirectory)).catch(() => undefined);
}

/** The folder's snapshot in a backup. @param source for messages. @throws DataError */
export async function folderBytesIn(
  image: Image | undefined,
  source: string,
): Promise<AsyncIterable<Uint8Array>> {
  const { FOLDER_GROUP } = await loadFolder();
  const { groups = [], missing = [] } = image?.manifest ?? {};
  if (groups.some(({ name, kind }) => name === FOLDER_GROUP && kind === 'folder'))
    return stateBytesIn(image!, FOLDER_GROUP);
  const reason = missing.find(({ name }) => name === FOLDER_GROUP)?.reason;
  if (reason !== undefined) throw new DataError(`${source} lacks the folder: ${reason}`);
  throw new DataError(`${source} has no folder: only "bellwether run --data" keeps one`);
}

export function folderRows({ directory, folders, files, bytes }: PlainFolder): string[][] {
  return [
    ...folders.map((name) => ['folder', nameForTerminal(join(directory, name))]),
    ['holds', `${counted(files, 'file')}, ${counted(bytes, 'byte')}`],
  ];
}

export function intoServiceText({ folders }: PlainFolder): string {
  const [these, theirs, them] =
    folders.length === 1 ? ['this folder', 'folder', 'it'] : ['these folders', 'folders', 'each'];
  return `To put ${these} into service, which replaces the files on all replicas:
  1. Stop one replica, and put ${these} in place of its --data ${theirs}.
  2. Create the empty file .bellwether-adopt in ${them}.
  3. Start the replica. It takes the program over.
See ${FOLDER_PAGE}.`;
}
