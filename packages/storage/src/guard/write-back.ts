/**
 * # Writing lost files back
 *
 * Each file is copied from its open descriptor, and gets its name once it is durable. The order
 * makes a start after a crash find each log complete, empty or damaged, and never shorter:
 *
 * | step | a start after part of it |
 * |---|---|
 * | `identity` and other companions | finds an empty log, and knows its cluster |
 * | snapshots | finds a snapshot without a log |
 * | segments, newest first; the groups' before the default log's | misses the earlier segments |
 * | `log-elsewhere` | finds the complete log in the configured directory |
 */
import { basename, dirname } from 'node:path';
import { foreignFileError, isFileDamage, readError, type StorageError } from '../errors.ts';
import type { File, FileSystem } from '../file-system.ts';
import { isSnapshotName, sequenceOfName } from '../format.ts';
import { UNFLUSHED_BYTES } from '../limits.ts';
import { makeDurableDirectory } from '../make-directory.ts';
import { firstNonZero } from '../segment-scan.ts';
import type { HeldFile } from './held-file.ts';
import type { Holdings } from './holdings.ts';
import type { WriteGate } from './write-gate.ts';

const TEMPORARY = 'log-lost.tmp';

/** Yields a file to have it flushed. */
type Steps = Generator<File, void, void>;

export interface WriteBackParts {
  readonly fileSystem: FileSystem;
  readonly holdings: Holdings;
  readonly gate: WriteGate;
  /** Receives the error of a file that is given up, because its content is lost too. */
  readonly onUnreadable: (error: StorageError) => void;
}

/** One attempt, while no write is in flight. `onDone` may be called at once. */
export function writeBack(parts: WriteBackParts, onDone: (obstacle?: Error) => void): void {
  const steps = allSteps(parts);
  const proceed = (flushError?: Error): void => {
    let step: IteratorResult<File>;
    try {
      step = flushError === undefined ? steps.next() : steps.throw(flushError);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === undefined) throw error;
      return onDone(error as Error);
    }
    if (step.done === true) onDone();
    else step.value.syncLater(proceed);
  };
  proceed();
}

function* allSteps(parts: WriteBackParts): Steps {
  const { fileSystem, holdings } = parts;
  // The deletion may still be going on.
  do {
    const files = inSafeOrder(holdings.lostFiles(), holdings);
    const folders = files.map(({ path }) => dirname(path));
    const directories = new Set([...holdings.lockedDirectories, ...folders]);
    // Also before locking, because the lock of a process in another container looks stale.
    for (const directory of directories) refuseForeignFiles(parts, directory);
    for (const directory of holdings.lostLocks()) {
      makeDurableDirectory(fileSystem, directory);
      holdings.lock(directory);
    }
    for (const file of files) if (holdings.at(file.path) === file) yield* restore(parts, file);
  } while (holdings.lostLocks().length + holdings.lostFiles().length > 0);
}

function inSafeOrder(files: HeldFile[], holdings: Holdings): HeldFile[] {
  const stepOf = ({ path }: HeldFile): number => {
    if (holdings.isCompanion(path)) return 0;
    if (isSnapshotName(basename(path))) return 1;
    return sequenceOfName(basename(path)) === undefined ? 3 : 2;
  };
  // The groups' paths are longer, and the numbers in names have a fixed width.
  return files.sort(
    (a, b) => stepOf(a) - stepOf(b) || b.path.length - a.path.length || (a.path < b.path ? 1 : -1),
  );
}

function refuseForeignFiles({ fileSystem, holdings }: WriteBackParts, directory: string): void {
  for (const name of fileSystem.list(directory)) {
    const path = `${directory}/${name}`;
    const id = holdings.isNeeded(path) ? fileSystem.identify(path) : undefined;
    const held = holdings.at(path);
    if (held === undefined && holdings.isCompanion(path)) continue;
    if (id !== undefined && id !== held?.id) throw foreignFileError(path);
  }
}

function* restore(parts: WriteBackParts, held: HeldFile): Steps {
  const { fileSystem, holdings, gate } = parts;
  const directory = dirname(held.path);
  const temporary = `${directory}/${TEMPORARY}`;
  makeDurableDirectory(fileSystem, directory);
  const target = fileSystem.open(temporary, 'create');
  const source = held.share(gate);
  try {
    yield* copy(source, target, held.path);
    refuseForeignFiles(parts, directory);
    if (holdings.at(held.path) === held) putInPlace(fileSystem, temporary, held);
  } catch (error) {
    if (!isFileDamage(error)) throw error;
    holdings.release(held.path);
    parts.onUnreadable(error);
  } finally {
    source.close();
    try {
      // While it is open, so that closing it frees its space at once.
      if (fileSystem.identify(temporary) !== undefined) fileSystem.remove(temporary);
    } finally {
      target.close();
    }
  }
}

/** Zeros, such as the preallocated part of a segment, are left as holes. */
function* copy(source: File, target: File, path: string): Steps {
  const size = reading(path, 0, () => source.size());
  const buffer = new Uint8Array(Math.min(size, UNFLUSHED_BYTES));
  target.truncate(size);
  for (let at = 0; at === 0 || at < size; at += UNFLUSHED_BYTES) {
    const count = reading(path, at, () => source.read(buffer, at));
    const piece = buffer.subarray(0, count);
    if (firstNonZero(piece, 0) !== undefined) target.write(piece, at);
    yield target;
  }
}

function reading(path: string, offset: number, read: () => number): number {
  try {
    return read();
  } catch (error) {
    throw readError(path, offset, error);
  }
}

/** A name that may not be durable is taken back, so that the next attempt repeats the file. */
function putInPlace(fileSystem: FileSystem, temporary: string, held: HeldFile): void {
  const id = fileSystem.identify(temporary);
  if (id === undefined) return;
  try {
    fileSystem.rename(temporary, held.path);
    fileSystem.syncDirectory(dirname(held.path));
    held.continueIn(id, fileSystem.open(held.path, 'readWrite'));
  } catch (error) {
    if (fileSystem.identify(held.path) === id) fileSystem.rename(held.path, temporary);
    throw error;
  }
}
