import {
  close,
  closeSync,
  constants,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  lstatSync,
  mkdirSync,
  openSync,
  read,
  readdirSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs';
import { basename, dirname } from 'node:path';
import { assert } from './assert.ts';
import { THREAD_POOL, type BackgroundIo } from './background-io.ts';
import { lockDirectory } from './directory-lock.ts';
import { idOfDescriptor, idOfPath } from './file-ids.ts';
import type { File, FileId, FileSystem, OnDone, OnRead, OpenMode } from './file-system.ts';
import { FREED_BYTES, UNNAMED_BYTES_MAX } from './limits.ts';
import { PRIVATE_DIRECTORY, PRIVATE_FILE } from './private-modes.ts';
import { type RemovedFile, RemovedFiles } from './removed-files.ts';

const FLAGS: Readonly<Record<OpenMode, string>> = { read: 'r', readWrite: 'r+', create: 'w+' };

/**
 * Errors of a directory that cannot be flushed: the user may enter it but not read it, or its file
 * system (usually read-only) does not support it.
 */
export const UNFLUSHABLE: ReadonlySet<string> = new Set(['EACCES', 'EPERM', 'EINVAL', 'EBADF']);

type CallBack = (onDone: OnDone, error: Error | undefined) => void;

const removedFiles = new RemovedFiles();
/** The inode of each open RealFile, which must stay readable after its file is removed. */
const inodesInUse = new Map<number, number>();
/** Large removed files that a RealFile still has open. Its close must not be the last one. */
const stillRead: RemovedFile[] = [];

/** The real file system. Paths use `/`, which node:fs accepts on all platforms. */
export class RealFileSystem implements FileSystem {
  readonly #callBack: CallBack;
  readonly #io: BackgroundIo;

  /**
   * @param callBack reports the end of each non-blocking write and flush
   * @param io runs them
   */
  constructor(callBack: CallBack = (onDone, error) => onDone(error), io = THREAD_POOL) {
    this.#io = io;
    this.#callBack = callBack;
  }

  /**
   * Avoids mkdir's `recursive`, which loops forever on a file system that refuses new ones (/proc).
   */
  makeDirectory(path: string): void {
    try {
      mkdirSync(path, PRIVATE_DIRECTORY);
    } catch (error) {
      if (statSync(path, { throwIfNoEntry: false })?.isDirectory() === true) return;
      const above = dirname(path);
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || above === path) throw error;
      this.makeDirectory(above);
      mkdirSync(path, PRIVATE_DIRECTORY);
    }
  }

  list(path: string): string[] {
    try {
      return readdirSync(path).sort();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
      throw error;
    }
  }

  identify(path: string): FileId | undefined {
    return idOfPath(path);
  }

  open(path: string, mode: OpenMode): File {
    return new RealFile(path, mode, this.#callBack, this.#io);
  }

  rename(from: string, to: string): void {
    renameSync(from, to);
  }

  /**
   * Removes the name at once. The last close frees pages and blocks, which is slow for a large
   * file, so that happens in the background. Another process that has the file open may see it
   * shrink.
   */
  remove(path: string): void {
    const descriptor = keepOpen(path);
    if (descriptor === undefined) return rmSync(path);
    const temporaryPath = renameIfLarge(path);
    try {
      if (temporaryPath === undefined) rmSync(path);
    } finally {
      free({ descriptor, directory: dirname(path), temporaryPath });
    }
  }

  syncDirectory(path: string): void {
    // Windows cannot flush a directory, and orders such changes through its journal.
    if (process.platform === 'win32') return;
    try {
      flushDirectory(path);
    } catch (error) {
      if (!UNFLUSHABLE.has((error as NodeJS.ErrnoException).code ?? '')) throw error;
    }
  }

  lock(directory: string): () => void {
    return lockDirectory(directory);
  }
}

/**
 * On Linux, a write-through is one system call on a second descriptor with O_DSYNC, so that plain
 * writes do not wait for the disk. Elsewhere it is a write followed by a flush.
 */
class RealFile implements File {
  readonly #path: string;
  readonly #descriptor: number;
  readonly #callBack: CallBack;
  readonly #io: BackgroundIo;
  #throughDescriptor: number | undefined;
  /** With O_DIRECT; the plain descriptor where that is not supported. */
  #directDescriptor: number | undefined;
  #jobs = 0;
  #isClosed = false;

  constructor(path: string, mode: OpenMode, callBack: CallBack, io: BackgroundIo) {
    this.#io = io;
    this.#callBack = callBack;
    this.#path = path;
    this.#descriptor = openSync(path, FLAGS[mode], PRIVATE_FILE.mode);
    inodesInUse.set(this.#descriptor, fstatSync(this.#descriptor).ino);
  }

  size(): number {
    return fstatSync(this.#descriptor).size;
  }

  read(buffer: Uint8Array, position: number): number {
    let done = 0;
    while (done < buffer.length) {
      const left = buffer.length - done;
      const count = readSync(this.#descriptor, buffer, done, left, position + done);
      if (count === 0) break;
      done += count;
    }
    return done;
  }

  readUncached(buffer: Uint8Array, position: number, onRead: OnRead): void {
    const descriptor = (this.#directDescriptor ??= this.#reopen(
      constants.O_RDONLY | constants.O_DIRECT,
    ));
    this.#jobs += 1;
    read(descriptor, buffer, 0, buffer.length, position, (error, count) => {
      const isRefused = error?.code === 'EINVAL' && descriptor !== this.#descriptor;
      if (!isRefused || this.#isClosed) {
        return this.#endJob(error ?? undefined, (failure) => onRead(failure, count));
      }
      close(descriptor);
      this.#directDescriptor = this.#descriptor;
      this.#jobs -= 1;
      this.readUncached(buffer, position, onRead);
    });
  }

  write(bytes: Uint8Array, position: number): void {
    let done = 0;
    while (done < bytes.length) {
      const left = bytes.length - done;
      done += writeSync(this.#descriptor, bytes, done, left, position + done);
    }
  }

  writeThrough(bytes: Uint8Array, position: number, onDone: OnDone): void {
    assert(!this.#isClosed, 'a closed file is not written');
    this.#throughDescriptor ??= this.#reopen(constants.O_WRONLY | constants.O_DSYNC);
    const descriptor = this.#throughDescriptor;
    const request = { descriptor, bytes, position, needsFlush: descriptor === this.#descriptor };
    this.#io.write(request, (error) => this.#endJob(error, onDone));
    this.#jobs += 1;
  }

  truncate(size: number): void {
    ftruncateSync(this.#descriptor, size);
  }

  sync(): void {
    fsyncSync(this.#descriptor);
  }

  syncLater(onDone: OnDone): void {
    assert(!this.#isClosed, 'a closed file is not flushed');
    this.#io.flush(this.#descriptor, (error) => this.#endJob(error, onDone));
    this.#jobs += 1;
  }

  /**
   * Descriptors stay open until running jobs end, or their numbers could be reused by other files.
   */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    if (this.#jobs === 0) this.#closeDescriptors();
  }

  /** Returns the plain descriptor if the flags are not supported, or the file has lost its name. */
  #reopen(flags: number): number {
    if (process.platform !== 'linux') return this.#descriptor;
    try {
      const descriptor = openSync(this.#path, flags);
      if (idOfDescriptor(descriptor) === idOfDescriptor(this.#descriptor)) return descriptor;
      closeSync(descriptor);
    } catch {
      // The plain descriptor is only slower.
    }
    return this.#descriptor;
  }

  #endJob(error: Error | undefined, onDone: OnDone): void {
    this.#jobs -= 1;
    if (this.#isClosed && this.#jobs === 0) this.#closeDescriptors();
    this.#callBack(onDone, error);
  }

  #closeDescriptors(): void {
    inodesInUse.delete(this.#descriptor);
    closeSync(this.#descriptor);
    for (const other of [this.#throughDescriptor, this.#directDescriptor]) {
      if (other !== undefined && other !== this.#descriptor) close(other);
    }
    for (const file of stillRead.splice(0)) free(file);
  }
}

/** Returns undefined if the file cannot be opened, or if holding it open would keep its name. */
function keepOpen(path: string): number | undefined {
  if (process.platform === 'win32') return undefined;
  try {
    return openSync(path, 'r+');
  } catch {
    return undefined;
  }
}

/**
 * A process cannot end before it has freed the files without a name, which takes seconds for some
 * gigabytes. What is left of a temporary snapshot is removed by the next start instead.
 */
function renameIfLarge(path: string): string | undefined {
  if (!basename(path).startsWith('snapshot-')) return undefined;
  try {
    const { size, nlink, ino } = lstatSync(path, { bigint: true });
    if (size <= UNNAMED_BYTES_MAX || nlink > 1) return undefined;
    const temporaryPath = `${dirname(path)}/snapshot-removed.${ino}.tmp`;
    renameSync(path, temporaryPath);
    return temporaryPath;
  } catch {
    return undefined;
  }
}

function free(file: RemovedFile): void {
  const { descriptor } = file;
  const { size, ino } = fstatSync(descriptor);
  if (size <= FREED_BYTES) close(descriptor, () => undefined);
  else if ([...inodesInUse.values()].includes(ino)) stillRead.push(file);
  else void removedFiles.free(file);
}

function flushDirectory(path: string): void {
  const descriptor = openSync(path, 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
