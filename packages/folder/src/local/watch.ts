import * as fs from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { codeOf, FolderError, unlessGone } from '../errors.ts';
import { native } from '../paths.ts';
import { isSettled } from './files.ts';

/** 'change' is a write or a new attribute, and 'rename' is anything that adds or removes the name. */
export type EventType = 'change' | 'rename';

export interface WatchListener {
  onEvent(path: string, type: EventType): void;
  /** Events may have been lost, and nothing is watched any more. */
  onOverflow(): void;
}

interface Watched {
  readonly watcher: fs.FSWatcher;
  readonly ino: number;
  /** A new directory may get the number of a deleted one. NaN if this time would not tell. */
  readonly birthtimeMs: number;
}

const QUEUE_SETTING = '/proc/sys/fs/inotify/max_queued_events';
const QUEUE_DEFAULT = 16_384;

const REMEDIES: Readonly<Record<string, string>> = {
  ENOSPC: 'raise the sysctl fs.inotify.max_user_watches, which allows one for each directory',
  EMFILE: 'raise the sysctl fs.inotify.max_user_instances, or the limit on open files',
};

/**
 * The changes in a set of directories, in the order in which they happened. It relies on Linux,
 * where a process's watches share one queue, which has an event before the call that caused it
 * returns.
 */
export class Watch {
  listener: WatchListener | undefined;
  readonly #watched = new Map<string, Watched>();
  readonly #eventsMax: number;
  #events = 0;

  /** @param eventsMax the events in one turn of the event loop that count as an overflow */
  constructor(eventsMax = queueLength() / 4) {
    this.#eventsMax = eventsMax;
  }

  /** Resolves when the listener has had the events of everything that happened before the call. */
  async drain(): Promise<void> {
    // The first may come before the event loop next polls.
    await nextTurn();
    await nextTurn();
  }

  /**
   * Returns false if the directory has been watched without a gap. Otherwise the caller must read it.
   *
   * @throws FolderError
   */
  add(path: string, place: string, { ino, birthtimeMs }: fs.Stats): boolean {
    const old = this.#watched.get(path);
    if (old?.ino === ino && old.birthtimeMs === birthtimeMs) return false;
    const onEvent = (type: EventType, name: string | null): void => {
      if (this.#count()) this.listener?.onEvent(`${path}/${name}`, type);
    };
    const watcher = this.#start(place, onEvent);
    this.remove(path);
    if (watcher !== undefined)
      this.#watched.set(path, {
        watcher,
        ino,
        birthtimeMs: isSettled(birthtimeMs) ? birthtimeMs : NaN,
      });
    return true;
  }

  remove(path: string): void {
    this.#watched.get(path)?.watcher.close();
    this.#watched.delete(path);
  }

  clear(): void {
    for (const path of this.#watched.keys()) this.remove(path);
  }

  /** Something may have changed without an event. */
  overflow(): void {
    this.clear();
    this.listener?.onOverflow();
  }

  #start(place: string, onEvent: fs.WatchListener<string>): fs.FSWatcher | undefined {
    try {
      const watcher = unlessGone(() => fs.watch(native(place), { encoding: 'latin1' }, onEvent));
      return watcher?.on('error', () => this.overflow());
    } catch (error) {
      const remedy = REMEDIES[codeOf(error) ?? ''];
      throw remedy ? new FolderError(`${place} cannot be watched: ${remedy}`) : error;
    }
  }

  /**
   * Node.js drops the kernel's notice of an overflow. But it reads a full queue in one turn. Ending
   * the watches also ends a flood that would keep the event loop from turning.
   */
  #count(): boolean {
    if (this.#events === 0) setImmediate(() => (this.#events = 0));
    if (++this.#events <= this.#eventsMax) return true;
    this.overflow();
    return false;
  }
}

function queueLength(): number {
  try {
    return Number(fs.readFileSync(QUEUE_SETTING, 'latin1')) || QUEUE_DEFAULT;
  } catch {
    return QUEUE_DEFAULT;
  }
}
