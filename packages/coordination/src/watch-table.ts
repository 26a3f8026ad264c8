import {
  AddWatchMode,
  type Identity,
  type SetWatches2Request,
  type SetWatchesRequest,
  WatcherType,
  WatchEventType,
} from '@bellwether/protocol';
import type { AclList } from './acl-table.ts';
import type { Tree } from './tree.ts';
import { maySee, WatchIndex, WatchMode } from './watch-index.ts';
import type { Znode } from './znode.ts';

/** The zxid of an event that no single command caused. */
export const NO_ZXID = -1;

/** The owner of watches: one connection. */
export interface Watcher {
  /** The watcher receives no events for znodes that these identities may not read. */
  readonly identities: readonly Identity[];
  /**
   * Called while a command is applied, so it must not call back into the coordinator. `zxid` is the
   * command's, or NO_ZXID for events fired by setWatches.
   */
  onWatchEvent(type: WatchEventType, path: string, zxid: number): void;
}

/** `data` covers getData and exists, which ZooKeeper treats alike; `child` covers getChildren. */
export type WatchKind = 'data' | 'child';

const { standard, persistent, recursive } = WatchMode;
const ANY_MODE = standard | persistent | recursive;

/**
 * Maps each WatcherType to its modes in the two tables. A persistent watch is in both
 * (DataTree.containsWatcher and removeWatch).
 */
const PLACES: ReadonlyMap<number, Readonly<Record<WatchKind, number>>> = new Map([
  [WatcherType.children, { data: 0, child: standard }],
  [WatcherType.data, { data: standard, child: 0 }],
  [WatcherType.any, { data: ANY_MODE, child: ANY_MODE }],
  [WatcherType.persistent, { data: persistent, child: persistent }],
  [WatcherType.persistentRecursive, { data: recursive, child: 0 }],
]);

/**
 * The watches of this node's clients, which are never replicated. Watches set by reads end with
 * their first event, and those set by addWatch stay until removed. Recursive watches get all events
 * of descendants except changes of children, which they see as creations and deletions.
 */
export class WatchTable {
  private readonly data = new WatchIndex();
  private readonly child = new WatchIndex();
  /** Statistics of fired watches. */
  readonly fired = new FiredWatchCounts();
  /** The recipients of the event being fired. */
  private recipients = new Set<Watcher>();

  /** True if there are no watches. */
  get isEmpty(): boolean {
    return this.data.pathCount === 0 && this.child.pathCount === 0;
  }

  /** Number of watched paths. A path in both tables counts twice. */
  get pathCount(): number {
    return this.data.pathCount + this.child.pathCount;
  }

  /** Number of watches. A watch in both tables counts twice. */
  get watchCount(): number {
    return this.data.pairCount + this.child.pairCount;
  }

  /** The estimated memory of all watches. */
  get bytes(): number {
    return this.data.bytes + this.child.bytes;
  }

  /** Returns all watchers, for reports. */
  watchers(): ReadonlySet<Watcher> {
    return new Set([...this.data.watchers(), ...this.child.watchers()]);
  }

  /** Returns all paths that the watcher watches, for reports. */
  pathsOf(watcher: Watcher): ReadonlySet<string> {
    return new Set([...this.data.pathsOf(watcher), ...this.child.pathsOf(watcher)]);
  }

  countOf(watcher: Watcher): number {
    return this.data.countOf(watcher) + this.child.countOf(watcher);
  }

  add(kind: WatchKind, path: string, watcher: Watcher): void {
    this[kind].add(path, watcher, standard);
  }

  /** Adds a persistent watch. The znode need not exist. */
  addPersistent(mode: AddWatchMode, path: string, watcher: Watcher): void {
    if (mode === AddWatchMode.persistentRecursive) return this.data.add(path, watcher, recursive);
    this.data.add(path, watcher, persistent);
    this.child.add(path, watcher, persistent);
  }

  /** Returns true if the watcher has such a watch, or undefined for an invalid type. */
  has(type: number, path: string, watcher: Watcher): boolean | undefined {
    const place = PLACES.get(type);
    if (place === undefined) return undefined;
    const isInData = (this.data.modesOf(path, watcher) & place.data) !== 0;
    return isInData || (this.child.modesOf(path, watcher) & place.child) !== 0;
  }

  /** Removes such watches. Returns false if there were none, or undefined for an invalid type. */
  remove(type: number, path: string, watcher: Watcher): boolean | undefined {
    const place = PLACES.get(type);
    if (place === undefined) return undefined;
    const wasInData = this.data.remove(path, watcher, place.data);
    return this.child.remove(path, watcher, place.child) || wasInData;
  }

  paths(kind: WatchKind): IterableIterator<string> {
    return this[kind].paths();
  }

  /** True if there is any recursive watch. */
  get hasRecursive(): boolean {
    return this.data.hasRecursive;
  }

  /** Removes all watches of a closed connection. */
  removeWatcher(watcher: Watcher): void {
    this.data.removeWatcher(watcher);
    this.child.removeWatcher(watcher);
  }

  /**
   * Fires the watches that match an event, notifying each watcher once. A deletion fires both
   * kinds. Watchers that `acl`, the znode's ACL, does not allow to read are skipped.
   */
  fire(type: WatchEventType, path: string, acl: AclList, zxid: number): void {
    const recipients = this.recipients;
    if (type === WatchEventType.nodeChildrenChanged) {
      this.child.take(path, acl, recipients);
    } else {
      this.data.take(path, acl, recipients);
      this.data.addRecursive(path, acl, recipients);
      if (type === WatchEventType.nodeDeleted) this.child.take(path, acl, recipients);
    }
    if (recipients.size === 0) return;
    this.fired.add(type, recipients.size);
    for (const watcher of recipients) watcher.onWatchEvent(type, path, zxid);
    // Clearing a set is a call into V8's runtime.
    this.recipients = new Set();
  }

  /**
   * Restores watches after a reconnect (DataTree.setWatches): immediately fires those that missed a
   * change since `relativeZxid`, and registers the rest. Changes to znodes that the watcher may not
   * read do not count as missed.
   */
  setWatches(request: SetWatchesRequest | SetWatches2Request, tree: Tree, watcher: Watcher): void {
    const { relativeZxid } = request;
    const isChanged = (znode: Znode, zxid: number): boolean =>
      zxid > relativeZxid && maySee(watcher, znode.acl);
    for (const path of request.dataWatches) {
      const znode = tree.get(path);
      if (znode === undefined) this.missed(WatchEventType.nodeDeleted, path, watcher);
      else if (isChanged(znode, znode.mzxid)) {
        this.missed(WatchEventType.nodeDataChanged, path, watcher);
      } else this.add('data', path, watcher);
    }
    for (const path of request.existWatches) {
      const znode = tree.get(path);
      if (znode !== undefined && maySee(watcher, znode.acl)) {
        this.missed(WatchEventType.nodeCreated, path, watcher);
      } else this.add('data', path, watcher);
    }
    for (const path of request.childWatches) {
      const znode = tree.get(path);
      if (znode === undefined) this.missed(WatchEventType.nodeDeleted, path, watcher);
      else if (isChanged(znode, znode.pzxid)) {
        this.missed(WatchEventType.nodeChildrenChanged, path, watcher);
      } else this.add('child', path, watcher);
    }
    if (!('persistentWatches' in request)) return;
    const { persistentWatches, persistentRecursiveWatches } = request;
    for (const path of persistentWatches)
      this.addPersistent(AddWatchMode.persistent, path, watcher);
    for (const path of persistentRecursiveWatches) {
      this.addPersistent(AddWatchMode.persistentRecursive, path, watcher);
    }
  }

  private missed(type: WatchEventType, path: string, watcher: Watcher): void {
    watcher.onWatchEvent(type, path, NO_ZXID);
  }
}

/** The number of watched changes of one type, and the total number of watches that they fired. */
export interface FiredWatches {
  readonly changes: number;
  readonly watches: number;
}

const TYPES = Math.max(...Object.values(WatchEventType)) + 1;

/** Counts fired watches by event type. */
class FiredWatchCounts {
  private readonly changes = new Float64Array(TYPES);
  private readonly watches = new Float64Array(TYPES);

  add(type: WatchEventType, watches: number): void {
    this.changes[type]! += 1;
    this.watches[type]! += watches;
  }

  of(type: WatchEventType): FiredWatches {
    return { changes: this.changes[type]!, watches: this.watches[type]! };
  }
}
