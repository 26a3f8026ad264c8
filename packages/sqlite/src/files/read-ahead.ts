import type { FileHandle } from 'node:fs/promises';
import { UPKEEP_LIMITS } from './limits.ts';

const PIECE_BYTES = 32 * 1024;

/** The bytes are not needed, so all pieces share one buffer. */
let pieces: Buffer[] | undefined;

/**
 * Keeps the next part of a reused WAL in the page cache. Frames are not aligned with
 * the system's pages, so a commit would otherwise wait for the disk to read what it overwrites.
 */
export class ReadAhead {
  readonly #wal: Pick<FileHandle, 'readv'>;
  #writtenBytes = 0;
  #readBytes = 0;
  #isReading = false;

  constructor(wal: Pick<FileHandle, 'readv'>) {
    this.#wal = wal;
  }

  /** @param bytes the used part of the WAL */
  onWritten(bytes: number): void {
    const { readAheadBytes } = UPKEEP_LIMITS;
    if (bytes < this.#writtenBytes || bytes > this.#readBytes) this.#readBytes = bytes;
    this.#writtenBytes = bytes;
    if (this.#isReading || this.#readBytes - bytes >= readAheadBytes) return;
    pieces ??= new Array<Buffer>(readAheadBytes / PIECE_BYTES).fill(Buffer.alloc(PIECE_BYTES));
    const onEnd = (): void => {
      this.#isReading = false;
    };
    this.#isReading = true;
    this.#wal.readv(pieces, this.#readBytes).then(onEnd, onEnd);
    this.#readBytes += readAheadBytes;
  }
}
