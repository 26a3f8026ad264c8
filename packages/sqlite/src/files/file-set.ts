import { constants, fstatSync, ftruncateSync, readSync, statSync } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { endianness } from 'node:os';
import { dirname } from 'node:path';
import { StateDamaged } from '@bellwether/cluster';
import { flushDirectory, PRIVATE_FILE } from '@bellwether/cluster/internal';

/** The first bytes of every SQLite database. */
export const MAGIC = Buffer.from('SQLite format 3\0', 'latin1');

/** The state of the WAL after the last commit. */
export interface WalPosition {
  /** The committed frames. Each holds one page. */
  readonly frames: number;
  /** The frames that checkpoints have dealt with. */
  readonly backfilled: number;
  /** The size of the database in pages, if there are frames. */
  readonly pages: number;
}

/** Offsets in the header of the -shm file: https://sqlite.org/walformat.html, section 2.1. */
const SHM = { frames: 16, pages: 20, backfilled: 96, bytes: 100 } as const;

/** https://sqlite.org/fileformat2.html, section 4.1. A frame starts with its page number. */
export const WAL_HEADER_BYTES = 32;
export const FRAME_HEADER_BYTES = 24;

const SUFFIXES = ['', '-wal', '-shm'];

const shmHeader = new DataView(new ArrayBuffer(SHM.bytes));
const IS_LITTLE_ENDIAN = endianness() === 'LE';

/**
 * Descriptors of a database, its WAL and its -shm file. Closing any descriptor of a file drops all
 * POSIX locks of the process on it, so they must outlive SQLite's connections.
 */
export class FileSet {
  readonly path: string;
  readonly database: FileHandle;
  readonly wal: FileHandle;
  readonly pageBytes: number;
  readonly #shm: FileHandle;
  #areNamesDurable = false;

  private constructor(path: string, pageBytes: number, handles: readonly FileHandle[]) {
    this.path = path;
    this.pageBytes = pageBytes;
    [this.database, this.wal, this.#shm] = handles as [FileHandle, FileHandle, FileHandle];
  }

  /** Creates a missing database as an empty, private file. SQLite gives the others its mode. */
  static async create(path: string): Promise<void> {
    if (statSync(path, { throwIfNoEntry: false }) !== undefined) return;
    await (await open(path, constants.O_CREAT | constants.O_WRONLY, PRIVATE_FILE.mode)).close();
  }

  /** Requires a connection that has read the database in WAL mode. */
  static async open(path: string, pageBytes: number): Promise<FileSet> {
    const handles: FileHandle[] = [];
    try {
      for (const suffix of SUFFIXES) handles.push(await open(path + suffix, 'r+'));
    } catch (error) {
      await Promise.all(handles.map((handle) => handle.close()));
      throw error;
    }
    return new FileSet(path, pageBytes, handles);
  }

  /** No other thread may be writing to the database. */
  position(): WalPosition {
    readSync(this.#shm.fd, shmHeader, 0, SHM.bytes, 0);
    return {
      frames: shmHeader.getUint32(SHM.frames, IS_LITTLE_ENDIAN),
      backfilled: shmHeader.getUint32(SHM.backfilled, IS_LITTLE_ENDIAN),
      pages: shmHeader.getUint32(SHM.pages, IS_LITTLE_ENDIAN),
    };
  }

  /** Frees the frames of a transaction that was rolled back. Requires SQLite's write lock. */
  trimWal(): void {
    const bytes = WAL_HEADER_BYTES + this.position().frames * (FRAME_HEADER_BYTES + this.pageBytes);
    if (fstatSync(this.wal.fd).size > bytes) ftruncateSync(this.wal.fd, bytes);
  }

  /** Makes all commits durable. SQLite has flushed the database before it reused the WAL. */
  async flush(): Promise<void> {
    await this.wal.datasync();
    this.checkIdentity();
    if (this.#areNamesDurable) return;
    await flushDirectory(dirname(this.path));
    this.#areNamesDurable = true;
  }

  /** The first of the files that no longer has its name. */
  get lostPath(): string | undefined {
    const handles = [this.database, this.wal, this.#shm];
    return SUFFIXES.map((it) => this.path + it).find((path, at) => !isAt(path, handles[at]!));
  }

  /**
   * SQLite's caches and descriptors hide a file that was deleted, replaced or overwritten.
   *
   * @throws StateDamaged
   */
  checkIdentity(): void {
    const { lostPath } = this;
    if (lostPath !== undefined) throw new StateDamaged(`${lostPath} has been deleted or replaced`);
    const start = Buffer.alloc(MAGIC.length);
    readSync(this.database.fd, start, 0, start.length, 0);
    if (!start.equals(MAGIC)) throw new StateDamaged(`${this.path} has been overwritten`);
  }

  async close(): Promise<void> {
    await Promise.all([this.database, this.wal, this.#shm].map((handle) => handle.close()));
  }
}

function isAt(path: string, handle: FileHandle): boolean {
  const named = statSync(path, { bigint: true, throwIfNoEntry: false });
  return named?.ino === fstatSync(handle.fd, { bigint: true }).ino;
}
