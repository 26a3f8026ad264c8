import { assert } from '../assert.ts';
import { crcOf } from '../crc.ts';
import type { File, OnDone, OpenMode } from '../file-system.ts';
import { Inode, systemError } from './faulty-disk.ts';
import type { FaultyFileSystem } from './faulty-file-system.ts';

export class FaultyFile implements File {
  readonly #disk: FaultyFileSystem;
  readonly #inode: Inode;
  readonly #epoch: number;
  readonly #mode: OpenMode;
  #isWriting = false;
  #isClosed = false;

  constructor(disk: FaultyFileSystem, inode: Inode, epoch: number, mode: OpenMode) {
    this.#disk = disk;
    this.#inode = inode;
    this.#epoch = epoch;
    this.#mode = mode;
  }

  size(): number {
    this.#check('read');
    return this.#inode.size;
  }

  read(buffer: Uint8Array, position: number): number {
    this.#check('read');
    if (!this.#inode.isReadable(position, buffer.length)) throw systemError('EIO', 'read');
    return this.#inode.read(buffer, position);
  }

  write(bytes: Uint8Array, position: number): void {
    this.#check('write');
    this.#disk.checkRoom('write');
    this.#disk.perform('write', () => this.#inode.write(bytes, position));
  }

  writeThrough(bytes: Uint8Array, position: number, onDone: OnDone): void {
    this.#check('write');
    assert(!this.#isWriting, 'one writeThrough at a time per file');
    this.#isWriting = true;
    const crc = crcOf(bytes, 0);
    const { isFull } = this.#disk;
    if (!isFull) this.#inode.write(bytes, position);
    const full = isFull ? systemError('ENOSPC', 'writeThrough') : undefined;
    const error = this.#disk.count('writeThrough') ?? full;
    const finish = (): void => {
      assert(crcOf(bytes, 0) === crc, 'bytes do not change during writeThrough');
      if (isFull) return;
      this.#disk.settle(this.#inode, Inode.sectorsOf(position, bytes.length), error);
    };
    const onCompleted: OnDone = (failure) => {
      this.#isWriting = false;
      onDone(failure);
    };
    this.#disk.completeLater(this.#epoch, finish, onCompleted, error);
  }

  truncate(size: number): void {
    this.#check('write');
    if (size > this.#inode.size) this.#disk.checkRoom('truncate');
    this.#disk.perform('truncate', () => this.#inode.truncate(size));
  }

  /** The machine may stop during it, with nothing on disk. */
  sync(): void {
    this.#check('read');
    const error = this.#disk.count('sync');
    this.#disk.settle(this.#inode, this.#inode.dirtySectors(), error);
    if (error !== undefined) throw error;
  }

  syncLater(onDone: OnDone): void {
    this.#check('read');
    const sectors = this.#inode.dirtySectors();
    const error = this.#disk.count('syncLater');
    const finish = (): void => this.#disk.settle(this.#inode, sectors, error);
    this.#disk.completeLater(this.#epoch, finish, onDone, error);
  }

  close(): void {
    this.#isClosed = true;
  }

  #check(access: 'read' | 'write'): void {
    this.#disk.checkRunning(this.#epoch);
    assert(!this.#isClosed, 'a closed file is not used');
    assert(access === 'read' || this.#mode !== 'read', 'a file opened for reading is not written');
  }
}
