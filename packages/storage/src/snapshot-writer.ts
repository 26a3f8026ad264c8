import type { SnapshotMetadata } from '@bellwether/raft';
import { assert } from './assert.ts';
import type { File, FileSystem, OnDone } from './file-system.ts';
import { PacedFlush } from './paced-flush.ts';
import {
  CHUNK_HEADER_BYTES,
  encodeChunkHeader,
  encodeFooter,
  encodeSnapshotHeader,
} from './snapshot-format.ts';

export interface SnapshotWriterOptions {
  readonly fileSystem: FileSystem;
  readonly clusterId: string;
  readonly metadata: SnapshotMetadata;
  readonly temporaryPath: string;
  readonly chunkBytesMax: number;
  /** Renames the flushed file and makes it the newest snapshot. May throw. */
  readonly onFlushed: (writer: SnapshotWriter) => void;
}

/**
 * Writes one local or received snapshot, which counts only once commit() has completed. Write
 * errors are thrown unchanged. Call abort() then; the log continues without this snapshot.
 */
export class SnapshotWriter {
  readonly metadata: SnapshotMetadata;
  readonly temporaryPath: string;
  readonly #options: SnapshotWriterOptions;
  readonly #file: File;
  readonly #flush: PacedFlush;
  #position = 0;
  #chunks = 0;
  #dataBytes = 0;
  #state: 'writing' | 'committing' | 'done' = 'writing';

  constructor(options: SnapshotWriterOptions) {
    this.#options = options;
    this.metadata = options.metadata;
    this.temporaryPath = options.temporaryPath;
    this.#file = options.fileSystem.open(options.temporaryPath, 'create');
    this.#flush = new PacedFlush(this.#file);
    try {
      this.#put(encodeSnapshotHeader(options.clusterId, options.metadata));
    } catch (error) {
      this.abort();
      throw error;
    }
  }

  /** Committed or aborted. */
  get isDone(): boolean {
    return this.#state === 'done';
  }

  /**
   * Appends one chunk, whose boundaries are preserved. Blocks for the copy, but not for a flush.
   */
  write(chunk: Uint8Array): void {
    assert(this.#state === 'writing', 'write() comes before commit() and abort()');
    assert(chunk.length <= this.#options.chunkBytesMax, 'a chunk stays below its maximum');
    const header = encodeChunkHeader(chunk, this.#chunks);
    assert(header.length === CHUNK_HEADER_BYTES, 'chunk headers have one length');
    this.#put(header);
    this.#put(chunk);
    this.#chunks += 1;
    this.#dataBytes += chunk.length;
    this.#flush.onWritten(chunk.length);
  }

  /** Calls back when the disk has nearly caught up, unless commit() or abort() comes first. */
  whenRoom(onRoom: () => void): void {
    this.#flush.whenRoom(onRoom);
  }

  /**
   * Makes the snapshot durable, and then the log's newest unless one with a higher index exists. If
   * `onDone` receives an error, the snapshot is gone, as after abort().
   */
  commit(onDone: OnDone): void {
    assert(this.#state === 'writing', 'commit() comes once, and not after abort()');
    this.#state = 'committing';
    try {
      this.#put(encodeFooter(this.#chunks, this.#dataBytes));
      this.#flush.finish((error) => this.#onFlushed(error, onDone));
    } catch (error) {
      this.#onFlushed(error as Error, onDone);
    }
  }

  /** Discards the snapshot, unless commit() has completed. A pending onDone is not called. */
  abort(): void {
    if (this.#state === 'done') return;
    this.#state = 'done';
    this.#flush.cancel();
    this.#file.close();
    this.#options.fileSystem.remove(this.temporaryPath);
  }

  #onFlushed(error: Error | undefined, onDone: OnDone): void {
    if (this.#state === 'done') return;
    this.#state = 'done';
    this.#file.close();
    onDone(error === undefined ? this.#name() : this.#discard(error));
  }

  #name(): Error | undefined {
    try {
      this.#options.onFlushed(this);
      return undefined;
    } catch (error) {
      return this.#discard(error as Error);
    }
  }

  #discard(error: Error): Error {
    try {
      this.#options.fileSystem.remove(this.temporaryPath);
    } catch {
      // The first error is more informative. The file is removed at the next start.
    }
    return error;
  }

  #put(bytes: Uint8Array): void {
    this.#file.write(bytes, this.#position);
    this.#position += bytes.length;
  }
}
