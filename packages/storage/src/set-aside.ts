/**
 * # Damaged files
 *
 * They are kept in `damaged/<UTC time>/`, which has the layout of a data directory. Segments in a
 * separate log directory stay on that disk, under the same name.
 *
 * A partly moved log could look like a complete one that has lost its end. So the file
 * `damaged-move` names the target while a log is being moved, and a start that finds it completes
 * the move first.
 */
import { basename, dirname } from 'node:path';
import type { FileSystem } from './file-system.ts';
import { isSnapshotName, sequenceOfName } from './format.ts';
import { IDENTITY_FILE } from './identity-file.ts';
import { NEW_LOG } from './initial-snapshot.ts';
import { ELSEWHERE_NAMES } from './log-place.ts';
import { makeDurableDirectory } from './make-directory.ts';
import { readSmallFile, replaceSmallFile } from './small-file.ts';

export const DAMAGED_FOLDER = 'damaged';

const MOVE_FILE = 'damaged-move';
const GROUP_FOLDER = /^\d+$/;
const STAMP = /^\d{8}T\d{6}Z$/;

/** The directories of a node, and the part of them that is moved. */
export interface AsidePlace {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly logDirectory?: string | undefined;
  /** '' for the default group, `/groups` for the journal with all groups, `/groups/7` for one. */
  readonly folder: string;
}

/** The location of the journal, given its directories, or of the folder `below` it. */
export function placeOfGroups(journal: Omit<AsidePlace, 'folder'>, below = ''): AsidePlace {
  const { fileSystem, directory, logDirectory = directory } = journal;
  const folder = `/${basename(directory)}${below}`;
  return { fileSystem, directory: dirname(directory), logDirectory: dirname(logDirectory), folder };
}

/** `20261226T193000Z` */
const stampOf = (nowMs: number): string => new Date(nowMs).toISOString().replace(/[-:]|\.\d+/g, '');

/** Creates and returns `<directory>/damaged/<UTC time>`, using a later time if that is taken. */
export function asideDirectory(fileSystem: FileSystem, directory: string, nowMs: number): string {
  const path = `${directory}/${DAMAGED_FOLDER}/${freeStamp(fileSystem, directory, '', nowMs)}`;
  makeDurableDirectory(fileSystem, path);
  return path;
}

function freeStamp(
  fileSystem: FileSystem,
  directory: string,
  folder: string,
  nowMs: number,
): string {
  for (let atMs = nowMs; ; atMs += 1000) {
    const stamp = stampOf(atMs);
    const names = fileSystem.list(`${directory}/${DAMAGED_FOLDER}/${stamp}${folder}`);
    if (names.length === 0) return stamp;
  }
}

/**
 * Moves the segments and snapshots aside, so that the log is empty when it is next opened.
 *
 * @returns their new directory
 * @throws system errors; the next call, or `completeMove`, resumes the move
 */
export function setAside(place: AsidePlace, nowMs: number): string {
  const { fileSystem, directory, folder } = place;
  const earlier = completeMove(place);
  if (earlier !== undefined) return earlier;
  const stamp = freeStamp(fileSystem, directory, folder, nowMs);
  makeDurableDirectory(fileSystem, directory + folder);
  replaceSmallFile(fileSystem, directory + folder, MOVE_FILE, stamp);
  return move(place, stamp);
}

/** Completes an interrupted move, if there is one, and returns its target. */
export function completeMove(place: AsidePlace): string | undefined {
  const text = readSmallFile(place.fileSystem, place.directory + place.folder, MOVE_FILE);
  return text === undefined ? undefined : move(place, STAMP.test(text) ? text : stampOf(0));
}

export function isBeingMoved({ fileSystem, directory, folder }: AsidePlace): boolean {
  try {
    return fileSystem.list(directory + folder).includes(MOVE_FILE);
  } catch (error) {
    // Opening the log reports this better.
    if ((error as NodeJS.ErrnoException).code === 'ENOTDIR') return false;
    throw error;
  }
}

function foldersOf({ fileSystem, directory, folder }: AsidePlace): string[] {
  if (folder === '') return [folder];
  const groups = fileSystem.list(directory + folder).filter((name) => GROUP_FOLDER.test(name));
  return [folder, ...groups.map((name) => `${folder}/${name}`)];
}

/** The paths of the files that `setAside` would take away. */
export function filesOfLog(place: AsidePlace): string[] {
  const { fileSystem, directory, logDirectory = directory } = place;
  const filesIn = (path: string): string[] =>
    fileSystem
      .list(path)
      .filter((name) => isData(name) || ELSEWHERE_NAMES.includes(name))
      .map((name) => `${path}/${name}`);
  const roots = [...new Set([directory, logDirectory])];
  return roots.flatMap((root) => foldersOf(place).flatMap((part) => filesIn(root + part)));
}

function move(place: AsidePlace, stamp: string): string {
  const { fileSystem, directory, logDirectory = directory, folder } = place;
  const asideOf = (root: string): string => `${root}/${DAMAGED_FOLDER}/${stamp}`;
  const folders = foldersOf(place);
  for (const root of new Set([directory, logDirectory])) {
    for (const part of folders) moveFiles(fileSystem, root + part, asideOf(root) + part);
  }
  const identity = readSmallFile(fileSystem, directory, IDENTITY_FILE);
  makeDurableDirectory(fileSystem, asideOf(directory) + folder);
  if (identity) replaceSmallFile(fileSystem, asideOf(directory), IDENTITY_FILE, identity);
  for (const name of fileSystem.list(directory + folder)) {
    if (!ELSEWHERE_NAMES.includes(name)) continue;
    const target = asideOf(logDirectory) + folder;
    replaceSmallFile(fileSystem, asideOf(directory) + folder, name, target);
    fileSystem.remove(`${directory}${folder}/${name}`);
  }
  fileSystem.syncDirectory(directory + folder);
  fileSystem.remove(`${directory}${folder}/${MOVE_FILE}`);
  fileSystem.syncDirectory(directory + folder);
  return asideOf(directory) + folder;
}

const isData = (name: string): boolean =>
  sequenceOfName(name) !== undefined || isSnapshotName(name) || name === NEW_LOG;

function moveFiles(fileSystem: FileSystem, from: string, to: string): void {
  const names = fileSystem.list(from).filter(isData);
  if (names.length === 0) return;
  makeDurableDirectory(fileSystem, to);
  for (const name of names) fileSystem.rename(`${from}/${name}`, `${to}/${name}`);
  fileSystem.syncDirectory(to);
  fileSystem.syncDirectory(from);
}
