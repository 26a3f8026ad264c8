/*
 * The memory layout of a znode. Its row holds the fields that every znode needs, followed by the
 * path. Its annex holds the fields that many never need: a znode gets a short annex on its first
 * setData, and a full one on its first child or setACL, or if it is not persistent.
 */
import type { Slot } from './slab.ts';

/** The slot of a znode's row. It may be reused after the znode is deleted. */
export type ZnodeId = Slot;

/** Offsets of the 8-byte fields, in units of 8 bytes. */
export const RowNumber = { czxid: 0, ctime: 1 } as const;

/** Offsets of the 4-byte fields, in units of 4 bytes. */
export const RowWord = {
  /** The id of the ACL list, or FREE_ROW in an unused row. */
  acl: 4,
  snapshotNumber: 5,
  /** The slot of a full annex, the negated slot of a short one, or NO_SLOT. */
  annex: 6,
  /** The next sibling. For the last child, the negated parent. */
  next: 7,
  /** The previous sibling. For the first child, the last one. */
  previous: 8,
  dataSlot: 9,
  /** High half: the data code. Low half: the path length, or 0 if the path is stored elsewhere. */
  lengths: 10,
  path: 11,
} as const;

export const FREE_ROW = -1;
export const PATH_LENGTH_MASK = 0xffff;
/** Excluding the path. */
export const ROW_BYTES = 44;

export const AnnexNumber = { mzxid: 0, mtime: 1, kind: 3, pzxid: 4, childrenCreated: 5 } as const;
export const AnnexWord = { version: 4, aversion: 5, firstChild: 12, numChildren: 13 } as const;
/** A short annex ends after `version`. */
export const SHORT_ANNEX_BYTES = 20;
export const ANNEX_BYTES = 56;
