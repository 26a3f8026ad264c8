import { readFileSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { codeOf, FolderError, unlessGone } from '../errors.ts';
import { FOLDER_LIMITS } from '../limits.ts';
import { IN, Inotify } from '../linux/inotify.ts';
import { textOfBytes } from '../paths.ts';

/** 'change' is a write or a new attribute, and 'rename' is anything that adds or removes the name. */
export type EventType = 'change' | 'rename';

export interface WatchListener {
  onEvent(path: string, type: EventType): void;
  /** Any process has opened the file, or has closed one that it had open for writing. */
  onAccess?(path: string, type: 'opened' | 'closed'): void;
  /** Events may have been lost, and no directory is watched any more. */
  onOverflow(): void;
}

const OF_CONTENTS = IN.MODIFY | IN.ATTRIB | IN.OPEN | IN.CLOSE_WRITE;
const OF_DIRECTORY = OF_CONTENTS | IN.NAMES | IN.SELF | IN.ONLYDIR | IN.DONT_FOLLOW;

const REMEDIES: Readonly<Record<string, string>> = {
  ENOSPC:
    'raise the sysctl fs.inotify.max_user_watches, which must allow one for each directory, ' +
    'open file and file with several names',
  EMFILE: 'raise the sysctl fs.inotify.max_user_instances, or the limit on open files',
};

/** One queue, and the paths that its watches stand for. Two paths of one inode share a watch. */
class Queue {
  readonly watches = new Map<string, number>();
  readonly paths = new Map<number, readonly string[]>();
  inotify: Inotify | undefined;

  /** Returns false if the path had this watch. */
  set(path: string, watch: number | undefined): boolean {
    const old = this.watches.get(path);
    if (old !== undefined && old === watch) return false;
    if (watch === undefined) this.watches.delete(path);
    else {
      this.watches.set(path, watch);
      this.paths.set(watch, [...(this.paths.get(watch) ?? []), path]);
    }
    if (old === undefined) return true;
    const others = this.paths.get(old)!.filter((it) => it !== path);
    if (others.length > 0) this.paths.set(old, others);
    else if (this.paths.delete(old)) this.inotify!.remove(old);
    return true;
  }

  clear(): void {
    for (const path of this.watches.keys()) this.set(path, undefined);
  }
}

/**
 * The changes in a set of directories, in the order in which they happened. A directory's watch
 * misses a write through another name of the file, so files can have their own. Those are in a
 * second queue, because the kernel merges equal events only if nothing lies between them.
 */
export class Watch {
  listener: WatchListener | undefined;
  readonly #directories = new Queue();
  readonly #files = new Queue();
  readonly #spareWatches = watchesMax() * FOLDER_LIMITS.spareWatchesShare;
  readonly #eventsMax: number;
  #events = 0;

  /** @param eventsMax the changes at once that count as an overflow, so that reading a flood ends */
  constructor(eventsMax: number = FOLDER_LIMITS.eventsMax) {
    this.#eventsMax = eventsMax;
  }

  /** Passes on the events of everything that has happened before the call. */
  readonly read = (): void => {
    this.#events = 0;
    for (const queue of [this.#directories, this.#files]) {
      const onEvent = (watch: number, mask: number, name: string): void => {
        if (mask & IN.Q_OVERFLOW) return this.overflow();
        for (const path of queue.paths.get(watch) ?? []) this.#pass(path, mask, name);
      };
      for (let batches = 1; ; batches++) {
        if (!queue.inotify?.read(onEvent)) break;
        if (batches > FOLDER_LIMITS.eventBatchesMax) return this.overflow();
      }
    }
  };

  /** The same after a turn of the event loop, in which further callers may arrive. */
  async drain(): Promise<void> {
    await nextTurn();
    this.read();
  }

  /**
   * Returns false if the directory has been watched without a gap. Otherwise the caller must read it.
   *
   * @throws FolderError
   */
  add(path: string, place: string): boolean {
    return this.#directories.set(path, this.#start(this.#directories, place, OF_DIRECTORY));
  }

  /** Reports writes to the file through any name. @throws FolderError */
  addFile(path: string, place: string): void {
    this.#files.set(path, this.#start(this.#files, place, OF_CONTENTS | IN.DONT_FOLLOW));
  }

  /** Reports that the file gets a further name, if watches can be spared. */
  addLinks(path: string, place: string): void {
    const files = this.#files;
    if (files.watches.size >= this.#spareWatches && !files.watches.has(path)) return;
    try {
      files.set(path, this.#start(files, place, IN.ATTRIB | IN.DONT_FOLLOW));
    } catch {
      files.set(path, undefined);
    }
  }

  /** The file needs its watch only for what `addLinks` reports. */
  spareFile(path: string): void {
    if (this.#files.watches.size > this.#spareWatches) this.#files.set(path, undefined);
  }

  remove(path: string): void {
    this.#directories.set(path, undefined);
    this.#files.set(path, undefined);
  }

  /** Makes `add` ask for each directory to be read. */
  clear(): void {
    this.#directories.clear();
  }

  /** Something may have changed without an event. */
  overflow(): void {
    this.clear();
    this.listener?.onOverflow();
  }

  /** A later `add` begins anew. */
  close(): void {
    for (const queue of [this.#directories, this.#files]) {
      queue.inotify?.close();
      queue.inotify = undefined;
      queue.watches.clear();
      queue.paths.clear();
    }
  }

  #pass(watched: string, mask: number, name: string): void {
    const path = name === '' ? watched : `${watched}/${name}`;
    if (mask & (IN.OPEN | IN.CLOSE_WRITE)) {
      if (!(mask & IN.ISDIR)) this.listener?.onAccess?.(path, mask & IN.OPEN ? 'opened' : 'closed');
    } else if (++this.#events === this.#eventsMax) this.overflow();
    else if (!(mask & IN.IGNORED))
      this.listener?.onEvent(path, mask & ~(IN.MODIFY | IN.ATTRIB) ? 'rename' : 'change');
  }

  #start(queue: Queue, place: string, mask: number): number | undefined {
    try {
      return unlessGone(() => (queue.inotify ??= new Inotify(this.read)).add(place, mask));
    } catch (error) {
      const [code = '', what] = [codeOf(error), `${textOfBytes(place)} cannot be watched`];
      if (code in REMEDIES) throw new FolderError(`${what}: ${REMEDIES[code]}`);
      throw Object.assign(new Error(`${what}: ${code}`), { code });
    }
  }
}

function watchesMax(): number {
  try {
    return Number(readFileSync('/proc/sys/fs/inotify/max_user_watches', 'latin1'));
  } catch {
    return 0;
  }
}
