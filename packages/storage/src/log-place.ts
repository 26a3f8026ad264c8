/**
 * # A log with a directory of its own
 *
 * Segments may lie in another directory than the rest, on a disk of their own. The data directory
 * then has a file `log-elsewhere` with the path of that directory. It decides where the log is:
 * without it a node that has no snapshot yet would start empty, its votes forgotten, when the log's
 * disk is not mounted or its setting was taken out. ROLLBACK_GUARD does the same for releases that
 * do not know this file.
 *
 * A log in the data directory is moved when the other one is named for the first time:
 *
 * | on disk after a crash | at the next start |
 * |---|---|
 * | `log-move.tmp` there, some of the segments behind it, all of them here | what is there is removed, and copied again |
 * | `log-elsewhere` here, all of the segments there, some still here | those here are removed |
 */
import { logMissingError, logElsewhereError, twoLogsError } from './errors.ts';
import type { FileSystem } from './file-system.ts';
import { sequenceOfName } from './format.ts';
import { ROLLBACK_GUARD, tryRename } from './legacy-names.ts';

const ELSEWHERE = 'log-elsewhere';
const LEGACY_ELSEWHERE = 'log-elsewhere.snap';
export const ELSEWHERE_NAMES = [LEGACY_ELSEWHERE, ELSEWHERE];
const ELSEWHERE_TEMPORARY = 'log-elsewhere.tmp';
/** Beside a copy that is not whole; removed with all that is temporary. */
const MOVING = 'log-move.tmp';

export interface LogPlace {
  readonly fileSystem: FileSystem;
  /** Where the snapshots are. */
  readonly directory: string;
  /** Where the segments are; may be the same. */
  readonly logDirectory: string;
}

type DataDirectory = Pick<LogPlace, 'fileSystem' | 'directory'>;

/** Sees to it that the log is where it is to be. Both directories are there, and locked. */
export function settleLog(place: LogPlace): void {
  const { fileSystem, directory, logDirectory } = place;
  const former = readElsewhere(place);
  const isLeft = former !== undefined && former !== logDirectory;
  if (isLeft && (directory === logDirectory || segmentsIn(fileSystem, former).length > 0)) {
    throw logElsewhereError(place, former);
  }
  if (directory === logDirectory) return;
  const here = segmentsIn(fileSystem, directory);
  const there = segmentsIn(fileSystem, logDirectory);
  if (former !== undefined) {
    if (there.length === 0) throw logMissingError(logDirectory, former);
  } else if (here.length > 0) {
    const isCutShort = fileSystem.list(logDirectory).includes(MOVING);
    if (there.length > 0 && !isCutShort) throw twoLogsError(directory, logDirectory);
    copy(place, here, there);
    noteLogDirectory(place);
  }
  for (const name of here) fileSystem.remove(`${directory}/${name}`);
}

/** To be called as soon as there is a segment, and before anything is written to it. */
export function noteLogDirectory(place: LogPlace): void {
  const { fileSystem, directory, logDirectory } = place;
  if (directory === logDirectory) return;
  fileSystem.makeDirectory(`${directory}/${ROLLBACK_GUARD}`);
  const name = tryRename(fileSystem, directory, markerIn(place) ?? ELSEWHERE, ELSEWHERE);
  if (readElsewhere(place) === logDirectory) return;
  const temporary = `${directory}/${ELSEWHERE_TEMPORARY}`;
  writeDurably(fileSystem, temporary, Buffer.from(logDirectory, 'utf8'));
  fileSystem.rename(temporary, `${directory}/${name}`);
  fileSystem.syncDirectory(directory);
}

/** Where the log of a data directory is, by what is in that. */
export function logDirectoryOf(place: DataDirectory): string {
  return readElsewhere(place) ?? place.directory;
}

function readElsewhere(place: DataDirectory): string | undefined {
  const name = markerIn(place);
  if (name === undefined) return undefined;
  return Buffer.from(contentOf(place.fileSystem, `${place.directory}/${name}`)).toString('utf8');
}

/** Where both exist, the legacy one was written last, after a rollback. */
function markerIn({ fileSystem, directory }: DataDirectory): string | undefined {
  const names = fileSystem.list(directory);
  return ELSEWHERE_NAMES.find((name) => names.includes(name));
}

const segmentsIn = (fileSystem: FileSystem, directory: string): readonly string[] =>
  fileSystem.list(directory).filter((name) => sequenceOfName(name) !== undefined);

function copy(
  { fileSystem, directory, logDirectory }: LogPlace,
  names: readonly string[],
  stale: readonly string[],
): void {
  writeDurably(fileSystem, `${logDirectory}/${MOVING}`, new Uint8Array(0));
  fileSystem.syncDirectory(logDirectory);
  for (const name of stale) fileSystem.remove(`${logDirectory}/${name}`);
  for (const name of names) {
    const content = contentOf(fileSystem, `${directory}/${name}`);
    writeDurably(fileSystem, `${logDirectory}/${name}`, content);
  }
  fileSystem.syncDirectory(logDirectory);
}

function contentOf(fileSystem: FileSystem, path: string): Uint8Array {
  const file = fileSystem.open(path, 'read');
  try {
    const bytes = new Uint8Array(file.size());
    return bytes.subarray(0, file.read(bytes, 0));
  } finally {
    file.close();
  }
}

/** Zeros at the end take no room. */
function writeDurably(fileSystem: FileSystem, path: string, bytes: Uint8Array): void {
  const file = fileSystem.open(path, 'create');
  try {
    const used = bytes.findLastIndex((byte) => byte !== 0) + 1;
    if (used > 0) file.write(bytes.subarray(0, used), 0);
    file.truncate(bytes.length);
    file.sync();
  } finally {
    file.close();
  }
}
