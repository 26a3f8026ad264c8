import { fstatSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { StateDamaged } from '@bellwether/cluster';
import { FILE_LIMITS } from '../limits.ts';
import {
  type FileSet,
  FRAME_HEADER_BYTES,
  WAL_HEADER_BYTES,
  type WalPosition,
} from './file-set.ts';
import type { Pin } from './pin.ts';

/**
 * The database as of one commit, read as an ordinary SQLite file without a temporary copy.
 *
 * A page comes from its last frame up to that commit, or else from the database file. The pin keeps
 * both in place: the WAL is not reused, and checkpoints write only pages that have such a frame.
 * The file alone is not enough even after a checkpoint, which skips pages that have later frames.
 */
export class Snapshot {
  readonly bytes: number;
  readonly #files: FileSet;
  readonly #pin: Pin | undefined;
  readonly #position: WalPosition;
  #endedBy: Error | undefined;

  /**
   * No other thread may be writing to the database.
   *
   * @param pin undefined if nothing will be committed any more
   */
  constructor(files: FileSet, pin: Pin | undefined) {
    this.#files = files;
    this.#pin = pin;
    this.#position = files.position();
    const { frames, backfilled, pages } = this.#position;
    this.bytes = backfilled < frames ? pages * files.pageBytes : fstatSync(files.database.fd).size;
  }

  /**
   * A chunk is valid until the next is requested.
   *
   * @throws the reason given to `end`; StateDamaged; system errors
   */
  async *chunks(): AsyncGenerator<Uint8Array> {
    const { readBytes, chunkBytesMax } = FILE_LIMITS;
    const buffer = Buffer.allocUnsafeSlow(readBytes);
    try {
      const offsets = await this.#findPagesInWal(buffer);
      for (let start = 0; start < this.bytes; start += readBytes) {
        const block = buffer.subarray(0, this.bytes - start);
        await this.#read(block, start, offsets);
        for (let at = 0; at < block.length; at += chunkBytesMax) {
          if (this.#endedBy !== undefined) throw this.#endedBy;
          yield block.subarray(at, at + chunkBytesMax);
        }
      }
    } catch (error) {
      throw this.#endedBy ?? error;
    }
  }

  /** Releases the pin. Chunks that have not been yielded are lost. */
  end(reason: Error): void {
    if (this.#endedBy !== undefined) return;
    this.#endedBy = reason;
    this.#pin?.release();
  }

  /** Maps page numbers to the offsets of their contents in the WAL. */
  async #findPagesInWal(buffer: Buffer): Promise<ReadonlyMap<number, number>> {
    const { frames, backfilled } = this.#position;
    const frameBytes = FRAME_HEADER_BYTES + this.#files.pageBytes;
    const framesPerRead = Math.floor(buffer.length / frameBytes);
    const offsets = new Map<number, number>();
    for (let frame = backfilled; frame < frames; frame += framesPerRead) {
      const start = WAL_HEADER_BYTES + frame * frameBytes;
      const part = buffer.subarray(0, Math.min(framesPerRead, frames - frame) * frameBytes);
      await this.#readWal(part, start);
      for (let at = 0; at < part.length; at += frameBytes) {
        offsets.set(part.readUInt32BE(at), start + at + FRAME_HEADER_BYTES);
      }
    }
    return offsets;
  }

  async #read(block: Buffer, start: number, offsets: ReadonlyMap<number, number>): Promise<void> {
    const { database, pageBytes } = this.#files;
    // The file ends before pages that exist only in the WAL.
    block.fill(0, await readAt(database, block, start));
    const reads: Promise<void>[] = [];
    for (let at = 0; at < block.length; at += pageBytes) {
      const offset = offsets.get((start + at) / pageBytes + 1);
      if (offset === undefined) continue;
      reads.push(this.#readWal(block.subarray(at, at + pageBytes), offset));
    }
    await Promise.all(reads);
  }

  async #readWal(target: Buffer, position: number): Promise<void> {
    if ((await readAt(this.#files.wal, target, position)) === target.length) return;
    throw new StateDamaged(`${this.#files.path}-wal has been truncated`);
  }
}

/** Fills `target`, unless the file ends first. Returns the number of bytes read. */
async function readAt(file: FileHandle, target: Buffer, position: number): Promise<number> {
  let filled = 0;
  while (filled < target.length) {
    const { bytesRead } = await file.read(
      target,
      filled,
      target.length - filled,
      position + filled,
    );
    if (bytesRead === 0) break;
    filled += bytesRead;
  }
  return filled;
}
