import { existsSync, statSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import { isSnapshotName, segmentName } from '../format.ts';
import { RealFileSystem } from '../real-file-system.ts';
import { GROUPS_FOLDER, listRetired, retiredAs, type RetiredFile } from './history-files.ts';
import { HISTORY_LIMITS } from './limits.ts';

/** Limits on a node's history. If either is 0, none is kept. */
export interface HistoryBounds {
  /** A retired file is removed after this long. */
  readonly ageMsMax: number;
  /** Total size of all retired files, including those of named groups. */
  readonly bytesMax: number;
}

export interface HistorySettings extends HistoryBounds {
  /** Keeps no files of the default group. */
  readonly isOnlyForGroups?: boolean;
}

interface KeptFile extends RetiredFile {
  readonly bytes: number;
}

/**
 * Keeps retired files within their limits; see history-files.ts. The history is optional, so no
 * failure here reaches the log. It runs on the log's thread, because only that thread knows which
 * removed files are still being read.
 */
export class HistoryKeeper {
  readonly #files = new RealFileSystem();
  readonly #roots: readonly string[];
  readonly #bounds: HistorySettings;
  readonly #wallMs: () => number;
  /** Oldest first. */
  #kept: KeptFile[];
  #stamp: number;

  /** @param roots the data directory, and the log directory if there is one */
  constructor(roots: readonly string[], bounds: HistorySettings, wallMs = Date.now) {
    // Longest first, since one may lie within the other.
    this.#roots = [...new Set(roots)].sort((a, b) => b.length - a.length);
    this.#bounds = bounds;
    this.#wallMs = wallMs;
    this.#kept = attempt(() => listRetired(this.#files, roots).map(withSize)) ?? [];
    this.#stamp = this.#kept.at(-1)?.stamp ?? 0;
  }

  /** Moves a file into the history. Returns false if the caller has to remove it. */
  retire(path: string): boolean {
    if (this.#bounds.ageMsMax === 0 || this.#bounds.bytesMax === 0) return false;
    const stamp = Math.max(this.#stamp + 1, this.#wallMs());
    const file = this.#roots.map((root) => retiredAs(root, path, stamp)).find(Boolean);
    if (file?.folder === '' && this.#bounds.isOnlyForGroups === true) return false;
    const kept = file && attempt(() => this.#move(path, file));
    if (kept === undefined) return false;
    this.#stamp = stamp;
    this.#kept.push(kept);
    this.#enforceBounds();
    return true;
  }

  /** A new log has new entries at the old indexes, so it must not inherit a history. */
  onNewFile(path: string): void {
    for (const root of this.#roots) {
      if (path === `${root}/${segmentName(1)}`) this.#discard(({ folder }) => folder === '');
      if (path === `${root}/${GROUPS_FOLDER}/${segmentName(1)}`) {
        this.#discard(({ folder }) => folder !== '');
      }
    }
  }

  /** Removes files that are too old, or that the disk has no room for. Never rejects. */
  async prune(): Promise<void> {
    this.#enforceBounds();
    for (const root of this.#roots) {
      const isHere = (file: KeptFile): boolean => file.root === root;
      if (!this.#kept.some(isHere)) continue;
      const disk = await statfs(root).catch(() => undefined);
      if (disk === undefined) continue;
      let bytes = sizeOf(this.#kept.filter(isHere));
      const bytesMax = (disk.bavail * disk.bsize + bytes) * HISTORY_LIMITS.diskShareMax;
      while (bytes > bytesMax) bytes -= sizeOf([this.#removeOldest()].filter(isHere));
    }
  }

  #move(path: string, file: RetiredFile): KeptFile | undefined {
    const { size } = statSync(path);
    // It would push out all other files, and then itself.
    if (size > this.#bounds.bytesMax && isSnapshotName(file.name)) return undefined;
    if (!existsSync(dirname(file.path))) this.#files.makeDirectory(dirname(file.path));
    this.#files.rename(path, file.path);
    return { ...file, bytes: size };
  }

  #enforceBounds(): void {
    const { ageMsMax, bytesMax } = this.#bounds;
    const expiredAt = ageMsMax === 0 ? Infinity : this.#wallMs() - ageMsMax;
    let bytes = sizeOf(this.#kept);
    for (let oldest = this.#kept[0]; oldest !== undefined; oldest = this.#kept[0]) {
      const isTooMuch = bytes > bytesMax || this.#kept.length > HISTORY_LIMITS.filesMax;
      if (!isTooMuch && oldest.stamp > expiredAt) return;
      bytes -= this.#removeOldest().bytes;
    }
  }

  #removeOldest(): KeptFile {
    const oldest = this.#kept.shift() as KeptFile;
    attempt(() => this.#files.remove(oldest.path));
    return oldest;
  }

  #discard(isDiscarded: (file: KeptFile) => boolean): void {
    for (const { path } of this.#kept.filter(isDiscarded)) attempt(() => this.#files.remove(path));
    this.#kept = this.#kept.filter((file) => !isDiscarded(file));
  }
}

/** The real file system, except that segments and snapshots are retired instead of removed. */
export class RetiringFileSystem extends RealFileSystem {
  readonly #history: HistoryKeeper;

  constructor(history: HistoryKeeper, ...rest: ConstructorParameters<typeof RealFileSystem>) {
    super(...rest);
    this.#history = history;
  }

  override remove(path: string): void {
    if (!this.#history.retire(path)) super.remove(path);
  }

  override rename(from: string, to: string): void {
    if (!existsSync(to)) this.#history.onNewFile(to);
    super.rename(from, to);
  }
}

const sizeOf = (files: readonly KeptFile[]): number =>
  files.reduce((sum, { bytes }) => sum + bytes, 0);

const withSize = (file: RetiredFile): KeptFile => ({
  ...file,
  bytes: statSync(file.path, { throwIfNoEntry: false })?.size ?? 0,
});

/** Returns undefined on a system error. */
function attempt<Result>(work: () => Result): Result | undefined {
  try {
    return work();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === undefined) throw error;
    return undefined;
  }
}
