import type { LogIndex } from '@bellwether/raft';
import { assert } from './assert.ts';
import { readError } from './errors.ts';
import type { File, FileSystem } from './file-system.ts';
import { OFFSET_BLOCKS_KEPT } from './limits.ts';

const BLOCK_BITS = 10;
const BLOCK_MASK = (1 << BLOCK_BITS) - 1;

/**
 * Offset blocks of removed segments. They are in the old generation, so only a full collection
 * would free them.
 */
const spareBlocks: Uint32Array[] = [];

/**
 * One segment in memory: its file, and the offsets of its live entries. Those are consecutive,
 * because a conflict removes all entries from one index on.
 */
export class Segment {
  readonly sequence: number;
  readonly path: string;
  /** The first live entry; meaningless while count is 0. */
  firstIndex: LogIndex = 0;
  count = 0;
  /** Bytes of the header and batches, excluding preallocated space. */
  usedBytes: number;
  isDamaged = false;
  readonly #fileSystem: FileSystem;
  /** The file offset of each entry, in blocks. */
  readonly #offsets: Uint32Array[] = [];
  #file: File | undefined;

  constructor(fileSystem: FileSystem, path: string, sequence: number, usedBytes: number) {
    this.#fileSystem = fileSystem;
    this.path = path;
    this.sequence = sequence;
    this.usedBytes = usedBytes;
  }

  /** Opened read-only, unless `useFile` has provided a writable file. */
  get file(): File {
    this.#file ??= this.#fileSystem.open(this.path, 'read');
    return this.#file;
  }

  /**
   * Fills `buffer` from `position`, and returns the bytes read. Throws `unreadable` on disk errors.
   */
  read(buffer: Uint8Array, position: number): number {
    try {
      return this.file.read(buffer, position);
    } catch (error) {
      throw readError(this.path, position, error);
    }
  }

  useFile(file: File): void {
    this.#file?.close();
    this.#file = file;
  }

  closeFile(): void {
    this.#file?.close();
    this.#file = undefined;
  }

  get lastIndex(): LogIndex {
    return this.firstIndex + this.count - 1;
  }

  add(index: LogIndex, offset: number): void {
    if (this.count === 0) this.firstIndex = index;
    assert(index === this.firstIndex + this.count, 'the entries of a segment are consecutive');
    const block = (this.#offsets[this.count >> BLOCK_BITS] ??=
      spareBlocks.pop() ?? new Uint32Array(BLOCK_MASK + 1));
    block[this.count & BLOCK_MASK] = offset;
    this.count += 1;
  }

  /** Removes all entries, and returns their offset blocks to the pool. */
  clear(): void {
    this.count = 0;
    spareBlocks.push(...this.#offsets.splice(0).slice(0, OFFSET_BLOCKS_KEPT - spareBlocks.length));
  }

  /** Removes the entries from `index` on. */
  cut(index: LogIndex): void {
    this.count = Math.max(0, Math.min(this.count, index - this.firstIndex));
  }

  offsetOf(index: LogIndex): number {
    assert(index >= this.firstIndex, 'the entry is in this segment');
    assert(index <= this.lastIndex, 'the entry is in this segment');
    const place = index - this.firstIndex;
    return this.#offsets[place >> BLOCK_BITS]![place & BLOCK_MASK]!;
  }
}
