/**
 * # A separate log directory
 *
 * Segments may be kept in a separate directory, for example on their own disk. The data directory
 * then has a file `log-elsewhere` with that directory's path. The file is authoritative. Without
 * it, a node that has no snapshot yet would start empty and forget its votes if the log's disk were
 * not mounted or the setting were removed. ROLLBACK_GUARD does the same for releases that do not
 * know this file.
 *
 * A log in the data directory ("here") is moved when a log directory ("there") is first configured:
 *
 * | on disk after a crash | at the next start |
 * |---|---|
 * | `log-move.tmp` and some segments there, all segments here | what is there is removed, and copied again |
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
/** Marks an incomplete copy. Removed with the other temporary files. */
const MOVING = 'log-move.tmp';

export interface LogPlace {
  readonly fileSystem: FileSystem;
  /** The directory of the snapshots. */
  readonly directory: string;
  /** The directory of the segments, which may be the same. */
  readonly logDirectory: string;
}

type DataDirectory = Pick<LogPlace, 'fileSystem' | 'directory'>;

/**
 * Moves the log to its configured directory if needed. Both directories must exist and be locked.
 */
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

/** Call this as soon as a segment exists, and before anything is written to it. */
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

/** The log directory that a data directory's files point to. */
export function logDirectoryOf(place: DataDirectory): string {
  return readElsewhere(place) ?? place.directory;
}

function readElsewhere(place: DataDirectory): string | undefined {
  const name = markerIn(place);
  if (name === undefined) return undefined;
  return Buffer.from(contentOf(place.fileSystem, `${place.directory}/${name}`)).toString('utf8');
}

/** If both exist, the legacy one was written last, after a rollback. */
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

/** Trailing zeros are written as a hole, and take no space. */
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
