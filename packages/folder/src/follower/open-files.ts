/*
 * A write through a mapping or Linux AIO causes no event. But it needs a file that is open for
 * writing, and opening one does. The first such write gives the file a new time. So the gate checks
 * the times of those files, and compares in full the ones that can change again without a new time.
 */
import * as fs from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { unlessGone } from '../errors.ts';
import { FOLDER_LIMITS } from '../limits.ts';
import { fileClockMs, hasWriter } from '../linux/files.ts';
import { hasPassed } from '../local/files.ts';
import type { LocalFolders } from '../local/local-folders.ts';
import { Mappings, type Silence } from '../local/mappings.ts';
import { withFile } from '../local/sqlite-files.ts';
import { pace } from '../pace.ts';
import { native } from '../paths.ts';

export interface OpenFilesParts {
  readonly local: LocalFolders;
  readonly pids: () => readonly number[];
}

/**
 * What `examine` has found: no writer, a time that will show the next change, a time that is too
 * recent for that, or a reason why no time does.
 */
export type Verdict = 'closed' | 'timed' | 'recent' | Silence;

/** A type of statfs(2). An overlay takes a mapped file for closed when its descriptor is. */
const OVERLAY_TYPE = 0x794c7630;
/** With ext4, XFS, Btrfs, F2FS and ZFS. On tmpfs, a mapped write may set no time. */
const TIMED_TYPES = [OVERLAY_TYPE, 0xef53, 0x58465342, 0x9123683e, 0xf2f52010, 0x2fc12fc1];
/** LMDB's readers write its lock file, which the first process to open it resets. */
const LMDB_LOCK = /(\/lock\.mdb|\.l?mdb-lock)$/;

export class OpenFiles {
  readonly #parts: OpenFilesParts;
  /** The files that may have gained or lost a writer since they were examined. */
  readonly #accessed = new Set<string>();
  readonly #closed = new Set<string>();
  /** Those with a writer, and the time that each has while it equals the draft; NaN if none tells. */
  readonly #times = new Map<string, number>();
  /** Those whose writers no lease shows. The program's processes are searched for them. */
  readonly #leaseless = new Set<string>();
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
    const accessed = [...this.#accessed];
    this.#accessed.clear();
    for (const path of accessed) {
      if (this.#reviewAccess(path)) changed.push(path);
      await pace();
    }
    for (const [path, ctimeMs] of this.#times)
      if (!Number.isNaN(ctimeMs) && local.stat(path)?.ctimeMs !== ctimeMs) changed.push(path);
    return changed;
  }

  /** Call it just before a file is read, with its status from after it was opened. */
  async examine(path: string, descriptor: number, stats: fs.Stats): Promise<Verdict> {
    const { local } = this.#parts;
    this.forget(path);
    if (LMDB_LOCK.test(path) || !this.#hasWriter(path, descriptor, stats, true)) return 'closed';
    this.#times.set(path, NaN);
    // The writer may have opened it under a name that is gone, or under none.
    local.watch.addFile(path, local.placeOf(path));
    const type = this.#typeOf(path, stats);
    if (!TIMED_TYPES.includes(type)) return 'fileSystem';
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
    this.#leaseless.delete(path);
  }

  /** Returns true if the file may have changed. */
  #reviewAccess(path: string): boolean {
    const { local } = this.#parts;
    const hadWriter = this.#closed.delete(path) || this.#times.has(path);
    // A new name has an event, and so is read.
    const known = local.known.get(path);
    const review = (descriptor: number | undefined): boolean => {
      const stats = descriptor === undefined ? local.stat(path) : fs.fstatSync(descriptor);
      if (known === undefined || !stats?.isFile()) return false;
      // Any other name of a file is reported under its first one too.
      if (stats.nlink > 1 && local.pathOfInode(stats.ino) !== path) return false;
      const isTimed = TIMED_TYPES.includes(this.#typeOf(path, stats));
      const ctimeMs = isTimed ? (this.#times.get(path) ?? known.ctimeMs) : NaN;
      if (this.#hasWriter(path, descriptor, stats, hadWriter)) {
        const isNew = !this.#times.has(path);
        this.#times.set(path, ctimeMs);
        return isNew && Number.isNaN(ctimeMs);
      }
      this.#times.delete(path);
      // The writer may have come and gone just now.
      return (hadWriter || this.#closed.has(path)) && local.stat(path)?.ctimeMs !== ctimeMs;
    };
    try {
      // Without a lease, an opening would only cause a further event.
      if (this.#leaseless.has(path)) return review(undefined);
      return (known && withFile(local.open(path), review)) ?? false;
    } catch {
      // Reading it reports the fault.
      return true;
    }
  }

  /** @param descriptor has just been opened, unless the file is `#leaseless` */
  #hasWriter(path: string, descriptor: number | undefined, stats: fs.Stats, mayBeMapped: boolean) {
    const { local } = this.#parts;
    let found: boolean | undefined;
    if (descriptor !== undefined) {
      local.watch.read();
      found = hasWriter(descriptor);
      if (!found && mayBeMapped && this.#typeOf(path, stats) === OVERLAY_TYPE) found = undefined;
      // A lease says all that the events so far do, apart from a close. A search may be older than they.
      if (found === undefined) for (const it of [this.#leaseless, this.#accessed]) it.add(path);
      else if (!found || !this.#closed.has(path)) this.#accessed.delete(path);
    }
    if (found === undefined) {
      const [place, mappings] = [local.placeOf(path), this.#mappingsAfter(stats, 'descriptors')];
      const isOpen = [place, stats.ino].some((it) => mappings.opened!.has(it));
      found = isOpen || mappings.has(place, stats) || mappings.mayBeHidden(stats);
    }
    if (!found && stats.nlink === 1) local.watch.spareFile(path);
    return found;
  }

  /** A mapping that they lack was made after the file's time, and so changes that when it is written. */
  #mappingsAfter({ ctimeMs }: fs.Stats, extent: 'maps' | 'descriptors' = 'maps'): Mappings {
    const old = this.#mappings;
    const isEnough = old !== undefined && (extent === 'maps' || old.opened !== undefined);
    if (isEnough && hasPassed(ctimeMs, old.takenMs)) return old;
    return (this.#mappings = new Mappings(this.#parts.pids(), extent));
  }

  #typeOf(path: string, { dev }: fs.Stats): number {
    const place = native(this.#parts.local.placeOf(path));
    const type = this.#types.get(dev) ?? unlessGone(() => fs.statfsSync(place).type);
    if (type !== undefined) this.#types.set(dev, type);
    return type ?? 0;
  }
}
