/*
 * How a znode lies in memory. Its row has what every znode needs, and the path behind that. Its annex has what many
 * never need. A znode gets a short one with its first setData, and a whole one with its first child or setACL, or when
 * it isn't persistent.
 */
import type { Slot } from './slab.ts';

/** The slot of a znode's row. It names the znode until that is deleted, and may name another afterwards. */
export type ZnodeId = Slot;

/** Fields of 8 bytes, counted in those. */
export const RowNumber = { czxid: 0, ctime: 1 } as const;

/** Fields of 4 bytes, counted in those. */
export const RowWord = {
  /** The id of its list; FREE_ROW in a row that holds no znode. */
  acl: 4,
  snapshotNumber: 5,
  /** The slot of a whole annex; that of a short one, negated; or NO_SLOT. */
  annex: 6,
  /** The next child of its parent. The last child has the parent here, negated. */
  next: 7,
  /** The child before it. The first child has the last one here. */
  previous: 8,
  dataSlot: 9,
  /** High half: the data's code. Low half: the length of the path, or 0 if that is kept elsewhere. */
  lengths: 10,
  path: 11,
} as const;

export const FREE_ROW = -1;
export const PATH_LENGTH_MASK = 0xffff;
/** Without the path. */
export const ROW_BYTES = 44;

export const AnnexNumber = { mzxid: 0, mtime: 1, kind: 3, pzxid: 4, childrenCreated: 5 } as const;
export const AnnexWord = { version: 4, aversion: 5, firstChild: 12, numChildren: 13 } as const;
/** Up to `version`. */
export const SHORT_ANNEX_BYTES = 20;
export const ANNEX_BYTES = 56;
