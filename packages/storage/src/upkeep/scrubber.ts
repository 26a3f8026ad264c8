import { readError, StorageError } from '../errors.ts';
import type { File, FileSystem, OnRead } from '../file-system.ts';
import { SCRUB_PIECE_BYTES } from '../limits.ts';
import type { FileCheck } from './file-checks.ts';

/** One file to be checked. */
export interface ScrubTarget {
  readonly fileSystem: FileSystem;
  readonly path: string;
  /** False once the file was removed or replaced, or is known to be damaged. */
  isWanted(): boolean;
  check(size: number): FileCheck;
  onDamage(error: StorageError): void;
}

/** The pace of the background check of a node's files. */
export interface ScrubPace {
  /** The pause before each pass over all files; Infinity turns the scrub off. */
  readonly intervalMs: number;
  /** The read rate during a pass. */
  readonly bytesPerSecond: number;
}

/** The scrubber's progress since the node started. */
export interface ScrubProgress {
  /** Complete passes over all files. */
  readonly passes: number;
  readonly bytes: number;
}

interface Reading {
  readonly target: ScrubTarget;
  readonly file: File;
  readonly check: FileCheck;
  position: number;
}

/** The unused part of the budget that is carried over, in ms. */
const BURST_MS = 100;
/** Codes of a file that was deleted or is unreadable. Other errors say nothing about the file. */
const LOST: ReadonlySet<unknown> = new Set(['ENOENT', 'EIO', 'EBADMSG', 'EUCLEAN']);

/** Verifies files in the background, with one small read at a time. */
export class Scrubber {
  readonly #targets: () => readonly ScrubTarget[];
  readonly #pace: ScrubPace;
  #buffer: Uint8Array | undefined;
  /** The files that remain in this pass; undefined between passes. */
  #left: ScrubTarget[] | undefined;
  #reading: Reading | undefined;
  #isWaiting = false;
  #isStopped = false;
  #nowMs: number;
  /** The earliest time of the next read. */
  #dueMs: number;
  #passes = 0;
  #bytes = 0;

  /** @param targets called at the start of each pass */
  constructor(targets: () => readonly ScrubTarget[], pace: ScrubPace, nowMs: number) {
    this.#targets = targets;
    this.#pace = pace;
    this.#nowMs = nowMs;
    this.#dueMs = nowMs + pace.intervalMs;
  }

  get progress(): ScrubProgress {
    return { passes: this.#passes, bytes: this.#bytes };
  }

  /** Call this often: the pace is based on these times. */
  tick(nowMs: number): void {
    this.#nowMs = nowMs;
    if (nowMs < this.#dueMs || this.#isWaiting || this.#isStopped) return;
    this.#dueMs = Math.max(this.#dueMs, nowMs - BURST_MS);
    if (this.#reading === undefined) this.#openNext();
    this.#read();
  }

  stop(): void {
    this.#isStopped = true;
    this.#endFile();
  }

  #openNext(): void {
    this.#left ??= this.#targets().toReversed();
    const target = this.#left.pop();
    if (target === undefined) return this.#endPass();
    if (!target.isWanted()) return;
    let file: File | undefined;
    try {
      file = target.fileSystem.open(target.path, 'read');
      this.#reading = { target, file, check: target.check(file.size()), position: 0 };
      this.#reading.check.next();
    } catch (error) {
      file?.close();
      this.#onFailed(target, 0, error);
    }
  }

  #endPass(): void {
    this.#left = undefined;
    this.#buffer = undefined;
    this.#passes += 1;
    this.#dueMs = this.#nowMs + this.#pace.intervalMs;
  }

  #read(): void {
    const reading = this.#reading;
    if (reading === undefined) return;
    const buffer = (this.#buffer ??= alignedBytes(SCRUB_PIECE_BYTES));
    this.#dueMs += (buffer.length / this.#pace.bytesPerSecond) * 1000;
    this.#isWaiting = true;
    readPiece(reading, buffer, (error, count) => {
      this.#isWaiting = false;
      if (this.#isStopped) return;
      if (error === undefined) this.#take(reading, buffer.subarray(0, count));
      else this.#onFailed(reading.target, reading.position, error);
      if (reading.file.readUncached !== undefined && this.#dueMs <= this.#nowMs) this.#read();
    });
  }

  #take(reading: Reading, piece: Uint8Array): void {
    this.#bytes += piece.length;
    try {
      if (!reading.target.isWanted() || reading.check.next(piece).done === true) this.#endFile();
      reading.position += piece.length;
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.#onFailed(reading.target, reading.position, error);
    }
  }

  #onFailed(target: ScrubTarget, offset: number, cause: unknown): void {
    this.#endFile();
    const isLost = LOST.has((cause as { code?: unknown }).code);
    const error = isLost ? readError(target.path, offset, cause) : cause;
    if (error instanceof StorageError && target.isWanted()) target.onDamage(error);
  }

  #endFile(): void {
    this.#reading?.file.close();
    this.#reading = undefined;
  }
}

function readPiece({ file, position }: Reading, buffer: Uint8Array, onRead: OnRead): void {
  if (file.readUncached !== undefined) return file.readUncached(buffer, position, onRead);
  let count: number;
  try {
    count = file.read(buffer, position);
  } catch (error) {
    return onRead(error as Error, 0);
  }
  onRead(undefined, count);
}

/** Direct I/O needs a buffer at a page boundary, and V8 maps whole pages for a resizable one. */
function alignedBytes(length: number): Uint8Array {
  const memory: ArrayBuffer = Reflect.construct(ArrayBuffer, [length, { maxByteLength: length }]);
  return new Uint8Array(memory, 0, length);
}
