import { PERSISTENT } from '../znode-kind.ts';
import { AnnexNumber, AnnexWord, RowNumber, RowWord } from './layout.ts';
import { NO_SLOT, offsetOf, type Page, type Slab } from './slab.ts';

/**
 * Indexes into the result of `stampsOf`. The 53-bit fields, up to `childrenCreated`, are hashed in
 * this order.
 */
export const Stamp = {
  czxid: 0,
  mzxid: 1,
  pzxid: 2,
  ctime: 3,
  mtime: 4,
  kind: 5,
  childrenCreated: 6,
  version: 7,
  aversion: 8,
  numChildren: 9,
} as const;

const STAMPS = new Float64Array(Object.keys(Stamp).length);

interface RowPlace {
  readonly store: { readonly annexes: Slab };
  readonly page: Page;
  readonly offset: number;
}

/**
 * Reads all numeric fields of a znode at once; the result is valid until the next call. Each Row
 * getter would look up the annex again and box numbers beyond 31 bits.
 */
export function stampsOf({ store, page, offset }: RowPlace): Float64Array {
  const row = offset >> 3;
  const czxid = page.numbers[row + RowNumber.czxid]!;
  STAMPS[Stamp.czxid] = STAMPS[Stamp.mzxid] = STAMPS[Stamp.pzxid] = czxid;
  STAMPS[Stamp.ctime] = STAMPS[Stamp.mtime] = page.numbers[row + RowNumber.ctime]!;
  STAMPS[Stamp.kind] = PERSISTENT;
  STAMPS[Stamp.childrenCreated] = STAMPS[Stamp.numChildren] = 0;
  STAMPS[Stamp.version] = STAMPS[Stamp.aversion] = 0;
  const annex = page.words[2 * row + RowWord.annex]!;
  if (annex === NO_SLOT) return STAMPS;
  const { numbers, words } = store.annexes.pageOf(Math.abs(annex));
  const at = offsetOf(Math.abs(annex)) >> 3;
  STAMPS[Stamp.mzxid] = numbers[at + AnnexNumber.mzxid]!;
  STAMPS[Stamp.mtime] = numbers[at + AnnexNumber.mtime]!;
  STAMPS[Stamp.version] = words[2 * at + AnnexWord.version]!;
  if (annex < NO_SLOT) return STAMPS;
  STAMPS[Stamp.pzxid] = numbers[at + AnnexNumber.pzxid]!;
  STAMPS[Stamp.kind] = numbers[at + AnnexNumber.kind]!;
  STAMPS[Stamp.childrenCreated] = numbers[at + AnnexNumber.childrenCreated]!;
  STAMPS[Stamp.aversion] = words[2 * at + AnnexWord.aversion]!;
  STAMPS[Stamp.numChildren] = words[2 * at + AnnexWord.numChildren]!;
  return STAMPS;
}
