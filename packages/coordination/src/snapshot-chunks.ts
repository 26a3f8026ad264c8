import { JuteWriter } from '@bellwether/protocol';
import { assert } from './assert.ts';
import { SNAPSHOT_CHUNK_BYTES_MAX } from './limits.ts';
import { ChunkKind } from './snapshot-records.ts';

const NO_BYTES = new Uint8Array(0);
const NO_VIEW = new DataView(NO_BYTES.buffer);

/**
 * Packs records into chunks of limited size. Chunk buffers are reused, because fresh ones would
 * fragment memory between the pages of a growing tree.
 */
export class SnapshotChunks {
  /** Write the next record here, then call `commit`. */
  readonly record = new JuteWriter(4096);
  /** A view of the current chunk, for use with `reserve`. */
  view = NO_VIEW;
  private bytes = NO_BYTES;
  /** 0 while no chunk is being filled. */
  private length = 0;
  private readonly bytesMax: number;
  private readonly ready: Uint8Array<ArrayBuffer>[] = [];
  private lent: ArrayBuffer | undefined;
  private spare: ArrayBuffer | undefined;

  /** @param bytesMax maximum chunk size, at most SNAPSHOT_CHUNK_BYTES_MAX */
  constructor(bytesMax: number) {
    assert(bytesMax > 1 && bytesMax <= SNAPSHOT_CHUNK_BYTES_MAX, 'chunks are within their limit');
    this.bytesMax = bytesMax;
  }

  /** Reserves space for a record and returns its offset in `view`; undefined if it is too large. */
  reserve(bytes: number): number | undefined {
    if (this.length + bytes > this.bytesMax) this.flush();
    if (bytes >= this.bytesMax) return undefined;
    if (this.length === 0) this.begin(ChunkKind.records);
    this.length += bytes;
    return this.length - bytes;
  }

  /** Appends the contents of `record`. */
  commit(): void {
    const record = this.record.view();
    const at = this.reserve(record.length);
    if (at === undefined) this.cut(record);
    else this.bytes.set(record, at);
    this.record.reset();
  }

  /** Completes the current chunk. */
  flush(): void {
    if (this.length === 0) return;
    this.ready.push(this.bytes.subarray(0, this.length));
    this.bytes = NO_BYTES;
    this.view = NO_VIEW;
    this.length = 0;
  }

  /** Returns the oldest complete chunk. The previous chunk's buffer may now be reused. */
  next(): Uint8Array | undefined {
    const chunk = this.ready.shift();
    // A finished snapshot retains no memory.
    this.spare = chunk === undefined ? undefined : (this.lent ?? this.spare);
    this.lent = chunk?.buffer;
    return chunk;
  }

  get hasReady(): boolean {
    return this.ready.length > 0;
  }

  private begin(kind: number): void {
    const memory = this.spare ?? new ArrayBuffer(this.bytesMax);
    this.spare = undefined;
    this.bytes = new Uint8Array(memory);
    this.view = new DataView(memory);
    this.bytes[0] = kind;
    this.length = 1;
  }

  private cut(record: Uint8Array): void {
    const pieceBytes = this.bytesMax - 1;
    for (let from = 0; from < record.length; from += pieceBytes) {
      const piece = record.subarray(from, from + pieceBytes);
      this.begin(from + piece.length === record.length ? ChunkKind.lastPiece : ChunkKind.piece);
      this.bytes.set(piece, this.length);
      this.length += piece.length;
      this.flush();
    }
  }
}
