import type { OwnerWords } from '@bellwether/protocol';
import { AclTable, type AclList } from '../acl-table.ts';
import { assert } from '../assert.ts';
import { COST } from '../memory-costs.ts';
import { Znode } from '../znode.ts';
import { ChildLists } from './child-lists.ts';
import { DataStore } from './data-store.ts';
import { FREE_ROW, RowWord, type ZnodeId } from './layout.ts';
import { Links } from './links.ts';
import { PathIndex } from './path-index.ts';
import { PathKey } from './path-key.ts';
import { Paths } from './paths.ts';
import { NO_SLOT, offsetOf, Slab } from './slab.ts';

/** The off-heap storage of a tree's znodes (see layout.ts). It enforces no tree rules. */
export class ZnodeStore {
  readonly rows = new Slab();
  readonly annexes = new Slab();
  readonly data = new DataStore();
  readonly acls = new AclTable();
  readonly key = new PathKey();
  readonly paths = new Paths(this.rows);
  readonly index = new PathIndex(this.paths);
  readonly links = new Links(this.rows);
  readonly childLists = new ChildLists(this.paths, this.links);
  /** The 64-bit owners of the ephemerals of imported sessions (see AdoptedSessions). */
  readonly adoptedOwners = new Map<ZnodeId, OwnerWords>();
  /** Upper bound on all czxids. */
  czxidMax = 0;

  get size(): number {
    return this.index.size;
  }

  get offHeapBytes(): number {
    const { rows, annexes, data } = this;
    const slabs = rows.chargedBytes + annexes.chargedBytes + data.slab.chargedBytes;
    return slabs + data.largeBytes + this.size * COST.indexCell;
  }

  get heapBytes(): number {
    return this.acls.bytes + this.paths.stringBytes + this.data.largeCount * COST.array;
  }

  get(path: string): Znode | undefined {
    const id = this.index.get(this.key.of(path));
    return id === NO_SLOT ? undefined : new Znode(this, id, path);
  }

  at(id: ZnodeId): Znode {
    return new Znode(this, id, undefined);
  }

  /** Allocates a persistent znode without data, index entry or links. `acl` is already acquired. */
  make(key: PathKey, acl: AclList, zxid: number, timeMs: number): Znode {
    const znode = new Znode(this, this.paths.newRow(key), key.text);
    if (zxid > this.czxidMax) this.czxidMax = zxid;
    znode.begin(acl, zxid, timeMs);
    return znode;
  }

  /** Puts a znode into the index. */
  list({ path, id }: Znode): void {
    const isNew = this.index.add(this.key.of(path), id);
    assert(isNew, 'an added path is not in the index yet');
  }

  unlist({ path }: Znode): void {
    const wasThere = this.index.delete(this.key.of(path));
    assert(wasThere, 'a removed path is in the index');
  }

  /** Frees a znode, which must already be unindexed and unlinked. */
  release(znode: Znode): void {
    this.acls.release(znode.acl);
    this.data.free(znode);
    if (this.adoptedOwners.size > 0) this.adoptedOwners.delete(znode.id);
    znode.end();
    this.paths.freeRow(znode.id);
  }

  /** Resolves the ids lazily. */
  *each(ids: Iterable<ZnodeId>): Generator<Znode, void> {
    for (const id of ids) yield this.at(id);
  }

  /** Yields all znodes, linked or not, in memory order. Do not add or remove any meanwhile. */
  *values(): Generator<Znode, void> {
    const { rows } = this;
    for (let id = rows.after(NO_SLOT); id !== NO_SLOT; id = rows.after(id)) {
      if (rows.pageOf(id).words[(offsetOf(id) >> 2) + RowWord.acl] !== FREE_ROW) yield this.at(id);
    }
  }

  /** Yields `top` and its descendants, parents first. Do not add or remove any meanwhile. */
  *subtree(top: Znode | undefined): Generator<Znode, void> {
    if (top === undefined) return;
    for (let { id } = top; id !== NO_SLOT;) {
      const znode = this.at(id);
      yield znode;
      id = this.links.after(znode, top.id);
    }
  }
}
