import type { Random } from '@bellwether/raft';
import { assert } from '../assert.ts';
import { lockedError } from '../errors.ts';
import type { File, FileId, FileSystem, OnDone, OpenMode } from '../file-system.ts';
import { Directories } from './faulty-directories.ts';
import { directoryOf, Inode, Names, systemError } from './faulty-disk.ts';
import { FaultyFile } from './faulty-file.ts';

/** Thrown by every call after the simulated machine has stopped, until crash(). */
export class CrashError extends Error {
  override readonly name = 'CrashError';
}

/**
 * The fate of unflushed data in a crash: random for each sector and name, or all names or all
 * content kept or lost. A real disk may do any of these.
 */
export type CrashFate = 'random' | 'allLost' | 'allKept' | 'namesKept' | 'contentKept';

/** The counted operations that change the disk. `completed` is the end of an asynchronous one. */
export type DiskOperation =
  | 'create'
  | 'write'
  | 'writeThrough'
  | 'truncate'
  | 'sync'
  | 'syncLater'
  | 'rename'
  | 'remove'
  | 'syncDirectory'
  | 'completed';

export interface FaultyFileSystemOptions {
  /** Decides what survives a crash; uniform in [0, 1). */
  readonly random: Random;
  /** Schedules the completion of a write-through or flush. Must not run it synchronously. */
  readonly schedule: (run: () => void) => void;
  /** Called for every operation, before any of its effects is flushed. */
  readonly onOperation?: (kind: DiskOperation) => void;
}

/**
 * An in-memory disk that loses unflushed data at crash(): 512-byte sectors, sizes, and names whose
 * directory was not flushed, each independently as `random` decides. It is deterministic given
 * `random` and the order of calls. Faults are planned by operation number or kind.
 */
export class FaultyFileSystem implements FileSystem {
  readonly #options: FaultyFileSystemOptions;
  #names = new Names();
  #directories = new Directories();
  readonly #locked = new Set<string>();
  /** Incremented by a crash, which invalidates all open files. */
  #epoch = 0;
  #operations = 0;
  #stopAt = Infinity;
  #isStopped = false;
  #failures: { readonly matches: (kind: DiskOperation) => boolean; readonly code: string }[] = [];

  constructor(options: FaultyFileSystemOptions) {
    this.#options = options;
  }

  /** If true, operations that need space fail with ENOSPC and have no effect. */
  isFull = false;

  /** The number of operations so far. */
  get operations(): number {
    return this.#operations;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Stops the machine during this operation (the first is 1), which is begun but not flushed. */
  stopAt(operation: number): void {
    assert(operation > this.#operations, 'stopAt() is about the future');
    this.#stopAt = operation;
  }

  /** Stops the machine now. */
  stop(): void {
    this.#isStopped = true;
  }

  /**
   * Makes this operation fail with this code (EIO, ENOSPC, ...). A failed flush may lose its data,
   * as on Linux: see Inode.
   */
  failAt(operation: number, code: string): void {
    this.#failures.push({ matches: () => this.#operations === operation, code });
  }

  /** Makes the next operation of this kind fail with this code. */
  failNext(kind: DiskOperation, code: string): void {
    this.#failures.push({ matches: (candidate) => candidate === kind, code });
  }

  /** Cancels the planned failures, and returns their number. */
  cancelFailures(): number {
    const { length } = this.#failures;
    this.#failures = [];
    return length;
  }

  /** Loses unflushed data and restarts the machine. Operations in progress never complete. */
  crash(fate: CrashFate = 'random'): void {
    const { random } = this.#options;
    const always = (isKept: boolean): Random =>
      fate === 'random' ? random : () => (isKept ? 0 : 1);
    const ofNames = always(fate === 'allKept' || fate === 'namesKept');
    this.#names.crash(ofNames);
    for (const path of this.#directories.crash(ofNames)) this.#names.removeTree(path);
    this.#names.crashContent(always(fate === 'allKept' || fate === 'contentKept'));
    this.#epoch += 1;
    this.#locked.clear();
    this.#isStopped = false;
    this.#stopAt = Infinity;
    this.#failures = [];
  }

  /**
   * Kills the process but not the machine: no data is lost, locks are freed, open files are dead.
   */
  killProcess(): void {
    this.#epoch += 1;
    this.#locked.clear();
    this.#isStopped = false;
  }

  /** Drops all clean pages from the page cache. */
  dropCaches(): void {
    this.#names.evict();
  }

  /** Damages a byte, on the disk and in memory. */
  flipBit(path: string, offset: number, bit: number): void {
    this.#inode(path).flipBit(offset, bit);
  }

  /** Overwrites bytes on the disk and in memory, like a misdirected write. */
  overwrite(path: string, offset: number, bytes: Uint8Array): void {
    this.#inode(path).overwrite(bytes, offset);
  }

  /** Makes the sector unreadable until it is written again. */
  makeUnreadable(path: string, offset: number): void {
    this.#inode(path).makeUnreadable(offset);
  }

  /** Deletes a file or a directory durably, like `rm -r` and `sync`. Open files stay usable. */
  deleteTree(path: string): void {
    this.#names.removeTree(path);
    this.#directories.removeTree(path);
  }

  /** Throws while the disk is full. For FaultyFile. */
  checkRoom(kind: DiskOperation): void {
    if (this.isFull) throw systemError('ENOSPC', kind);
  }

  /** The file's content as programs see it. */
  contentOf(path: string): Uint8Array {
    const inode = this.#inode(path);
    const bytes = new Uint8Array(inode.size);
    inode.read(bytes, 0);
    return bytes;
  }

  /** An independent disk with the same content; nothing is locked, nothing planned. */
  copy(options: Partial<FaultyFileSystemOptions> = {}): FaultyFileSystem {
    const copy = new FaultyFileSystem({ ...this.#options, ...options });
    copy.#names = this.#names.copy();
    copy.#directories = this.#directories.copy();
    return copy;
  }

  makeDirectory(path: string): void {
    this.checkRunning(this.#epoch);
    this.#directories.make(path);
  }

  list(path: string): string[] {
    this.checkRunning(this.#epoch);
    const here = this.#names.paths().filter((name) => directoryOf(name) === path);
    return here.map((name) => name.slice(path.length + 1));
  }

  identify(path: string): FileId | undefined {
    return this.#names.get(path);
  }

  open(path: string, mode: OpenMode): File {
    this.checkRunning(this.#epoch);
    const found = this.#names.get(path);
    if (mode !== 'create') {
      if (found === undefined) throw systemError('ENOENT', `open ${path}`);
      return new FaultyFile(this, found, this.#epoch, mode);
    }
    if (!this.#directories.has(directoryOf(path))) throw systemError('ENOENT', `open ${path}`);
    this.checkRoom('create');
    this.perform('create', () => {
      if (found !== undefined) found.truncate(0);
      else this.#names.change({ kind: 'add', path, inode: new Inode() });
    });
    return new FaultyFile(this, this.#inode(path), this.#epoch, mode);
  }

  rename(from: string, to: string): void {
    const inode = this.#inode(from);
    this.perform('rename', () => this.#names.change({ kind: 'rename', from, to, inode }));
  }

  remove(path: string): void {
    this.#inode(path);
    this.perform('remove', () => this.#names.change({ kind: 'remove', path }));
  }

  /** Makes names durable. The machine may stop during it, with none of them on disk. */
  syncDirectory(path: string): void {
    this.perform('syncDirectory', () => {});
    const directory = path === '/' || path === '.' ? '' : path;
    this.#names.makeDurable(directory);
    this.#directories.makeDurable(directory);
  }

  lock(directory: string): () => void {
    this.checkRunning(this.#epoch);
    if (this.#locked.has(directory)) throw lockedError(`${directory}/lock`, 'another process');
    this.#locked.add(directory);
    const epoch = this.#epoch;
    return () => {
      if (epoch === this.#epoch) this.#locked.delete(directory);
    };
  }

  /**
   * Performs and counts an operation, then stops the machine if that is planned. A planned failure
   * also leaves the operation performed, as a real disk may. For FaultyFile.
   */
  perform(kind: DiskOperation, work: () => void): void {
    this.checkRunning(this.#epoch);
    work();
    const error = this.count(kind);
    if (error !== undefined) throw error;
  }

  /** Counts an operation, and returns its planned error. Throws CrashError if the machine stops. */
  count(kind: DiskOperation): Error | undefined {
    this.#operations += 1;
    if (this.#operations === this.#stopAt) this.#isStopped = true;
    this.checkRunning(this.#epoch);
    this.#options.onOperation?.(kind);
    const at = this.#failures.findIndex(({ matches }) => matches(kind));
    if (at < 0) return undefined;
    const [failure] = this.#failures.splice(at, 1);
    return systemError(failure?.code ?? 'EIO', kind);
  }

  /** Settles sectors whose flush has succeeded or failed. For FaultyFile. */
  settle(inode: Inode, sectors: readonly number[], error: Error | undefined): void {
    if (error === undefined) inode.makeDurable(sectors);
    else inode.forget(sectors, this.#options.random);
  }

  /** Completes an operation later, unless the machine has stopped by then. For FaultyFile. */
  completeLater(epoch: number, finish: () => void, onDone: OnDone, error: Error | undefined): void {
    this.#options.schedule(() => {
      if (epoch !== this.#epoch || this.#isStopped) return;
      finish();
      this.#operations += 1;
      if (this.#operations === this.#stopAt) this.#isStopped = true;
      else onDone(error);
    });
  }

  /** Throws CrashError if the machine, or the process that opened a file in `epoch`, is gone. */
  checkRunning(epoch: number): void {
    if (this.#isStopped || epoch !== this.#epoch) throw new CrashError('the machine has stopped');
  }

  #inode(path: string): Inode {
    const inode = this.#names.get(path);
    if (inode === undefined) throw systemError('ENOENT', path);
    return inode;
  }
}
