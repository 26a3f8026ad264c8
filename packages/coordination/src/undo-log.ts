import type { DataPlace } from './store/data-store.ts';
import type { Znode } from './znode.ts';

interface Saved {
  readonly mzxid: number;
  readonly pzxid: number;
  readonly mtime: number;
  readonly version: number;
  readonly aversion: number;
  readonly childrenCreated: number;
}

/** One change made by a multi, with the information needed to undo it. */
export type Undo =
  | { readonly kind: 'created'; readonly znode: Znode }
  | { readonly kind: 'deleted'; readonly znode: Znode }
  /** The data has moved; its previous location is kept until the multi ends. */
  | { readonly kind: 'moved'; readonly znode: Znode; readonly from: DataPlace }
  | { readonly kind: 'changed'; readonly znode: Znode; readonly saved: Saved };

/** Saves a znode's fields for `restoreZnode`. */
export function saveZnode(znode: Znode): Saved {
  return {
    mzxid: znode.mzxid,
    pzxid: znode.pzxid,
    mtime: znode.mtime,
    version: znode.version,
    aversion: znode.aversion,
    childrenCreated: znode.childrenCreated,
  };
}

/** Restores all fields except the data, which has its own undo entry, and the ref-counted ACL. */
export function restoreZnode(znode: Znode, saved: Saved): void {
  znode.setModified(saved.version, saved.mzxid, saved.mtime);
  znode.pzxid = saved.pzxid;
  znode.aversion = saved.aversion;
  znode.childrenCreated = saved.childrenCreated;
}
