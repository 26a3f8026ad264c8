/*
 * A write through a mapping or Linux AIO causes no event. But it needs a file that is open for
 * writing, and opening one does. The first such write gives the file a new time. So the gate checks
 * the times of those files, and compares in full the ones that can change again without a new time.
 */
import * as fs from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { FOLDER_LIMITS } from '../limits.ts';
import { fileClockMs, mayHaveWriter } from '../linux/files.ts';
import { hasPassed } from '../local/files.ts';
import type { LocalFolders } from '../local/local-folders.ts';
import { Mappings, type Silence } from '../local/mappings.ts';
import { withFile } from '../local/sqlite-files.ts';
import { pace } from '../pace.ts';

export interface OpenFilesParts {
  readonly local: LocalFolders;
  readonly pids: () => readonly number[];
}

/**
 * What `examine` has found: no writer, a time that will show the next change, a time that is too
 * recent for that, or a reason why no time does.
 */
export type Verdict = 'closed' | 'timed' | 'recent' | Silence;

/** By the types of statfs(2): ext4, XFS, Btrfs, F2FS and ZFS. On tmpfs, a mapped write may set no time. */
const TIMED_TYPES = [0xef53, 0x58465342, 0x9123683e, 0xf2f52010, 0x2fc12fc1];
/** It sets times too, but takes a mapped file for closed when its descriptor is. */
const OVERLAY_TYPE = 0x794c7630;
/** LMDB's readers write its lock file, which the first process to open it resets. */
const LMDB_LOCK = /(\/lock\.mdb|\.l?mdb-lock)$/;

export class OpenFiles {
  readonly #parts: OpenFilesParts;
  /** The files that may have gained or lost a writer since they were examined. */
  readonly #accessed = new Set<string>();
  readonly #closed = new Set<string>();
  /** Those with a writer, and the time that each has while it equals the draft; NaN if none tells. */
  readonly #times = new Map<string, number>();
  readonly #types = new Map<number, number>();
  #mappings: Mappings | undefined;

  constructor(parts: OpenFilesParts) {
    this.#parts = parts;
  }

  /** The files that only a comparison can vouch for. */
  get untimed(): readonly string[] {
    return this.#times
      .keys()
      .filter((it) => this.isUntimed(it))
      .toArray();
  }

  isUntimed(path: string): boolean {
    return Number.isNaN(this.#times.get(path));
  }

  onAccess(path: string, type: 'opened' | 'closed'): void {
    if (LMDB_LOCK.test(path)) return;
    this.#accessed.add(path);
    if (type === 'closed') this.#closed.add(path);
  }

  /** Returns the files whose times have changed. Call it after the watch has been read. */
  async findChanged(): Promise<readonly string[]> {
    const { local } = this.#parts;
    const changed: string[] = [];
    this.#mappings = undefined;
    for (const path of this.#accessed.size > 0 ? [...this.#accessed] : []) {
      if (this.#reviewAccess(path)) changed.push(path);
      await pace();
    }
    for (const [path, ctimeMs] of this.#times)
      if (!Number.isNaN(ctimeMs) && local.stat(path)?.ctimeMs !== ctimeMs) changed.push(path);
    return changed;
  }

  /** Call it just before a file is read, with its status from after it was opened. */
  async examine(path: string, descriptor: number, stats: fs.Stats): Promise<Verdict> {
    const hasWriter = this.#hasWriter(path, descriptor, stats);
    this.forget(path);
    if (!hasWriter || LMDB_LOCK.test(path)) return 'closed';
    const { local } = this.#parts;
    this.#times.set(path, NaN);
    // The writer may have opened it under a name that is gone, or under none.
    local.watch.addFile(path, local.placeOf(path));
    const type = this.#typeOf(descriptor, stats);
    if (type !== OVERLAY_TYPE && !TIMED_TYPES.includes(type)) return 'fileSystem';
    // Waiting for the next tick costs less than a further comparison of a large file.
    const endMs = performance.now() + FOLDER_LIMITS.tickMs;
    while (!hasPassed(stats.ctimeMs, fileClockMs())) {
      if (stats.size < FOLDER_LIMITS.awaitedBytesMin || performance.now() > endMs) return 'recent';
      await delay(1);
    }
    const silence = this.#mappingsAfter(stats).silenceOf(local.placeOf(path), stats);
    if (silence === undefined) this.#times.set(path, stats.ctimeMs);
    return silence ?? 'timed';
  }

  isMapped(path: string, stats: fs.Stats): boolean {
    return this.#mappingsAfter(stats).has(this.#parts.local.placeOf(path), stats);
  }

  /** True if the gate looks at this file. */
  has(path: string): boolean {
    return this.#times.has(path) || this.#accessed.has(path);
  }

  forget(path: string): void {
    this.#times.delete(path);
    this.#accessed.delete(path);
    this.#closed.delete(path);
  }

  /** Returns true if the file may have changed. */
  #reviewAccess(path: string): boolean {
    const { local } = this.#parts;
    const wasClosed = this.#closed.has(path);
    this.#accessed.delete(path);
    this.#closed.delete(path);
    // A new name has an event, and so is read.
    const known = local.known.get(path);
    if (known === undefined || (this.#times.has(path) && !wasClosed)) return false;
    const review = (descriptor: number): boolean => {
      const stats = fs.fstatSync(descriptor);
      // Any other name of a file is reported under its first one too.
      if (!stats.isFile() || local.pathOfInode(stats.ino) !== path) return false;
      const type = this.#typeOf(descriptor, stats);
      const isTimed = type === OVERLAY_TYPE || TIMED_TYPES.includes(type);
      const ctimeMs = isTimed ? (this.#times.get(path) ?? known.ctimeMs) : NaN;
      if (this.#hasWriter(path, descriptor, stats)) {
        this.#times.set(path, ctimeMs);
        return Number.isNaN(ctimeMs);
      }
      const hadWriter = this.#times.delete(path) || wasClosed || this.#closed.has(path);
      this.#closed.delete(path);
      return hadWriter && fs.fstatSync(descriptor).ctimeMs !== ctimeMs;
    };
    try {
      return withFile(local.open(path), review) ?? false;
    } catch {
      // Reading it reports the fault.
      return true;
    }
  }

  /** The caller has just opened the file. That event says nothing that the lease does not. */
  #hasWriter(path: string, descriptor: number, stats: fs.Stats): boolean {
    this.#parts.local.watch.read();
    this.#accessed.delete(path);
    if (mayHaveWriter(descriptor)) return true;
    if (this.#typeOf(descriptor, stats) !== OVERLAY_TYPE) return false;
    this.#mappings = undefined;
    return this.isMapped(path, stats);
  }

  /** A mapping that they lack was made after the file's time, and so changes that when it is written. */
  #mappingsAfter({ ctimeMs }: fs.Stats): Mappings {
    if (this.#mappings === undefined || !hasPassed(ctimeMs, this.#mappings.takenMs))
      this.#mappings = new Mappings(this.#parts.pids());
    return this.#mappings;
  }

  #typeOf(descriptor: number, { dev }: fs.Stats): number {
    return this.#types.getOrInsertComputed(
      dev,
      () => fs.statfsSync(`/proc/self/fd/${descriptor}`).type,
    );
  }
}
