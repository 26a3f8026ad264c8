import * as fs from 'node:fs';
import { BLOCK_BYTES, FOLDER_LIMITS } from '../limits.ts';
import { duplicate } from '../linux/files.ts';
import { ChunkReader } from '../local/chunk-reader.ts';
import { attributesOf, readAt } from '../local/files.ts';
import { journalModeOf, OF_WAL } from '../local/sqlite-files.ts';
import type { EventType } from '../local/watch.ts';
import type { OnNotice } from '../notices.ts';
import { isSame } from '../state/entry.ts';
import { AppendOnly, onlyAppend } from './appends.ts';
import type { Changes, Reason } from './changes.ts';
import { OpenFiles, type Verdict } from './open-files.ts';
import { type DatabaseParts, WalDatabase } from './wal-database.ts';

export interface ContentsParts extends DatabaseParts {
  readonly changes: Changes;
  readonly pids: () => readonly number[];
  readonly onNotice: OnNotice;
}

const CHUNK = Buffer.allocUnsafe(FOLDER_LIMITS.chunkBytes);

/** Reads the bytes of changed files into the draft, in the cheapest way that is safe for each. */
export class Contents {
  readonly openFiles: OpenFiles;
  readonly #parts: ContentsParts;
  readonly #databases = new Map<string, WalDatabase>();
  readonly #appendOnly = new Map<string, AppendOnly>();
  /** The open files that had only grown at their latest comparison. */
  readonly #growing = new Set<string>();
  /** How often each large file has been compared in full. */
  readonly #comparisons = new Map<string, number>();

  constructor(parts: ContentsParts) {
    this.#parts = parts;
    this.openFiles = new OpenFiles(parts);
  }

  /** A log can be read while it grows: what has been read is a state that it had. */
  isLog(path: string): boolean {
    const log = this.#appendOnly.get(path);
    return this.#databases.get(path)?.isExact ?? (log ? !log.wasOpened : this.#growing.has(path));
  }

  isDatabase(path: string): boolean {
    return this.#databases.has(path);
  }

  /** Returns when the change should be read. */
  onEvent(path: string, type: EventType): 'now' | 'later' | 'never' {
    const { changes } = this.#parts;
    const base = path.replace(OF_WAL, '');
    const database = this.#databases.get(base);
    if (database === undefined) {
      changes.add(path, type);
      this.#appendOnly.get(path)?.onEvent();
      return path.endsWith('-wal') || this.#appendOnly.has(path) ? 'now' : 'later';
    }
    if (path === base) database.onDatabaseEvent(type);
    else if (path.endsWith('-wal')) database.onWalEvent(type);
    else return 'never';
    changes.add(base, path === base && type === 'rename' ? type : 'wal');
    return 'now';
  }

  onDrained(): void {
    for (const database of this.#databases.values()) database.onDrained();
    for (const log of this.#appendOnly.values()) log.onDrained();
  }

  onAccess(path: string, type: 'opened' | 'closed'): void {
    // SQLite maps only the index of a WAL, which is not replicated.
    if (this.#databases.has(path.replace(OF_WAL, ''))) return;
    const log = this.#appendOnly.get(path);
    if (type === 'closed') this.#growing.delete(path);
    if (log === undefined) return this.openFiles.onAccess(path, type);
    if (type === 'closed') return this.doubt(path, 0, 'change');
    log.wasOpened = true;
    this.#parts.changes.add(path, 'change');
  }

  /** As `LocalFolders.open`, but without an event for a log. */
  open(path: string, ino: number): number | undefined {
    const descriptor = this.#appendOnly.get(path)?.descriptor;
    const isKept = descriptor !== undefined && fs.fstatSync(descriptor).ino === ino;
    return isKept ? duplicate(descriptor) : this.#parts.local.open(path);
  }

  /** True if the draft still equals a file that can change without an event. */
  async isUnchanged(path: string): Promise<boolean> {
    const { local, outbox } = this.#parts;
    const entry = outbox.get(path);
    const descriptor = local.stat(path)?.isFile() ? local.open(path) : undefined;
    if (descriptor === undefined) return false;
    try {
      if (entry === undefined || !isSame(entry, attributesOf(fs.fstatSync(descriptor))))
        return false;
      const { size } = entry;
      return await this.#inChunks(path, descriptor, 0, size, (at, it) => outbox.has(path, at, it));
    } finally {
      fs.closeSync(descriptor);
    }
  }

  doubt(path: string, offset: number, reason: Reason): void {
    this.#dropLog(path);
    this.#databases.get(path)?.doubt(offset);
    this.#parts.changes.add(path, reason);
  }

  /** Events have been lost. */
  doubtAll(): void {
    for (const [path, database] of this.#databases) {
      database.doubtAll();
      this.#parts.changes.add(path, 'wal');
    }
  }

  forget(path: string): void {
    this.#dropLog(path);
    this.openFiles.forget(path);
    this.#comparisons.delete(path);
    this.#dropDatabase(path);
  }

  close(): void {
    for (const database of this.#databases.values()) database.close();
    for (const path of this.#appendOnly.keys()) this.#dropLog(path);
  }

  /** @param isCurrent the draft is known to equal the file itself */
  async read(path: string, descriptor: number, reason: Reason, isCurrent: boolean): Promise<void> {
    const { local, outbox, changes } = this.#parts;
    const stats = fs.fstatSync(descriptor);
    const old = outbox.get(path);
    let database = this.#databases.get(path);
    const hasWal = database !== undefined || local.stat(`${path}-wal`)?.isFile() === true;
    if (!hasWal || journalModeOf(descriptor) !== 'wal') {
      this.#dropDatabase(path);
      if (isCurrent && database === undefined) {
        // A time that it has not been read with is a change.
        this.openFiles.onAccess(path, 'closed');
        return outbox.put(path, attributesOf(stats));
      }
      const timer = this.#noticeIfLong(path, stats.size);
      return this.#readPlain(path, descriptor, stats, reason).finally(() => clearTimeout(timer));
    }
    if (!isCurrent && reason !== 'doubt') database?.doubtAll();
    if (database === undefined) {
      this.#dropLog(path);
      this.openFiles.forget(path);
      local.watch.remove(path);
      local.watchFile(path, () => fs.fstatSync(descriptor));
      this.#databases.set(path, (database = new WalDatabase(path, this.#parts)));
      if (!isCurrent) database.doubtAll();
      for (const suffix of ['-wal', '-shm']) {
        outbox.remove(path + suffix);
        this.forget(path + suffix);
        local.forget(path + suffix);
      }
    }
    outbox.put(path, { ...attributesOf(stats), size: old?.size ?? 0 });
    await database.capture(descriptor);
    if (!database.isExact) changes.add(path, 'wal');
    else if (!database.hasWal && changes.get(path) === undefined) this.#dropDatabase(path);
  }

  /** Its WAL and its index are plain files from then on. */
  #dropDatabase(path: string): void {
    const database = this.#databases.get(path);
    if (database === undefined) return;
    database.close();
    this.#databases.delete(path);
    for (const suffix of ['-wal', '-shm']) this.#parts.changes.add(path + suffix, 'scan');
  }

  #dropLog(path: string): void {
    this.#appendOnly.get(path)?.close();
    this.#appendOnly.delete(path);
    this.#growing.delete(path);
  }

  async #readPlain(path: string, descriptor: number, stats: fs.Stats, reason: Reason) {
    const { outbox } = this.#parts;
    const { size } = stats;
    const oldSize = Math.min(size, outbox.get(path)?.size ?? 0);
    const hasSameEnds = this.#hasSameEnds(path, descriptor, stats);
    const log = this.#appendOnly.get(path);
    const mayBeLog =
      size >= FOLDER_LIMITS.largeFileBytes &&
      (size > oldSize || log !== undefined || this.#growing.has(path));
    const isAppended = reason === 'change' && hasSameEnds && log?.explains(oldSize, size) === true;
    outbox.put(path, attributesOf(stats));
    if (isAppended && !log.wasOpened) return this.#update(path, descriptor, oldSize, size);
    const verdict = await this.openFiles.examine(path, descriptor, stats);
    const isStillAppended = isAppended && this.#appendOnly.has(path);
    this.#dropLog(path);
    if (mayBeLog && verdict === 'timed' && this.#isAppendOnly(path, stats)) {
      this.openFiles.forget(path);
      this.#appendOnly.set(path, new AppendOnly(descriptor));
      return this.#update(path, descriptor, isStillAppended ? oldSize : 0, size);
    }
    this.#countComparison(path, descriptor, oldSize, verdict);
    const isGrowing = mayBeLog && verdict !== 'closed' && (hasSameEnds || oldSize === 0);
    if (isGrowing) await this.#update(path, descriptor, oldSize, size);
    const { writes } = outbox;
    await this.#update(path, descriptor, 0, size);
    // All of it is unchanged after its end was read, so that is a state which it has had.
    if (isGrowing && outbox.writes === writes) this.#growing.add(path);
  }

  #isAppendOnly(path: string, stats: fs.Stats): boolean {
    const { local, pids } = this.#parts;
    if (stats.nlink > 1 || this.openFiles.isMapped(path, stats)) return false;
    return onlyAppend(pids(), local.placeOf(path));
  }

  async #update(path: string, descriptor: number, from: number, to: number): Promise<void> {
    const { outbox } = this.#parts;
    await this.#inChunks(path, descriptor, from, to, (at, bytes) => outbox.update(path, at, bytes));
  }

  /** Stops, and returns false, when `onChunk` does. */
  async #inChunks(
    path: string,
    descriptor: number,
    from: number,
    to: number,
    onChunk: (offset: number, bytes: Buffer) => boolean | void,
  ): Promise<boolean> {
    const reader = new ChunkReader(descriptor);
    try {
      for (let at = from; at < to;) {
        const length = Math.min(CHUNK.length - (at % BLOCK_BYTES), to - at);
        if (onChunk(at, reader.read(CHUNK.subarray(0, length), at)) === false) return false;
        at += length;
        await this.#parts.step(path);
      }
      return true;
    } finally {
      reader.close();
    }
  }

  /** True for a large file that still has the draft's first and last bytes. */
  #hasSameEnds(path: string, descriptor: number, stats: fs.Stats): boolean {
    const { outbox } = this.#parts;
    const size = outbox.get(path)?.size ?? 0;
    const isKept = (at: number): boolean =>
      outbox.has(path, at, readAt(descriptor, CHUNK.subarray(0, BLOCK_BYTES), at));
    if (size < Math.max(BLOCK_BYTES, FOLDER_LIMITS.largeFileBytes) || stats.size < size)
      return false;
    return isKept(0) && isKept(size - BLOCK_BYTES);
  }

  #noticeIfLong(path: string, bytes: number): NodeJS.Timeout | undefined {
    const { local, onNotice, pids } = this.#parts;
    if (bytes < FOLDER_LIMITS.slowFileBytes) return undefined;
    const notice = (): void => {
      // Before the program has started, no answer waits.
      if (pids().length > 0) onNotice({ type: 'longRead', path: local.describe(path), bytes });
    };
    return setTimeout(notice, FOLDER_LIMITS.longReadMs);
  }

  #countComparison(path: string, descriptor: number, bytes: number, verdict: Verdict): void {
    if (bytes < FOLDER_LIMITS.slowFileBytes) return;
    const count = (this.#comparisons.get(path) ?? 0) + 1;
    this.#comparisons.set(path, count);
    if (count !== FOLDER_LIMITS.slowComparisons) return;
    const { local, onNotice } = this.#parts;
    const isSilent = verdict !== 'closed' && verdict !== 'timed' && verdict !== 'recent';
    const ofEvents = journalModeOf(descriptor) === 'rollback' ? 'journal' : 'writes';
    onNotice({
      type: 'slow',
      path: local.describe(path),
      bytes,
      cause: isSilent ? verdict : ofEvents,
    });
  }
}
