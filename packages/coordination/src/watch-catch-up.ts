import { WatchEventType } from '@bellwether/protocol';
import type { AclList } from './acl-table.ts';
import type { Tree } from './tree.ts';
import type { WatchTable } from './watch-table.ts';
import type { Znode } from './znode.ts';

interface Seen {
  readonly czxid: number;
  readonly mzxid: number;
  readonly pzxid: number;
  /** Decides which watchers may see the deletion. */
  readonly acl: AclList;
}

/**
 * Records the watched znodes before a snapshot replaces the state. Afterwards it fires the watches
 * of those that changed, as if the skipped commands had been applied.
 */
export class WatchCatchUp {
  private readonly watches: WatchTable;
  /** Znodes watched directly or by a recursive watch. */
  private readonly seen: ReadonlyMap<string, Seen | undefined>;
  private readonly seenChildren: ReadonlyMap<string, Seen | undefined>;

  constructor(watches: WatchTable, before: Tree) {
    this.watches = watches;
    // A recursive watch may cover any znode, so record them all.
    const below = watches.hasRecursive ? pathsOf(before) : [];
    this.seen = capture(before, watches.paths('data'), below);
    this.seenChildren = capture(before, watches.paths('child'));
  }

  /** `zxid` is that of the new state. */
  fire(after: Tree, zxid: number): void {
    for (const [path, seen] of this.seen) this.fireOne(path, seen, after.get(path), zxid);
    for (const [path, seen] of this.seenChildren) {
      this.fireChildren(path, seen, after.get(path), zxid);
    }
    if (!this.watches.hasRecursive) return;
    for (const znode of after.znodes.subtree(after.get('/'))) {
      if (!this.seen.has(znode.path)) this.fireOne(znode.path, undefined, znode, zxid);
    }
  }

  private fireOne(
    path: string,
    before: Seen | undefined,
    after: Znode | undefined,
    zxid: number,
  ): void {
    if (before !== undefined && after?.czxid === before.czxid) {
      if (after.mzxid === before.mzxid) return;
      return this.watches.fire(WatchEventType.nodeDataChanged, path, after.acl, zxid);
    }
    if (before !== undefined) {
      this.watches.fire(WatchEventType.nodeDeleted, path, before.acl, zxid);
    }
    if (after !== undefined) this.watches.fire(WatchEventType.nodeCreated, path, after.acl, zxid);
  }

  private fireChildren(
    path: string,
    before: Seen | undefined,
    after: Znode | undefined,
    zxid: number,
  ): void {
    if (before === undefined) return;
    if (after?.czxid === before.czxid) {
      if (after.pzxid === before.pzxid) return;
      return this.watches.fire(WatchEventType.nodeChildrenChanged, path, after.acl, zxid);
    }
    // A deletion is one event for both kinds of watches.
    if (this.seen.has(path)) return;
    this.watches.fire(WatchEventType.nodeDeleted, path, before.acl, zxid);
  }
}

function* pathsOf(tree: Tree): Iterable<string> {
  for (const { path } of tree.znodes.subtree(tree.get('/'))) yield path;
}

function capture(
  tree: Tree,
  ...lists: readonly Iterable<string>[]
): ReadonlyMap<string, Seen | undefined> {
  const seen = new Map<string, Seen | undefined>();
  for (const paths of lists) for (const path of paths) seen.set(path, seenIn(tree, path));
  return seen;
}

function seenIn(tree: Tree, path: string): Seen | undefined {
  const znode = tree.get(path);
  if (znode === undefined) return undefined;
  const { czxid, mzxid, pzxid, acl } = znode;
  return { czxid, mzxid, pzxid, acl };
}
