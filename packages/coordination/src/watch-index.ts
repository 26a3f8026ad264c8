import { Permission } from '@bellwether/protocol';
import { permits } from './acl-rules.ts';
import type { AclList } from './acl-table.ts';
import { stringCost } from './memory-costs.ts';
import type { Watcher } from './watch-table.ts';

/** The watchers of one path. They share one copy of the path string. */
class WatcherSet extends Set<Watcher> {
  readonly path: string;

  constructor(path: string) {
    super();
    this.path = path;
  }
}

/** A single watcher, the usual case, is stored without a set. */
export type Watchers = Watcher | WatcherSet;

/** Watch modes as bits. A watcher can watch one path in several modes. */
export const WatchMode = {
  /** One-shot. */
  standard: 1,
  /** Stays until it is removed. */
  persistent: 2,
  /** Persistent, and covers all descendants. */
  recursive: 4,
} as const;
export type WatchMode = (typeof WatchMode)[keyof typeof WatchMode];

const { standard, recursive } = WatchMode;
const LENGTHS = 64;

/** A watcher is notified only about znodes that it may read. */
export function maySee({ identities }: Watcher, acl: AclList): boolean {
  if ((acl.worldPerms & Permission.read) !== 0) return true;
  return permits(acl, Permission.read, { list: identities });
}

/**
 * One of ZooKeeper's two watch tables (WatchManager), indexed by both path and watcher. A pair of
 * watcher and path is in `once` if its only mode is `standard`, and otherwise in `persistent` with
 * all its modes.
 */
export class WatchIndex {
  private readonly byPath = new Map<string, Watchers>();
  private readonly once = new Map<Watcher, Set<string>>();
  private readonly persistent = new Map<Watcher, Map<string, number>>();
  private pairs = 0;
  /** The number of pairs by `length % LENGTHS` of their paths, which saves hashing most changed paths. */
  private lengths: Int32Array | undefined;
  private recursivePairs = 0;
  /** Has the bit `length % 32` of each recursively watched path, which saves most lookups. */
  private recursiveLengths = 0;
  /** The estimated memory of all pairs. */
  bytes = 0;

  /** Number of watched paths. */
  get pathCount(): number {
    return this.byPath.size;
  }

  /** Number of pairs of watcher and path. */
  get pairCount(): number {
    return this.pairs;
  }

  /** True if there is any recursive watch. */
  get hasRecursive(): boolean {
    return this.recursivePairs > 0;
  }

  paths(): IterableIterator<string> {
    return this.byPath.keys();
  }

  countOf(watcher: Watcher): number {
    return (this.once.get(watcher)?.size ?? 0) + (this.persistent.get(watcher)?.size ?? 0);
  }

  /** Paths that the watcher watches, for reports. */
  pathsOf(watcher: Watcher): readonly string[] {
    const { once, persistent } = this;
    return [...(once.get(watcher) ?? []), ...(persistent.get(watcher)?.keys() ?? [])];
  }

  /** Returns all watchers, possibly with duplicates. */
  watchers(): readonly Watcher[] {
    return [...this.once.keys(), ...this.persistent.keys()];
  }

  /** Returns the watcher's WatchMode bits for the path, or 0. */
  modesOf(path: string, watcher: Watcher): number {
    if (this.once.get(watcher)?.has(path) === true) return standard;
    if (this.persistent.size === 0) return 0;
    return this.persistent.get(watcher)?.get(path) ?? 0;
  }

  add(path: string, watcher: Watcher, mode: WatchMode): void {
    const before = this.modesOf(path, watcher);
    if ((before & mode) !== 0) return;
    const kept = before === 0 ? this.addToPath(path, watcher) : path;
    this.setModes(kept, watcher, before, before | mode);
  }

  /** Removes modes from a pair. Returns false if it had none of them. */
  remove(path: string, watcher: Watcher, modes: number): boolean {
    const before = this.modesOf(path, watcher);
    if ((before & modes) === 0) return false;
    this.setModes(path, watcher, before, before & ~modes);
    if ((before & ~modes) === 0) this.removeFromPath(path, watcher);
    return true;
  }

  /**
   * Adds the path's permitted watchers to `recipients`, and removes their one-shot watches. Other
   * watchers keep theirs, because a missing watch would reveal that something happened.
   */
  take(path: string, acl: AclList, recipients: Set<Watcher>): void {
    if (!this.lengths?.[path.length % LENGTHS]) return;
    const watchers = this.byPath.get(path);
    if (watchers === undefined) return;
    if (!(watchers instanceof WatcherSet)) return this.collect(path, watchers, acl, recipients);
    for (const watcher of watchers) this.collect(path, watcher, acl, recipients);
  }

  /** Adds to `recipients` the permitted watchers that have a recursive watch above `path`. */
  addRecursive(path: string, acl: AclList, recipients: Set<Watcher>): void {
    if (this.recursivePairs === 0) return;
    for (let length = path.length - 1; length > 0; length--) {
      if ((this.recursiveLengths & (1 << length)) === 0) continue;
      if (length > 1 && path[length] !== '/') continue;
      const at = path.slice(0, length);
      const watchers = this.byPath.get(at);
      if (watchers === undefined) continue;
      for (const watcher of watchers instanceof WatcherSet ? watchers : [watchers]) {
        if ((this.modesOf(at, watcher) & recursive) === 0) continue;
        if (maySee(watcher, acl)) recipients.add(watcher);
      }
    }
  }

  /** Takes time linear in the watcher's number of watches. */
  removeWatcher(watcher: Watcher): void {
    for (const path of this.once.get(watcher) ?? []) this.removeFromPath(path, watcher);
    for (const [path, modes] of this.persistent.get(watcher) ?? []) {
      if ((modes & recursive) !== 0) this.recursivePairs--;
      this.removeFromPath(path, watcher);
    }
    this.once.delete(watcher);
    this.persistent.delete(watcher);
  }

  private collect(path: string, watcher: Watcher, acl: AclList, recipients: Set<Watcher>): void {
    if (!maySee(watcher, acl)) return;
    recipients.add(watcher);
    this.remove(path, watcher, standard);
  }

  /** Returns the path string to store, which may be a shared copy. */
  private addToPath(path: string, watcher: Watcher): string {
    this.pairs++;
    (this.lengths ??= new Int32Array(LENGTHS))[path.length % LENGTHS]!++;
    this.bytes += stringCost(path);
    const watchers = this.byPath.get(path);
    if (watchers instanceof WatcherSet) return watchers.add(watcher).path;
    this.byPath.set(
      path,
      watchers === undefined ? watcher : new WatcherSet(path).add(watchers).add(watcher),
    );
    return path;
  }

  private removeFromPath(path: string, watcher: Watcher): void {
    this.pairs--;
    this.lengths![path.length % LENGTHS]!--;
    this.bytes -= stringCost(path);
    const watchers = this.byPath.get(path);
    if (!(watchers instanceof WatcherSet)) {
      this.byPath.delete(path);
      return;
    }
    watchers.delete(watcher);
    if (watchers.size === 0) this.byPath.delete(path);
  }

  private setModes(path: string, watcher: Watcher, before: number, after: number): void {
    if ((after & recursive) !== 0) this.recursiveLengths |= 1 << path.length;
    this.recursivePairs += Number((after & recursive) !== 0) - Number((before & recursive) !== 0);
    if (before === standard) this.removeOnce(path, watcher);
    if (after === standard) this.addOnce(path, watcher);
    if (after > standard) this.setPersistent(path, watcher, after);
    else if (before > standard) this.removePersistent(path, watcher);
  }

  private addOnce(path: string, watcher: Watcher): void {
    const paths = this.once.get(watcher);
    if (paths === undefined) this.once.set(watcher, new Set([path]));
    else paths.add(path);
  }

  private removeOnce(path: string, watcher: Watcher): void {
    const paths = this.once.get(watcher)!;
    paths.delete(path);
    if (paths.size === 0) this.once.delete(watcher);
  }

  private setPersistent(path: string, watcher: Watcher, modes: number): void {
    const paths = this.persistent.get(watcher);
    if (paths === undefined) this.persistent.set(watcher, new Map([[path, modes]]));
    else paths.set(path, modes);
  }

  private removePersistent(path: string, watcher: Watcher): void {
    const paths = this.persistent.get(watcher)!;
    paths.delete(path);
    if (paths.size === 0) this.persistent.delete(watcher);
  }
}
