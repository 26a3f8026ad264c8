import { basename } from 'node:path';
import { filesLostError, isMissing, isOutOfDescriptors } from '../errors.ts';
import type { File, FileId, FileSystem, OpenMode } from '../file-system.ts';
import { sequenceOfName } from '../format.ts';
import type { HeldFile } from './held-file.ts';
import type { Holdings } from './holdings.ts';
import type { WriteGate } from './write-gate.ts';

interface Guard {
  readonly loss: object | undefined;
  checkAll(): void;
}

/**
 * The view of the disk that a FileGuard gives to the logs. Lost files stay listed and readable.
 * Until they are back, flushes wait, and new names are refused with `filesLost`, which callers
 * treat like a full disk.
 */
export class GuardedFileSystem implements FileSystem {
  readonly #disk: FileSystem;
  readonly #holdings: Holdings;
  readonly #gate: WriteGate;
  readonly #guard: Guard;

  constructor(disk: FileSystem, holdings: Holdings, gate: WriteGate, guard: Guard) {
    this.#disk = disk;
    this.#holdings = holdings;
    this.#gate = gate;
    this.#guard = guard;
  }

  identify(path: string): FileId | undefined {
    return this.#holdings.at(path)?.id ?? this.#disk.identify(path);
  }

  makeDirectory(path: string): void {
    this.#requireIntact(path);
    this.#disk.makeDirectory(path);
  }

  list(path: string): string[] {
    if (!this.#isIntact(path)) return [...this.#holdings.namesIn(path)].sort();
    const names = this.#disk.list(path);
    this.#holdings.adopt(path, names);
    return [...new Set([...names, ...this.#holdings.namesIn(path)])].sort();
  }

  open(path: string, mode: OpenMode): File {
    if (mode === 'create') {
      this.#requireIntact(path);
      this.#holdings.release(path);
      return this.#naming(path, () => this.#disk.open(path, mode));
    }
    if (this.#isIntact(path) && !this.#holdings.at(path)) this.#holdings.holdExisting(path);
    const held = this.#holdings.at(path);
    if (held === undefined) return this.#disk.open(path, mode);
    const file = this.#reopen(held, mode);
    if (mode === 'read') return file ?? held.share(this.#gate);
    if (file !== undefined) held.continueIn(held.id, file);
    return held.share(this.#gate);
  }

  rename(from: string, to: string): void {
    this.#requireIntact(to);
    if (this.#holdings.at(from) !== undefined) this.#requireIntact(from);
    this.#naming(from, () => this.#rename(from, to));
  }

  /** A file that is gone already counts as removed, and another in its place is left alone. */
  remove(path: string): void {
    const holdings = this.#holdings;
    const held = holdings.at(path);
    const isOwn = held === undefined ? holdings.lostLocks().length === 0 : !holdings.isLost(held);
    holdings.release(path);
    try {
      if (isOwn) this.#disk.remove(path);
    } catch (error) {
      if (isMissing(error)) return;
      holdings.holdExisting(path);
      throw error;
    }
  }

  /** The names in a lost directory become durable when they are written back. */
  syncDirectory(path: string): void {
    try {
      this.#disk.syncDirectory(path);
    } catch (error) {
      if (!isMissing(error)) throw error;
      this.#guard.checkAll();
    }
  }

  lock(directory: string): () => void {
    this.#requireIntact(directory);
    this.#holdings.lock(directory);
    let isHeld = true;
    return () => {
      if (isHeld) this.#holdings.unlock(directory);
      isHeld = false;
    };
  }

  /** The file is opened first, because it may be deleted as soon as it has its name. */
  #rename(from: string, to: string): void {
    const holdings = this.#holdings;
    const id = this.#disk.identify(from);
    const mode = sequenceOfName(basename(to)) === undefined ? 'read' : 'readWrite';
    const file = holdings.isNeeded(to) ? this.#disk.open(from, mode) : undefined;
    let isRenamed = false;
    try {
      this.#disk.rename(from, to);
      isRenamed = true;
    } finally {
      // A rename that reports an error may have happened.
      const found = this.#disk.identify(to);
      if (id !== undefined && (isRenamed || found === id)) {
        holdings.release(from);
        if (file !== undefined) holdings.hold(to, found ?? id, file);
      } else file?.close();
    }
  }

  /** Returns undefined if the file has lost its name, or can only be read through `held`. */
  #reopen(held: HeldFile, mode: OpenMode): File | undefined {
    try {
      return this.#holdings.isLost(held) ? undefined : this.#disk.open(held.path, mode);
    } catch (error) {
      if (isMissing(error) || (mode === 'read' && isOutOfDescriptors(error))) return undefined;
      throw error;
    }
  }

  #naming<Result>(path: string, work: () => Result): Result {
    try {
      return work();
    } catch (error) {
      if (!isMissing(error)) throw error;
      this.#guard.checkAll();
      throw filesLostError(path);
    }
  }

  #requireIntact(path: string): void {
    if (!this.#isIntact(path)) throw filesLostError(path);
  }

  /** Checks the locks, and the file at `path` if it is held. */
  #isIntact(path: string): boolean {
    const holdings = this.#holdings;
    const held = holdings.at(path);
    if (holdings.lostLocks().length > 0 || (held && holdings.isLost(held))) this.#guard.checkAll();
    return this.#guard.loss === undefined;
  }
}
