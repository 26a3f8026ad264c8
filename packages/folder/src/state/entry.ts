/* What is known of one name. Entries are immutable, so keeping one keeps that version of its file. */
import { BLOCK_BYTES } from '../limits.ts';

export const KINDS = ['file', 'directory', 'symlink', 'hardLink'] as const;

export interface Attributes {
  readonly kind: (typeof KINDS)[number];
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly mtimeUs: number;
  /** 0 for anything but a file. */
  readonly size: number;
  /** A symbolic link's text, or the path of the file for which a hard link is another name. */
  readonly target: string;
}

/** The slot and the checksum of each block, in turn. Slot 0, or none, stands for zeros. */
export type Blocks = ArrayLike<number>;

/** Blocks in pieces of `LEAF_BLOCKS`, so that a change copies little. */
type Leaves = readonly (Blocks | undefined)[];

export interface Entry extends Attributes {
  /** A file of one block has just its slot here, because `sum` is then its checksum. */
  readonly leaves: Leaves | number;
  /** Of the blocks' checksums and positions. */
  readonly sum: number;
}

const LEAF_BLOCKS = 256;
/** A longer leaf takes less memory as a typed array. */
const PLAIN_LENGTH_MAX = 32;

export const blocksIn = (bytes: number): number => Math.ceil(bytes / BLOCK_BYTES);

function fieldOf({ leaves, sum }: Entry, block: number, field: 0 | 1): number {
  if (typeof leaves === 'number') return block > 0 ? 0 : field === 0 ? leaves : sum;
  return leaves[Math.floor(block / LEAF_BLOCKS)]?.[2 * (block % LEAF_BLOCKS) + field] ?? 0;
}

export const leavesOf = ({ leaves, sum }: Entry): Leaves =>
  typeof leaves === 'number' ? [[leaves, sum]] : leaves;

export const slotOf = (entry: Entry, block: number): number => fieldOf(entry, block, 0);

export const checksumOf = (entry: Entry, block: number): number => fieldOf(entry, block, 1);

export const isSame = (a: Attributes, b: Attributes): boolean =>
  a.kind === b.kind &&
  a.mode === b.mode &&
  a.uid === b.uid &&
  a.gid === b.gid &&
  a.mtimeUs === b.mtimeUs &&
  a.size === b.size &&
  a.target === b.target;

function entryOf(from: Attributes, leaves: Entry['leaves'], sum: number): Entry {
  const { kind, mode, uid, gid, mtimeUs, size, target } = from;
  if (size <= BLOCK_BYTES && typeof leaves !== 'number') leaves = leaves[0]?.[0] ?? 0;
  return { kind, mode, uid, gid, mtimeUs, size, target, leaves, sum };
}

/** A file keeps the blocks that its new size covers. */
export function withAttributes(old: Entry | undefined, attributes: Attributes): Entry {
  if (old === undefined || attributes.size === 0) return entryOf(attributes, 0, 0);
  const count = blocksIn(attributes.size);
  if (count >= blocksIn(old.size)) return entryOf(attributes, old.leaves, old.sum);
  const leaves = leavesOf(old).slice(0, Math.ceil(count / LEAF_BLOCKS));
  const last = Math.floor(count / LEAF_BLOCKS);
  if (last < leaves.length) leaves[last] = resized(leaves[last], 2 * (count % LEAF_BLOCKS));
  let { sum } = old;
  for (let block = count; block < blocksIn(old.size); block++)
    sum = (sum - termOf(block, checksumOf(old, block))) | 0;
  return entryOf(attributes, leaves, sum);
}

export function withBlocks(old: Entry, first: number, blocks: Blocks): Entry {
  const end = first + blocks.length / 2;
  const kept = leavesOf(old);
  const leaves = kept.concat(
    new Array(Math.max(0, Math.ceil(end / LEAF_BLOCKS) - kept.length)).fill(undefined),
  );
  let { sum } = old;
  for (let block = first; block < end;) {
    const at = Math.floor(block / LEAF_BLOCKS);
    const leafEnd = Math.min(end, (at + 1) * LEAF_BLOCKS);
    const leaf = resized(
      leaves[at],
      Math.max(leaves[at]?.length ?? 0, 2 * (leafEnd - at * LEAF_BLOCKS)),
    );
    for (; block < leafEnd; block++) {
      const [from, to] = [2 * (block - first), 2 * (block % LEAF_BLOCKS)];
      sum = (sum - termOf(block, leaf[to + 1]!) + termOf(block, blocks[from + 1]!)) | 0;
      leaf[to] = blocks[from]!;
      leaf[to + 1] = blocks[from + 1]!;
    }
    leaves[at] = leaf;
  }
  return entryOf(old, leaves, sum);
}

/** A copy without spare capacity, which would double the memory of a small file. */
function resized(old: Blocks | undefined, length: number): number[] | Int32Array {
  const leaf =
    length > PLAIN_LENGTH_MAX ? new Int32Array(length) : new Array<number>(length).fill(0);
  for (let at = Math.min(length, old?.length ?? 0) - 1; at >= 0; at--) leaf[at] = old![at]!;
  return leaf;
}

const termOf = (block: number, checksum: number): number => Math.imul(checksum, 2 * block + 1);

/** What `sum` must be. */
export function sumOf(entry: Entry): number {
  let sum = 0;
  for (let block = 0; block < blocksIn(entry.size); block++)
    sum = (sum + termOf(block, checksumOf(entry, block))) | 0;
  return sum;
}

/** The runs of blocks in `entry` that are not those of `old`, each of at most `countMax`. */
export function* changedBlocks(
  old: Entry | undefined,
  entry: Entry,
  countMax: number,
): Generator<{ readonly first: number; readonly count: number }> {
  const base = old ?? entryOf(entry, 0, 0);
  const [baseLeaves, leaves] = [leavesOf(base), leavesOf(entry)];
  const differs = (block: number): boolean =>
    slotOf(base, block) !== slotOf(entry, block) ||
    checksumOf(base, block) !== checksumOf(entry, block);
  const end = blocksIn(entry.size);
  for (let block = 0; block < end;) {
    const at = Math.floor(block / LEAF_BLOCKS);
    const first = block;
    if (baseLeaves[at] === leaves[at]) block = (at + 1) * LEAF_BLOCKS;
    else if (!differs(block)) block += 1;
    else {
      while (block < end && block - first < countMax && differs(block)) block += 1;
      yield { first, count: block - first };
    }
  }
}

export function blocksOf(entry: Entry, first: number, count: number): Blocks {
  const blocks: number[] = [];
  for (let block = first; block < first + count; block++)
    blocks.push(slotOf(entry, block), checksumOf(entry, block));
  return blocks;
}
