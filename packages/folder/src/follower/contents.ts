import * as fs from 'node:fs';
import { BLOCK_BYTES, FOLDER_LIMITS } from '../limits.ts';
import { ChunkReader } from '../local/chunk-reader.ts';
import { attributesOf, readAt } from '../local/files.ts';
import { journalModeOf, OF_WAL } from '../local/sqlite-files.ts';
import type { EventType } from '../local/watch.ts';
import type { OnNotice } from '../notices.ts';
import { Appenders } from './appends.ts';
import type { Changes, Reason } from './changes.ts';
import { type DatabaseParts, WalDatabase } from './wal-database.ts';

export interface ContentsParts extends DatabaseParts {
  readonly changes: Changes;
  readonly pids: () => readonly number[];
  readonly onNotice: OnNotice;
}

const CHUNK = Buffer.allocUnsafe(FOLDER_LIMITS.chunkBytes);

/** Reads the bytes of changed files into the draft, in the cheapest way that is safe for each. */
export class Contents {
  readonly #parts: ContentsParts;
  readonly #databases = new Map<string, WalDatabase>();
  readonly #appended = new Map<string, Appenders>();
  /** The large files that have been written in the middle, and so never count as logs. */
  readonly #overwritten = new Set<string>();
  /** How often each large file has been compared in full. */
  readonly #comparisons = new Map<string, number>();

  constructor(parts: ContentsParts) {
    this.#parts = parts;
  }

  /** A log can be read while it grows: what has been read is a state that it had. */
  isLog(path: string): boolean {
    return this.#databases.get(path)?.isExact ?? this.#appended.has(path);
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
      this.#appended.get(path)?.onEvent();
      return path.endsWith('-wal') || this.#appended.has(path) ? 'now' : 'later';
    }
    if (path === base) database.onDatabaseEvent(type);
    else if (path.endsWith('-wal')) database.onWalEvent(type);
    else return 'never';
    changes.add(base, path === base && type === 'rename' ? type : 'wal');
    return 'now';
  }

  onDrained(): void {
    for (const database of this.#databases.values()) database.onDrained();
    for (const appenders of this.#appended.values()) appenders.onDrained();
  }

  /** No event tells that a file has been closed. */
  findClosed(): void {
    for (const [path, appenders] of this.#appended)
      if (!appenders.areOpen) this.doubt(path, 0, 'change');
  }

  doubt(path: string, offset: number, reason: Reason): void {
    this.#appended.delete(path);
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
    this.#appended.delete(path);
    this.#overwritten.delete(path);
    this.#comparisons.delete(path);
    this.#dropDatabase(path);
  }

  close(): void {
    for (const database of this.#databases.values()) database.close();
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
      if (isCurrent && database === undefined) return outbox.put(path, attributesOf(stats));
      const timer = this.#noticeIfLong(path, stats.size);
      return this.#readPlain(path, descriptor, stats, reason).finally(() => clearTimeout(timer));
    }
    if (!isCurrent && reason !== 'doubt') database?.doubtAll();
    if (database === undefined) {
      this.#appended.delete(path);
      this.#databases.set(path, (database = new WalDatabase(path, this.#parts)));
      if (!isCurrent) database.doubtAll();
      for (const suffix of ['-wal', '-shm']) {
        outbox.remove(path + suffix);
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

  async #readPlain(path: string, descriptor: number, stats: fs.Stats, reason: Reason) {
    const { outbox } = this.#parts;
    const oldSize = Math.min(stats.size, outbox.get(path)?.size ?? 0);
    const hasSameEnds = this.#hasSameEnds(path, descriptor, stats);
    const appenders = reason === 'change' && hasSameEnds ? this.#appended.get(path) : undefined;
    if (!hasSameEnds) this.#overwritten.delete(path);
    outbox.put(path, attributesOf(stats));
    if (appenders?.explain(oldSize, stats.size) !== true) {
      this.#findAppenders(path, oldSize, stats.size);
      if (!this.#appended.has(path)) this.#countComparison(path, descriptor, oldSize);
      if ((await this.#update(path, descriptor, 0, oldSize)) && hasSameEnds) {
        this.#overwritten.add(path);
        this.#appended.delete(path);
      }
    }
    await this.#update(path, descriptor, oldSize, stats.size);
  }

  /** Returns false if the draft had these bytes. */
  async #update(path: string, descriptor: number, from: number, to: number): Promise<boolean> {
    const { outbox, step } = this.#parts;
    const { writes } = outbox;
    const reader = new ChunkReader(descriptor);
    try {
      for (let at = from; at < to;) {
        const length = Math.min(CHUNK.length - (at % BLOCK_BYTES), to - at);
        outbox.update(path, at, reader.read(CHUNK.subarray(0, length), at));
        at += length;
        await step(path);
      }
    } finally {
      reader.close();
    }
    return outbox.writes > writes;
  }

  #findAppenders(path: string, oldSize: number, size: number): void {
    const { local, pids } = this.#parts;
    const isGrowing = size > oldSize || this.#appended.has(path);
    const mayBeLog =
      size >= FOLDER_LIMITS.largeFileBytes && isGrowing && !this.#overwritten.has(path);
    const found = mayBeLog && Appenders.find(pids(), local.placeOf(path), oldSize);
    if (found) this.#appended.set(path, found);
    else this.#appended.delete(path);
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

  #countComparison(path: string, descriptor: number, bytes: number): void {
    if (bytes < FOLDER_LIMITS.slowFileBytes) return;
    const count = (this.#comparisons.get(path) ?? 0) + 1;
    this.#comparisons.set(path, count);
    if (count !== FOLDER_LIMITS.slowComparisons) return;
    const type = journalModeOf(descriptor) === 'rollback' ? 'slowDatabase' : 'slowFile';
    this.#parts.onNotice({ type, path: this.#parts.local.describe(path), bytes });
  }
}
