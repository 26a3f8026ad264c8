import { StorageError } from '@bellwether/storage';
import { type DiskOperation, FaultyFileSystem } from '@bellwether/storage/testing';
import type { RandomSource } from '../random.ts';
import type { SimulatedThread } from '../thread.ts';

/** The range of flush times, in ms. */
export interface DiskSpeed {
  readonly flushMsMin: number;
  readonly flushMsMax: number;
}

export const DATA_DIRECTORY = '/data';

export const GOOD_DISK: DiskSpeed = { flushMsMin: 0.1, flushMsMax: 2 };

/** A machine's disk, which outlives its processes. */
export class SimulatedDisk {
  fileSystem: FaultyFileSystem;
  readonly #random: RandomSource;
  readonly #survival: RandomSource;
  readonly #nowMs: () => number;
  readonly #usualFlushMs: number;
  speed: DiskSpeed = GOOD_DISK;
  #disturbedMs = -Infinity;
  /** The thread of the current process, which handles completions. */
  thread: SimulatedThread | undefined;
  /** True if an injected failure is pending or has occurred; the process is expected to exit. */
  isFailing = false;
  /** True if the disk has ever lost or corrupted durable data. */
  isSpoiled = false;
  /** True if it has ever been exchanged for one with older data. */
  isExchanged = false;
  /** True until its node stores a term on it. Peers cannot distinguish it from a wiped disk. */
  isUnused = true;
  /** True if the disk has ever been full. */
  wasFull = false;
  /** A callback for the next operation of one kind. */
  #trigger: { readonly kind: DiskOperation; readonly callback: () => void } | undefined;

  /**
   * @param nowMs returns the virtual time
   * @param usualFlushMs every flush takes between half of this and all of it, plus its `speed`
   */
  constructor(random: RandomSource, nowMs: () => number, usualFlushMs = 0) {
    this.#usualFlushMs = usualFlushMs;
    this.#random = random;
    this.#nowMs = nowMs;
    this.#survival = random.fork('survival');
    this.fileSystem = this.#emptyFileSystem();
  }

  /** Replaces the disk with an empty one. Its node must be down. */
  wipe(): void {
    this.isSpoiled = true;
    this.isFailing = false;
    this.fileSystem = this.#emptyFileSystem();
  }

  /** Puts back an earlier disk, or a copy of one. Its node must be down. */
  mount(fileSystem: FaultyFileSystem): void {
    this.isSpoiled = true;
    this.isFailing = false;
    this.isExchanged = true;
    this.fileSystem = fileSystem.copy(this.#hooks);
  }

  /** What a volume snapshot would hold: the disk after a power cut. */
  image(): FaultyFileSystem {
    const image = this.fileSystem.copy();
    image.crash();
    return image;
  }

  #emptyFileSystem(): FaultyFileSystem {
    return new FaultyFileSystem(this.#hooks);
  }

  get #hooks(): ConstructorParameters<typeof FaultyFileSystem>[0] {
    return {
      random: () => this.#survival.next(),
      schedule: (run) => this.thread?.post(this.#flushMs(), run),
      onOperation: (kind) => this.#onOperation(kind),
    };
  }

  /** The last time that the disk was full, or the completion time of its last slow write. */
  get disturbedMs(): number {
    return this.fileSystem.isFull ? Infinity : this.#disturbedMs;
  }

  /** Returns true if the injected disk faults explain the error. */
  explains(error: unknown): error is Error {
    if (error instanceof StorageError && error.code !== 'ioFailed') return this.isSpoiled;
    const isOfDisk = error instanceof StorageError || isDiskError(error);
    return isOfDisk && (this.isFailing || this.isSpoiled || this.wasFull);
  }

  /** Makes the disk full until `empty` is called. */
  fill(): void {
    this.wasFull = true;
    this.fileSystem.isFull = true;
  }

  empty(): void {
    if (this.fileSystem.isFull) this.#disturbedMs = Math.max(this.#disturbedMs, this.#nowMs());
    this.fileSystem.isFull = false;
  }

  /** Makes the next operation of this kind report a failure, whether or not it took effect. */
  failNext(kind: DiskOperation): void {
    if (this.isFailing) return;
    this.isFailing = true;
    this.fileSystem.failNext(kind, 'EIO');
  }

  /** Cancels the failures that have not occurred yet. */
  repair(): void {
    if (this.fileSystem.cancelFailures() > 0) this.isFailing = false;
  }

  /** Calls `callback` during the next operation of this kind, before it is flushed. */
  onNextOperation(kind: DiskOperation, callback: () => void): void {
    this.#trigger = { kind, callback };
  }

  cancelOnNextOperation(): void {
    this.#trigger = undefined;
  }

  /** Loses or tears everything that was not flushed. */
  losePower(): void {
    this.isFailing = false;
    this.fileSystem.crash();
  }

  #onOperation(kind: DiskOperation): void {
    const trigger = this.#trigger;
    if (trigger?.kind !== kind) return;
    this.#trigger = undefined;
    trigger.callback();
  }

  #flushMs(): number {
    const ownMs = this.#random.range(this.speed.flushMsMin, this.speed.flushMsMax);
    const flushMs = ownMs + this.#usualFlushMs * this.#random.range(0.5, 1);
    if (ownMs > GOOD_DISK.flushMsMax) {
      this.#disturbedMs = Math.max(this.#disturbedMs, this.#nowMs() + flushMs);
    }
    return flushMs;
  }
}

/** Returns true for the errors that the simulated disk throws. */
function isDiskError(error: unknown): boolean {
  if (!(error instanceof Error) || !('code' in error)) return false;
  return error.code === 'ENOSPC' || error.code === 'EIO';
}
