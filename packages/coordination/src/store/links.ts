import { RowWord, type ZnodeId } from './layout.ts';
import type { Row } from './row.ts';
import { NO_SLOT, offsetOf, type Slab } from './slab.ts';

const { next: NEXT, previous: PREVIOUS } = RowWord;

/** Links parents to children. A znode's children form a linked list in insertion order. */
export class Links {
  private readonly rows: Slab;

  constructor(rows: Slab) {
    this.rows = rows;
  }

  add(parent: Row, child: ZnodeId): void {
    const first = parent.countChild(child);
    this.set(child, NEXT, -parent.id);
    if (first === child) return this.set(child, PREVIOUS, child);
    const last = this.get(first, PREVIOUS);
    this.set(last, NEXT, child);
    this.set(child, PREVIOUS, last);
    this.set(first, PREVIOUS, child);
  }

  remove(parent: Row, child: ZnodeId): void {
    const first = parent.firstChild;
    const next = this.get(child, NEXT);
    const previous = this.get(child, PREVIOUS);
    parent.numChildren--;
    this.set(next > 0 ? next : first, PREVIOUS, previous);
    if (child === first) parent.firstChild = next > 0 ? next : NO_SLOT;
    else this.set(previous, NEXT, next);
  }

  /** Returns the next sibling, or a negative number after the last. */
  next(child: ZnodeId): ZnodeId {
    return this.get(child, NEXT);
  }

  childrenOf(parent: Row): ZnodeId[] {
    const children = new Array<ZnodeId>(parent.numChildren);
    for (let id = parent.firstChild, at = 0; id > 0; id = this.get(id, NEXT)) children[at++] = id;
    return children;
  }

  /** Returns the next znode in a preorder walk of `top`'s subtree, or NO_SLOT after the last. */
  after(znode: Row, top: ZnodeId): ZnodeId {
    if (znode.firstChild !== NO_SLOT) return znode.firstChild;
    for (let { id } = znode; id !== top;) {
      const next = this.get(id, NEXT);
      if (next >= 0) return next;
      id = -next;
    }
    return NO_SLOT;
  }

  private get(id: ZnodeId, word: number): number {
    return this.rows.pageOf(id).words[(offsetOf(id) >> 2) + word]!;
  }

  private set(id: ZnodeId, word: number, value: number): void {
    this.rows.pageOf(id).words[(offsetOf(id) >> 2) + word] = value;
  }
}
