/* Between a stored file and one on disk. The caller has pinned the entry. */
import * as fs from 'node:fs';
import { BLOCK_BYTES, FOLDER_LIMITS } from '../limits.ts';
import { ChunkReader } from '../local/chunk-reader.ts';
import { readAt, writeAll } from '../local/files.ts';
import type { LocalFolders } from '../local/local-folders.ts';
import { pace } from '../pace.ts';
import { blocksIn, changedBlocks, type Entry } from '../state/entry.ts';
import type { Store } from '../state/store.ts';

const { chunkBytes } = FOLDER_LIMITS;
const STORED = Buffer.allocUnsafe(chunkBytes);
const ON_DISK = Buffer.allocUnsafe(chunkBytes);

function stored(store: Store, entry: Entry, offset: number, lengthMax: number): Buffer {
  const length = Math.min(lengthMax, entry.size - offset);
  store.read(entry, offset / BLOCK_BYTES, STORED.subarray(0, blocksIn(length) * BLOCK_BYTES));
  return STORED.subarray(0, length);
}

/** The stored chunk at `offset`, if the file has other bytes there. It is valid until the next call. */
export function differenceAt(store: Store, entry: Entry, file: number | undefined, offset: number) {
  const bytes = stored(store, entry, offset, chunkBytes);
  const found =
    file === undefined ? bytes : readAt(file, ON_DISK.subarray(0, bytes.length), offset);
  return found.equals(bytes) ? undefined : bytes;
}

export async function isEqual(store: Store, entry: Entry, file: number): Promise<boolean> {
  if (fs.fstatSync(file).size !== entry.size) return false;
  return compare(store, entry, file, () => 'stop');
}

/** True if the file has the bytes that the store has published. It pins the entry itself. */
export async function isPublished(local: LocalFolders, store: Store | undefined, path: string) {
  const entry = store?.tree.published(path);
  if (store === undefined || entry?.kind !== 'file') return false;
  const unpin = store.pin([entry]);
  let file: number | undefined;
  try {
    file = local.open(path);
    return file !== undefined && (await isEqual(store, entry, file));
  } finally {
    if (file !== undefined) fs.closeSync(file);
    unpin();
  }
}

/** Calls back with each stored chunk that the file lacks. Returns false if that has stopped it. */
async function compare(
  store: Store,
  entry: Entry,
  file: number,
  onDifference: (bytes: Buffer, offset: number) => 'stop' | void,
): Promise<boolean> {
  const reader = new ChunkReader(file);
  try {
    for (let offset = 0; offset < entry.size; offset += chunkBytes) {
      const bytes = stored(store, entry, offset, chunkBytes);
      const differs = !reader.read(ON_DISK.subarray(0, bytes.length), offset).equals(bytes);
      if (differs && onDifference(bytes, offset) === 'stop') return false;
      await pace();
    }
    return true;
  } finally {
    reader.close();
  }
}

/** Writes what differs. @param base the entry that the file equals, if that is known */
export async function update(store: Store, entry: Entry, file: number, base: Entry | undefined) {
  const { size } = fs.fstatSync(file);
  if (size !== entry.size) fs.ftruncateSync(file, entry.size);
  if (base !== undefined || size === 0) {
    for (const { first, count } of changedBlocks(base, entry, chunkBytes / BLOCK_BYTES)) {
      const offset = first * BLOCK_BYTES;
      writeAll(file, stored(store, entry, offset, count * BLOCK_BYTES), offset);
      await pace();
    }
    return;
  }
  await compare(store, entry, file, (bytes, offset) => writeAll(file, bytes, offset));
}
