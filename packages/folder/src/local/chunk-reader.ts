import * as fs from 'node:fs';
import { FOLDER_LIMITS } from '../limits.ts';
import { readAt } from './files.ts';

const { chunkBytes } = FOLDER_LIMITS;
const SECTOR_BYTES = 512;
const ZEROS = Buffer.alloc(chunkBytes);
/** Direct I/O needs aligned memory, and V8 gives a resizable buffer whole pages. */
const ALIGNED = Buffer.from(new ArrayBuffer(chunkBytes, { maxByteLength: chunkBytes }));

/**
 * Reads a file in order, and its holes with direct I/O. Otherwise the kernel would fill the page
 * cache with their zeros, which can take seconds for each GiB.
 *
 * The file's number of blocks only chooses the way to read. It proves no hole, because it can lag
 * behind a write.
 */
export class ChunkReader {
  readonly #descriptor: number;
  #direct: number | 'unopened' | 'unusable' = 'unopened';
  #isInHole = false;

  constructor(descriptor: number) {
    this.#descriptor = descriptor;
  }

  /** As `readAt`. The caller must not change the result. */
  read(into: Buffer, position: number): Buffer {
    const isWhole = into.length === chunkBytes;
    if (this.#isInHole && isWhole && this.#hasZerosAt(position)) return ZEROS;
    const bytes = readAt(this.#descriptor, into, position);
    this.#isInHole = this.#direct !== 'unusable' && bytes.equals(ZEROS);
    return bytes;
  }

  close(): void {
    if (typeof this.#direct === 'number') fs.closeSync(this.#direct);
    this.#direct = 'unusable';
  }

  #hasZerosAt(position: number): boolean {
    try {
      if (this.#direct === 'unopened') this.#direct = this.#open();
      if (this.#direct === 'unusable') return false;
      return readAt(this.#direct, ALIGNED, position).equals(ZEROS);
    } catch {
      // Not every file system has direct I/O. The ordinary read reports any other fault.
      this.close();
      return false;
    }
  }

  /** Zeros that have been written would come from the disk, and be flushed to it first. */
  #open(): number | 'unusable' {
    const { blocks, size } = fs.fstatSync(this.#descriptor);
    if (blocks * SECTOR_BYTES > size / 2) return 'unusable';
    const { O_RDONLY, O_DIRECT } = fs.constants;
    return fs.openSync(`/proc/self/fd/${this.#descriptor}`, O_RDONLY | O_DIRECT);
  }
}
