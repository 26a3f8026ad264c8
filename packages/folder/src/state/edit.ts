/* The effect of edits, for the store and for the active replica's view of what it has not sent yet. */
import { crc32 } from 'node:zlib';
import { BLOCK_BYTES, FOLDER_LIMITS } from '../limits.ts';
import { blocksIn, type Entry, slotOf, withAttributes, withBlocks } from './entry.ts';
import type { Edit } from './operations.ts';

/** Entries and their blocks. */
export interface Files {
  get(path: string): Entry | undefined;
  /** Fills `into` from the start of a block on. Beyond the file's end it reads zeros. */
  read(entry: Entry, firstBlock: number, into: Buffer): void;
}

export interface EditableFiles extends Files {
  /** Anything below `path` is removed, unless `entry` is a directory. */
  set(path: string, entry: Entry | undefined): void;
  /** Keeps a copy of one block. */
  add(block: Buffer): readonly [slot: number, checksum: number];
}

const ZEROS = Buffer.alloc(BLOCK_BYTES);
const WHOLE = Buffer.alloc(BLOCK_BYTES);

export const checksumOfBlock = (block: Buffer): number => crc32(block) | 0;

/** Returns edits that have the same effect, and no bytes. */
export function edit(files: EditableFiles, change: Edit): readonly Edit[] {
  const { path } = change;
  const old = files.get(path);
  switch (change.type) {
    case 'write':
      return edit(files, storeBlocks(files, old, change));
    case 'put': {
      check(change.size >= 0 && change.size <= FOLDER_LIMITS.bytesMax, change);
      const cleared = old === undefined ? [] : clearTail(files, old, change);
      files.set(path, withAttributes(files.get(path), change));
      return [...cleared, change];
    }
    default:
      replay(files, change);
      return [change];
  }
}

/** Applies one of the results of `edit`. */
export function replay(
  files: Pick<EditableFiles, 'get' | 'set'>,
  change: Exclude<Edit, { type: 'write' }>,
): void {
  const { path } = change;
  if (change.type === 'remove') files.set(path, undefined);
  else if (change.type === 'copy') files.set(path, files.get(change.from));
  else if (change.type === 'put') files.set(path, withAttributes(files.get(path), change));
  else files.set(path, withBlocks(files.get(path)!, change.first, change.blocks));
}

/** A file that shrinks must read as zeros there if it grows again. */
function clearTail(files: EditableFiles, old: Entry, { path, size }: Edit & { type: 'put' }) {
  if (size >= old.size || size % BLOCK_BYTES === 0) return [];
  if (slotOf(old, Math.floor(size / BLOCK_BYTES)) === 0) return [];
  const bytes = ZEROS.subarray(0, Math.min(old.size, blocksIn(size) * BLOCK_BYTES) - size);
  return edit(files, { type: 'write', path, offset: size, bytes });
}

function storeBlocks(
  files: EditableFiles,
  old: Entry | undefined,
  write: Edit & { type: 'write' },
) {
  const { path, offset, bytes } = write;
  const end = offset + bytes.length;
  check(old?.kind === 'file' && offset >= 0 && end <= old.size, write);
  const first = Math.floor(offset / BLOCK_BYTES);
  const blocks: number[] = [];
  for (let start = first * BLOCK_BYTES; start < end; start += BLOCK_BYTES) {
    let block = bytes.subarray(Math.max(0, start - offset), start + BLOCK_BYTES - offset);
    if (block.length < BLOCK_BYTES) {
      files.read(old, start / BLOCK_BYTES, WHOLE);
      block.copy(WHOLE, Math.max(0, offset - start));
      block = WHOLE;
    }
    if (block.equals(ZEROS)) blocks.push(0, 0);
    else blocks.push(...files.add(block));
  }
  return { type: 'blocks', path, first, blocks } as const;
}

function check(isValid: boolean, { type, path }: Edit): asserts isValid {
  if (!isValid) throw new Error(`the folder's data has an invalid ${type} of ${path}`);
}
