import * as fs from 'node:fs';
import { BLOCK_BYTES, FOLDER_LIMITS } from '../limits.ts';
import { readAt } from '../local/files.ts';
import type { LocalFolders } from '../local/local-folders.ts';
import { withFile } from '../local/sqlite-files.ts';
import type { EventType } from '../local/watch.ts';
import type { Outbox } from './outbox.ts';
import { type Commits, readWalHeader, readWalIndex, WalRun } from './wal-run.ts';

export interface DatabaseParts {
  readonly local: LocalFolders;
  readonly outbox: Outbox;
  /** Awaited between steps. The path is that of a file whose writer must not get far ahead. */
  readonly step: (chased?: string) => Promise<void>;
}

const CHUNK = Buffer.allocUnsafe(FOLDER_LIMITS.chunkBytes);

/**
 * Follows a database in WAL mode, without a connection or a lock. The draft gets the database with
 * all committed transactions applied, and no WAL.
 *
 * Checkpoints only write what the WAL had, so the database file need not be read while no frame is
 * missed. The order of the watch's events shows whether one can have been: it must have been written
 * to the WAL after the last read, and then to the database.
 */
export class WalDatabase {
  readonly #path: string;
  readonly #parts: DatabaseParts;
  #wal: { readonly descriptor: number; readonly ino: number } | undefined;
  #run: WalRun | undefined;
  /** The parts of the file in which the draft may differ from the database, as offsets of chunks. */
  #doubts: Set<number> | 'all' | undefined;
  /** During a comparison, the offsets of the pages that have come from the WAL and so are newer. */
  #newer: Set<number> | undefined;
  #pageBytes = 0;
  /** The events since the WAL was last read. */
  #seen = { write: false, checkpointAfterWrite: false, rename: false };
  /** The last read has passed a gap, and events from before it may still arrive. */
  #hasPassedGap = false;

  /** The draft is taken to equal the database file. */
  constructor(path: string, parts: DatabaseParts) {
    this.#path = path;
    this.#parts = parts;
  }

  /** False while the draft may be a mixture of states. */
  get isExact(): boolean {
    return this.#doubts === undefined;
  }

  get hasWal(): boolean {
    return this.#wal !== undefined;
  }

  onWalEvent(type: EventType): void {
    this.#seen[type === 'change' ? 'write' : 'rename'] = true;
  }

  onDatabaseEvent(type: EventType): void {
    const seen = this.#seen;
    const hasFrames = this.#wal !== undefined && (seen.write || (this.#run?.commits ?? 0) > 0);
    if (type === 'rename' || !hasFrames || seen.rename || this.#hasPassedGap) this.doubtAll();
    else if (seen.write) seen.checkpointAfterWrite = true;
  }

  /** All events from before the last read have arrived. */
  onDrained(): void {
    this.#hasPassedGap = false;
  }

  doubtAll(): void {
    this.#doubts = 'all';
  }

  doubt(offset: number): void {
    if (this.#doubts === 'all') return;
    this.#doubts = (this.#doubts ?? new Set<number>()).add(offset - (offset % CHUNK.length));
  }

  /** Brings the draft up to a commit that is no older than the call, unless `isExact` is false. */
  async capture(descriptor: number): Promise<void> {
    try {
      await this.#readWal();
      if (this.#doubts !== undefined) await this.#compare(descriptor);
    } catch (error) {
      this.close();
      this.doubtAll();
      throw error;
    } finally {
      this.#newer = undefined;
    }
  }

  close(): void {
    if (this.#wal !== undefined) fs.closeSync(this.#wal.descriptor);
    this.#wal = this.#run = undefined;
  }

  /** The program keeps running: whatever it checkpoints meanwhile then arrives from the WAL. */
  async #compare(descriptor: number): Promise<void> {
    const { local, outbox, step } = this.#parts;
    await local.watch.drain();
    this.onDrained();
    const doubts = this.#doubts!;
    this.#doubts = undefined;
    this.#newer = new Set([...(this.#run?.pages ?? [])].map((it) => (it - 1) * this.#pageBytes));
    const oldSize = outbox.get(this.#path)!.size;
    if (!this.#run?.commits) outbox.resize(this.#path, fs.fstatSync(descriptor).size);
    const { size } = outbox.get(this.#path)!;
    const isDoubtful = (at: number): boolean =>
      doubts === 'all' || doubts.has(at) || (size > oldSize && at + CHUNK.length > oldSize);
    for (let at = 0; at < size && this.isExact; at += CHUNK.length) {
      if (!isDoubtful(at)) continue;
      this.#compareChunk(descriptor, at);
      await step();
      if (this.#seen.write || this.#seen.rename) await this.#readWal();
    }
    if (this.isExact) await this.#readWal();
    if (this.isExact) return;
    if (doubts === 'all' || size > oldSize) this.doubtAll();
    else for (const at of doubts) this.doubt(at);
  }

  #compareChunk(descriptor: number, offset: number): void {
    const { outbox } = this.#parts;
    const length = Math.min(CHUNK.length, outbox.get(this.#path)!.size - offset);
    if (length <= 0) return;
    const chunk = CHUNK.subarray(0, length);
    chunk.fill(0, readAt(descriptor, chunk, offset).length);
    if (this.#newer!.size === 0) return outbox.update(this.#path, offset, chunk);
    if (outbox.has(this.#path, offset, chunk)) return;
    for (let at = 0; at < length; at += this.#pageBytes) {
      if (this.#newer!.has(offset + at)) continue;
      outbox.update(this.#path, offset + at, chunk.subarray(at, at + this.#pageBytes));
    }
  }

  async #readWal(): Promise<void> {
    const { local } = this.#parts;
    let mayHaveMissed = this.#seen.checkpointAfterWrite;
    this.#seen = { write: false, checkpointAfterWrite: false, rename: false };
    const ino = local.stat(`${this.#path}-wal`)?.ino;
    const outcome = this.#run === undefined ? 'lost' : await this.#follow();
    if (outcome === 'complete' && ino === this.#wal?.ino) return;
    // A deleted WAL can still be read to its end.
    mayHaveMissed = outcome === 'lost' && (mayHaveMissed || this.#seen.checkpointAfterWrite);
    if (mayHaveMissed) this.doubtAll();
    // It may have been discarded without a checkpoint.
    for (const page of this.#run?.pages ?? []) this.doubt((page - 1) * this.#pageBytes);
    this.close();
    this.#hasPassedGap = true;
    const descriptor = ino === undefined ? undefined : local.open(`${this.#path}-wal`);
    if (descriptor === undefined) return;
    const stats = fs.fstatSync(descriptor);
    this.#wal = { descriptor, ino: stats.ino };
    const header = stats.isFile() ? readWalHeader(descriptor) : undefined;
    if (header === undefined) return;
    this.#run = new WalRun(descriptor, header);
    this.#pageBytes = this.#run.pageBytes;
    if ((await this.#follow()) === 'complete') return;
    this.close();
    this.doubtAll();
  }

  /** Reads to the end of the open WAL, across a new run. */
  async #follow(): Promise<'complete' | 'lost'> {
    const { descriptor } = this.#wal!;
    const isCurrent = (run: WalRun): boolean =>
      readWalHeader(descriptor)?.equals(run.header) === true;
    const old = this.#run!;
    if ((await this.#apply(old)) === undefined) return 'lost';
    if (isCurrent(old)) return 'complete';
    const header = readWalHeader(descriptor);
    const rest = header && old.isFollowedBy(header) ? await this.#apply(old) : undefined;
    if (rest === undefined || rest.end === 'partOfFrame') return 'lost';
    const run = (this.#run = new WalRun(descriptor, header!));
    const isRead = (await this.#apply(run)) !== undefined && isCurrent(run);
    const expected = old.commitsBefore === undefined ? NaN : (old.commitsBefore + old.commits) | 0;
    if (isRead && (rest.end === 'otherFrame' || run.commitsBefore === expected)) return 'complete';
    return 'lost';
  }

  /** Sends the run's new transactions. Undefined if it has been overwritten or cut. */
  async #apply(run: WalRun): Promise<Commits | undefined> {
    const { local, outbox, step } = this.#parts;
    const isIntact = run.guard();
    if (!isIntact()) return undefined;
    const needsIndex = run.commitsBefore === undefined;
    const index = needsIndex ? withFile(local.open(`${this.#path}-shm`), readWalIndex) : undefined;
    const commits = await run.scan();
    const { pages, pageCount } = commits;
    if (needsIndex) run.calibrate(index);
    if (pageCount === undefined) return isIntact() ? commits : undefined;
    outbox.resize(this.#path, pageCount * run.pageBytes);
    let isWhole = true;
    for (const [page, place] of pages) {
      if (page > pageCount) continue;
      const [offset, bytes] = [(page - 1) * run.pageBytes, run.readPage(place, CHUNK)];
      isWhole &&= bytes.length === run.pageBytes;
      this.#newer?.add(offset);
      // In a large database, comparing the page's one block would mean a read from the disk.
      if (run.pageBytes === BLOCK_BYTES) outbox.write(this.#path, offset, bytes);
      else outbox.update(this.#path, offset, bytes);
      await step(this.#path);
    }
    if (isWhole && isIntact()) return commits;
    this.doubtAll();
    return undefined;
  }
}
