import { ErrorCode, WatchEventType, type WatcherEvent } from '@bellwether/protocol';
import { whenAborted } from '../abort-listeners.ts';
import { ClientError } from '../errors.ts';
import { callSafely } from '../call-safely.ts';
import { parentOf, type Chroot } from '../paths.ts';
import type { OnWatch, WatchEndEvent, WatchEvent, ZnodeEventType } from './events.ts';

/** The watch lists of SetWatches2. All are keyed by server path. */
export const ONE_SHOT_KINDS = ['data', 'exists', 'children'] as const;
export const PERSISTENT_KINDS = ['persistent', 'recursive'] as const;
export type OneShotKind = (typeof ONE_SHOT_KINDS)[number];
export type PersistentKind = (typeof PERSISTENT_KINDS)[number];
export type WatchKind = OneShotKind | PersistentKind;

/** The callbacks of a persistent watch. */
export interface PersistentWatch {
  onEvent(event: WatchEvent): void;
  onEnd(type: WatchEndEvent['type']): void;
}

/** A one-shot watch requested by a read. */
export interface OneShotWatch {
  readonly onWatch: OnWatch;
  /** Cancels the watch. */
  readonly signal: AbortSignal | undefined;
}

type ByPath<W> = Map<string, Set<W>>;
/** Maps each path to its one-shot watches and their cleanup functions. */
type OneShotByPath = Map<string, Map<OnWatch, () => void>>;

const EVENT_NAMES: ReadonlyMap<number, ZnodeEventType> = new Map([
  [WatchEventType.nodeCreated, 'created'],
  [WatchEventType.nodeDeleted, 'deleted'],
  [WatchEventType.nodeDataChanged, 'dataChanged'],
  [WatchEventType.nodeChildrenChanged, 'childrenChanged'],
]);

/** The kinds of one-shot watch that each event fires. */
const FIRES: Readonly<Record<ZnodeEventType, readonly OneShotKind[]>> = {
  created: ['data', 'exists'],
  dataChanged: ['data', 'exists'],
  deleted: ['data', 'exists', 'children'],
  childrenChanged: ['children'],
};

/** The kinds of watch that each removal event from the server ends. */
const REMOVES: ReadonlyMap<number, readonly WatchKind[]> = new Map([
  [WatchEventType.dataWatchRemoved, ['data', 'exists']],
  [WatchEventType.childWatchRemoved, ['children']],
  [WatchEventType.persistentWatchRemoved, ['persistent', 'recursive']],
]);

/** The client-side record of a session's watches. */
export class WatchRegistry {
  readonly #chroot: Chroot;
  readonly #watchesMax: number;
  readonly #onCancelled: (path: string) => void;
  readonly #oneShot: Readonly<Record<OneShotKind, OneShotByPath>> = {
    data: new Map(),
    exists: new Map(),
    children: new Map(),
  };
  readonly #persistent: Readonly<Record<PersistentKind, ByPath<PersistentWatch>>> = {
    persistent: new Map(),
    recursive: new Map(),
  };
  #count = 0;

  /** @param onCancelled called when the owner cancels a one-shot watch on this path */
  constructor(chroot: Chroot, watchesMax: number, onCancelled: (path: string) => void) {
    this.#chroot = chroot;
    this.#watchesMax = watchesMax;
    this.#onCancelled = onCancelled;
  }

  /** Number of watches of all kinds. */
  get count(): number {
    return this.#count;
  }

  /** Throws `tooMany` if the watch limit has been reached. */
  assertRoom(): void {
    if (this.#count < this.#watchesMax) return;
    throw new ClientError('tooMany', { message: `too many watches: ${this.#count}` });
  }

  /** Registers the watch that a completed read has set. */
  onRead(kind: OneShotKind, path: string, watch: OneShotWatch, error: number): void {
    if (error === ErrorCode.ok) {
      this.#addOneShot(kind === 'exists' ? 'data' : kind, path, watch);
    } else if (error === ErrorCode.noNode && kind === 'exists') {
      this.#addOneShot('exists', path, watch);
    }
  }

  addPersistent(kind: PersistentKind, path: string, watch: PersistentWatch): void {
    this.#add(this.#persistent[kind], path, watch);
  }

  removePersistent(kind: PersistentKind, path: string, watch: PersistentWatch): void {
    this.#remove(this.#persistent[kind], path, watch);
  }

  /** Returns true if any kind of watch is set on exactly this path. */
  isWatched(path: string): boolean {
    return [...Object.values(this.#oneShot), ...Object.values(this.#persistent)].some((watches) =>
      (watches as ReadonlyMap<string, unknown>).has(path),
    );
  }

  /** Returns the paths with watches of one kind, for restoring them. */
  paths(kind: WatchKind): Iterable<string> {
    const watches =
      kind === 'persistent' || kind === 'recursive' ? this.#persistent[kind] : this.#oneShot[kind];
    return (watches as ReadonlyMap<string, unknown>).keys();
  }

  /** Dispatches a server event to the matching watches. */
  onEvent({ type, path }: WatcherEvent): void {
    const name = EVENT_NAMES.get(type);
    if (name === undefined) return this.#onRemoved(type, path);
    const event = { type: name, path: this.#chroot.inside(path) };
    for (const kind of FIRES[name]) this.#fire(kind, path, (onWatch) => onWatch(event));
    for (const watch of this.#persistent.persistent.get(path) ?? []) watch.onEvent(event);
    // Recursive watches see child changes as events on the children themselves.
    if (name !== 'childrenChanged') this.#notifyAncestors(path, event);
  }

  /** True if there is any persistent watch. */
  get hasPersistent(): boolean {
    return this.#persistent.persistent.size + this.#persistent.recursive.size > 0;
  }

  /** Sends a `gap` to every persistent watch after the watches have been restored. */
  onRestored(): void {
    this.#eachPersistent((path, watch) => watch.onEvent({ type: 'gap', path }));
  }

  /** Ends the one-shot watches. Persistent ones are restored in the next session. */
  onSessionLost(): void {
    this.#endOneShot('lost');
  }

  onClosed(): void {
    this.#endOneShot('closed');
    this.#eachPersistent((_path, watch) => watch.onEnd('closed'));
    for (const watches of Object.values(this.#persistent)) watches.clear();
    this.#count = 0;
  }

  #notifyAncestors(path: string, event: WatchEvent): void {
    const { recursive } = this.#persistent;
    if (recursive.size === 0) return;
    for (let at = path; ; at = parentOf(at)) {
      for (const watch of recursive.get(at) ?? []) watch.onEvent(event);
      if (at === '/') return;
    }
  }

  #onRemoved(type: number, path: string): void {
    const inside = this.#chroot.inside(path);
    for (const kind of REMOVES.get(type) ?? []) {
      if (kind === 'persistent' || kind === 'recursive') {
        const watches = [...(this.#persistent[kind].get(path) ?? [])];
        for (const watch of watches) this.#remove(this.#persistent[kind], path, watch);
        for (const watch of watches) watch.onEnd('removed');
      } else {
        this.#fire(kind, path, (onWatch) => onWatch({ type: 'removed', path: inside }));
      }
    }
  }

  #fire(kind: OneShotKind, path: string, notify: (onWatch: OnWatch) => void): void {
    const watches = this.#oneShot[kind].get(path);
    if (watches === undefined) return;
    this.#oneShot[kind].delete(path);
    this.#count -= watches.size;
    for (const [onWatch, release] of watches) {
      release();
      callSafely(notify, onWatch);
    }
  }

  #addOneShot(kind: OneShotKind, path: string, { onWatch, signal }: OneShotWatch): void {
    if (signal?.aborted === true) return this.#onCancelled(path);
    let watches = this.#oneShot[kind].get(path);
    if (watches === undefined) this.#oneShot[kind].set(path, (watches = new Map()));
    if (watches.has(onWatch)) return;
    const cancel = (): void => this.#cancel(kind, path, onWatch);
    watches.set(onWatch, whenAborted(signal, cancel));
    this.#count++;
  }

  #cancel(kind: OneShotKind, path: string, onWatch: OnWatch): void {
    const watches = this.#oneShot[kind].get(path);
    if (watches?.delete(onWatch) !== true) return;
    this.#count--;
    if (watches.size > 0) return;
    this.#oneShot[kind].delete(path);
    this.#onCancelled(path);
  }

  #endOneShot(type: WatchEndEvent['type']): void {
    for (const kind of ONE_SHOT_KINDS) {
      for (const path of Array.from(this.#oneShot[kind].keys())) {
        const inside = this.#chroot.inside(path);
        this.#fire(kind, path, (onWatch) => onWatch({ type, path: inside }));
      }
    }
  }

  #eachPersistent(notify: (path: string, watch: PersistentWatch) => void): void {
    for (const watches of Object.values(this.#persistent)) {
      for (const [path, set] of Array.from(watches)) {
        for (const watch of Array.from(set)) notify(this.#chroot.inside(path), watch);
      }
    }
  }

  #add<W>(watches: ByPath<W>, path: string, watch: W): void {
    const set = watches.get(path);
    if (set === undefined) watches.set(path, new Set([watch]));
    else if (set.has(watch)) return;
    else set.add(watch);
    this.#count++;
  }

  #remove<W>(watches: ByPath<W>, path: string, watch: W): void {
    const set = watches.get(path);
    if (set?.delete(watch) !== true) return;
    this.#count--;
    if (set.size === 0) watches.delete(path);
  }
}
