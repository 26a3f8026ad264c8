import { WatchEventType, type WatcherEvent } from '@bellwether/protocol';
import { whenAborted } from '../abort-listeners.ts';
import { ClientError } from '../errors.ts';
import { callSafely } from '../call-safely.ts';
import type { Chroot } from '../paths.ts';
import type { OneShotEvent, OnWatch, WatchEndEvent, WatchEvent, ZnodeEventType } from './events.ts';

export const ONE_SHOT_KINDS = ['data', 'exists', 'children'] as const;
const PERSISTENT_KINDS = ['persistent', 'recursive'] as const;
/** The watch lists of SetWatches2, in its order. All are keyed by server path. */
export const WATCH_KINDS: readonly WatchKind[] = [...ONE_SHOT_KINDS, ...PERSISTENT_KINDS];
export type OneShotKind = (typeof ONE_SHOT_KINDS)[number];
export type PersistentKind = (typeof PERSISTENT_KINDS)[number];
type WatchKind = OneShotKind | PersistentKind;

/** Receives the events of a persistent watch, and finally its end. */
export type PersistentWatch = (event: WatchEvent | WatchEndEvent) => void;

/** Maps each path to its watches, and those to their cleanup functions. */
type ByPath = Map<string, Map<OnWatch, (() => void) | undefined>>;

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
const REMOVES = new Map<number, readonly WatchKind[]>([
  [WatchEventType.dataWatchRemoved, ['data', 'exists']],
  [WatchEventType.childWatchRemoved, ['children']],
  [WatchEventType.persistentWatchRemoved, PERSISTENT_KINDS],
]);

/** The client-side record of a session's watches. */
export class WatchRegistry {
  readonly #chroot: Chroot;
  readonly #watchesMax: number;
  readonly #onCancelled: (path: string) => void;
  readonly #watches = Object.fromEntries(WATCH_KINDS.map((kind) => [kind, new Map()])) as Readonly<
    Record<WatchKind, ByPath>
  >;
  #count = 0;
  /** Has the bit `length % 32` of each recursively watched path, which saves most lookups. */
  #recursiveLengths = 0;

  /** @param onCancelled called when the owner cancels a watch on this path */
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

  /** Adds a watch, unless it is already set. Aborting `signal` cancels it. */
  add(kind: WatchKind, path: string, watch: OnWatch, signal?: AbortSignal): void {
    if (signal?.aborted === true) return this.#onCancelled(path);
    let watches = this.#watches[kind].get(path);
    if (watches === undefined) this.#watches[kind].set(path, (watches = new Map()));
    if (watches.has(watch)) return;
    watches.set(watch, signal && whenAborted(signal, () => this.cancel(kind, path, watch)));
    this.#count++;
    if (kind === 'recursive') this.#recursiveLengths |= 1 << path.length;
  }

  /** Removes a watch, if it is set, without notifying it. */
  cancel(kind: WatchKind, path: string, watch: OnWatch): void {
    const watches = this.#watches[kind].get(path);
    if (watches?.delete(watch) === true) this.#count--;
    if (watches?.size === 0) this.#watches[kind].delete(path);
    this.#onCancelled(path);
  }

  /** Returns true if any kind of watch is set on exactly this path. */
  isWatched(path: string): boolean {
    return WATCH_KINDS.some((kind) => this.#watches[kind].has(path));
  }

  /** Returns the paths with watches of one kind. */
  paths(kind: WatchKind): readonly string[] {
    return [...this.#watches[kind].keys()];
  }

  /** Dispatches a server event to the matching watches. */
  onEvent({ type, path }: WatcherEvent): void {
    const name = EVENT_NAMES.get(type);
    const event = { type: name ?? 'removed', path: this.#chroot.inside(path) } as const;
    const ended = name === undefined ? (REMOVES.get(type) ?? []) : FIRES[name];
    for (const kind of ended) this.#fire(kind, path, event);
    if (name === undefined) return;
    this.#notify('persistent', path, event);
    // Recursive watches see child changes as events on the children themselves.
    if (name === 'childrenChanged' || this.#watches.recursive.size === 0) return;
    for (let { length } = path; length > 0; length--) {
      if ((this.#recursiveLengths & (1 << length)) === 0) continue;
      const isAncestor = length === 1 || length === path.length || path[length] === '/';
      if (isAncestor) this.#notify('recursive', path.slice(0, length), event);
    }
  }

  /** True if there is any persistent watch. */
  get hasPersistent(): boolean {
    return PERSISTENT_KINDS.some((kind) => this.#watches[kind].size > 0);
  }

  /** Sends a `gap` to every persistent watch after the watches have been restored. */
  onRestored(): void {
    for (const kind of PERSISTENT_KINDS) {
      for (const path of this.paths(kind)) {
        this.#notify(kind, path, { type: 'gap', path: this.#chroot.inside(path) });
      }
    }
  }

  /** Ends the watches. Persistent ones outlive a lost session, and are restored in the next. */
  end(type: 'lost' | 'closed'): void {
    for (const kind of type === 'lost' ? ONE_SHOT_KINDS : WATCH_KINDS) {
      for (const path of this.paths(kind)) {
        this.#fire(kind, path, { type, path: this.#chroot.inside(path) });
      }
    }
  }

  #notify(kind: PersistentKind, path: string, event: WatchEvent | WatchEndEvent): void {
    const watches = this.#watches[kind].get(path);
    if (watches === undefined) return;
    for (const watch of watches.keys()) (watch as PersistentWatch)(event);
  }

  /** Removes the watches of one kind on a path, and gives them their last event. */
  #fire(kind: WatchKind, path: string, event: OneShotEvent): void {
    const watches = this.#watches[kind].get(path);
    if (watches === undefined) return;
    this.#watches[kind].delete(path);
    this.#count -= watches.size;
    for (const [watch, release] of watches) {
      release?.();
      callSafely(watch, event);
    }
  }
}
