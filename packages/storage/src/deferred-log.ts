import {
  isFileDamage,
  isMissing,
  newLogError,
  StorageError,
  type StorageErrorCode,
} from './errors.ts';
import { SEGMENT_BYTES_MIN } from './limits.ts';
import { LogStore, type LogStoreOptions } from './log-store.ts';
import type { Log } from './log.ts';
import { MemoryFileSystem } from './memory-file-system.ts';
import { completeMove, filesOfLog, isBeingMoved, setAside, type AsidePlace } from './set-aside.ts';

const LOSSES: readonly StorageErrorCode[] = ['missingSegment', 'missingEntries'];

/** True if the error concerns data that was once durable, and that a peer may still have. */
export const isDamage = (error: unknown): error is StorageError =>
  (error instanceof StorageError && LOSSES.includes(error.code)) || isFileDamage(error);

/** Damage that was found when a log was opened. */
export interface DeferredRepair {
  readonly error: StorageError;
  /**
   * Moves the files aside, and backs the returned log with a new one on disk.
   *
   * @returns the directory of the moved files
   * @throws system errors; the call may be retried
   */
  repair(nowMs: number): string;
}

export interface OpenedLog<Kind extends Log> {
  /** With `damage`, an empty in-memory log that must not be written before the repair. */
  readonly log: Kind;
  readonly damage?: DeferredRepair | undefined;
}

/**
 * Like LogStore.open, but returns damage instead of throwing it. The directory stays locked and
 * unchanged until the caller knows that a repair is safe.
 *
 * @param mayRepair if false, damage is thrown
 */
export function openLogForRepair(
  options: LogStoreOptions,
  { mayRepair }: { readonly mayRepair: boolean },
): OpenedLog<LogStore> {
  const { fileSystem, directory } = options;
  const place: AsidePlace = { ...options, folder: '' };
  const open = (): LogStore => openOrLeaveEmpty(place, () => LogStore.open(options));
  if (isBeingMoved(place)) whileLocked(place, () => completeMove(place));
  try {
    return { log: open() };
  } catch (error) {
    if (!mayRepair || !isDamage(error)) throw error;
    let unlock: (() => void) | undefined = fileSystem.lock(directory);
    const release = (): void => {
      unlock?.();
      unlock = undefined;
    };
    let aside: string | undefined;
    const replace = (nowMs: number): Replacement<LogStore> => {
      aside ??= setAside(place, nowMs);
      release();
      return { aside, log: open() };
    };
    return deferredLog(error, replace, release);
  }
}

/**
 * A new log that is damaged at once has nothing to repair or keep. It is removed, and reported as
 * `ioFailed`: otherwise each start would add a folder to `damaged/`.
 */
export function openOrLeaveEmpty<Opened>(place: AsidePlace, open: () => Opened): Opened {
  const isNew = isEmpty(place);
  try {
    return open();
  } catch (error) {
    if (!isNew || !isDamage(error)) throw error;
    whileLocked(place, () => filesOfLog(place).forEach((path) => place.fileSystem.remove(path)));
    throw newLogError(error);
  }
}

function isEmpty(place: AsidePlace): boolean {
  try {
    return filesOfLog(place).length === 0;
  } catch (error) {
    // A file is in the way, which opening the log reports better.
    if (isMissing(error)) return false;
    throw error;
  }
}

export function whileLocked<T>({ fileSystem, directory, folder }: AsidePlace, work: () => T): T {
  const unlock = fileSystem.lock(directory + folder);
  try {
    return work();
  } finally {
    unlock();
  }
}

interface Replacement<Kind> {
  readonly aside: string;
  readonly log: Kind;
}

/** A proxy for an empty in-memory log, until `replace` has created the real one. */
export function deferredLog<Kind extends Log>(
  error: StorageError,
  replace: (nowMs: number) => Replacement<Kind>,
  onClosedUnrepaired: () => void = () => {},
): OpenedLog<Kind> {
  const fileSystem = new MemoryFileSystem(queueMicrotask);
  const limits = { segmentBytes: SEGMENT_BYTES_MIN };
  const empty = LogStore.open({ fileSystem, directory: '/log', clusterId: '', nodeId: 0, limits });
  let replacement: Replacement<Kind> | undefined;
  const log = new Proxy({} as Kind, {
    get: (_, name) => {
      if (name === 'close' && replacement === undefined) onClosedUnrepaired();
      const target = replacement?.log ?? empty;
      const value: unknown = Reflect.get(target, name);
      return typeof value === 'function' ? (value.bind(target) as unknown) : value;
    },
  });
  return { log, damage: { error, repair: (nowMs) => (replacement ??= replace(nowMs)).aside } };
}
