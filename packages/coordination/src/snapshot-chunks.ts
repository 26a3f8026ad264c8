import { JuteWriter } from '@bellwether/protocol';
import { assert } from './assert.ts';
import { SNAPSHOT_CHUNK_BYTES_MAX } from './limits.ts';
import { ChunkKind } from './snapshot-records.ts';

const NO_BYTES = new Uint8Array(0);
const NO_VIEW = new DataView(NO_BYTES.buffer);

/**
 * Cuts a sequence of records into chunks that are not too long. They are lent, and their memory is
 * used again: new memory for each would leave holes between the pages of a tree that grows meanwhile.
 */
export class SnapshotChunks {
  /** The next record is written here, then `commit` is called. */
  readonly record = new JuteWriter(4096);
  /** Of the chunk that is being filled, for `reserve`. */
  view = NO_VIEW;
  private bytes = NO_BYTES;
  /** 0 while no chunk is being filled. */
  private length = 0;
  private readonly bytesMax: number;
  private readonly ready: Uint8Array<ArrayBuffer>[] = [];
  private lent: ArrayBuffer | undefined;
  private spare: ArrayBuffer | undefined;

  /** @param bytesMax of a chunk: SNAPSHOT_CHUNK_BYTES_MAX, or less to be given more of them */
  constructor(bytesMax: number) {
    assert(bytesMax > 1 && bytesMax <= SNAPSHOT_CHUNK_BYTES_MAX, 'chunks are within their limit');
    this.bytesMax = bytesMax;
  }

  /** Where in `view` the caller writes a record of this length; undefined when no chunk can hold it. */
  reserve(bytes: number): number | undefined {
    if (this.length + bytes > this.bytesMax) this.flush();
    if (bytes >= this.bytesMax) return undefined;
    if (this.length === 0) this.begin(ChunkKind.records);
    this.length += bytes;
    return this.length - bytes;
  }

  /** Takes over the record that was written. */
  commit(): void {
    const record = this.record.view();
    const at = this.reserve(record.length);
    if (at === undefined) this.cut(record);
    else this.bytes.set(record, at);
    this.record.reset();
  }

  /** Makes a chunk of what has come since the last one. */
  flush(): void {
    if (this.length === 0) return;
    this.ready.push(this.bytes.subarray(0, this.length));
    this.bytes = NO_BYTES;
    this.view = NO_VIEW;
    this.length = 0;
  }

  /** The oldest chunk that is full, or was flushed. The one before it may be overwritten from now on. */
  next(): Uint8Array | undefined {
    const chunk = this.ready.shift();
    // A snapshot that is over keeps no memory.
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
