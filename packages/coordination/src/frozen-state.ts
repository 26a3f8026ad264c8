import type { Acl } from '@bellwether/protocol';
import { assert } from './assert.ts';
import type { Session } from './session.ts';
import type { ZnodeId } from './store/layout.ts';
import { storeZnode, type StoredZnode } from './stored-znode.ts';
import type { ChangeObserver, Tree } from './tree.ts';
import type { Znode } from './znode.ts';

/** A znode as it was before its first change. */
interface Original {
  readonly stored: StoredZnode;
  readonly children: readonly ZnodeId[] | undefined;
}

/**
 * A copy-on-write view of the state at one zxid. It can be read repeatedly while later commands are
 * applied, and costs memory in proportion to those changes, at most the size of the tree. Unlike a
 * snapshot, it yields parents before children and does not mark znodes, so a snapshot and other
 * frozen states can be read at the same time.
 */
export class FrozenState implements ChangeObserver {
  readonly zxid: number;
  /** Session timeouts in ms, by the ids that clients know. */
  readonly sessions = new Map<bigint, number>();
  /** Every znode's `acls` is identical to one of these arrays. */
  readonly aclLists: readonly (readonly Acl[])[];
  readonly #tree: Tree;
  readonly #originals = new Map<ZnodeId, Original>();

  constructor(tree: Tree, sessions: Iterable<Session>, zxid: number) {
    this.#tree = tree;
    this.zxid = zxid;
    this.aclLists = tree.acls.lists().map(({ acls }) => acls);
    for (const { id, clientId, timeoutMs } of sessions) {
      this.sessions.set(clientId ?? BigInt(id), timeoutMs);
    }
    tree.frozen = [...tree.frozen, this];
  }

  beforeChange(znode: Znode): void {
    if (znode.czxid > this.zxid || this.#originals.has(znode.id)) return;
    const stored = {} as StoredZnode;
    storeZnode(znode, stored);
    stored.data &&= new Uint8Array(stored.data);
    this.#originals.set(znode.id, { stored, children: childrenOf(znode) });
  }

  /** Fills `into` with each znode in turn. Its data is valid until the next command. */
  *znodes<T extends StoredZnode>(into: T): Generator<T, void> {
    const levels = [[this.#tree.get('/')!.id].values()];
    for (let level = levels.at(-1); level !== undefined; level = levels.at(-1)) {
      assert(this.#tree.frozen.includes(this), 'it is read before it is released');
      const id = level.next().value;
      if (id === undefined) {
        levels.pop();
        continue;
      }
      const children = this.#read(id, into);
      if (children !== undefined) levels.push(children.values());
      yield into;
    }
  }

  /**
   * Returns the children. Checks the originals first, since a deleted znode's row may be reused.
   */
  #read(id: ZnodeId, into: StoredZnode): Original['children'] {
    const original = this.#originals.get(id);
    if (original !== undefined) {
      Object.assign(into, original.stored);
      return original.children;
    }
    const znode = this.#tree.znodes.at(id);
    storeZnode(znode, into);
    return childrenOf(znode);
  }

  /** Ends the view and frees its copies. */
  release(): void {
    this.#tree.frozen = this.#tree.frozen.filter((state) => state !== this);
    this.#originals.clear();
  }
}

const childrenOf = (znode: Znode): Original['children'] =>
  znode.numChildren === 0 ? undefined : znode.store.links.childrenOf(znode);
