import { setImmediate as nextTurn } from 'node:timers/promises';
import { commandTimeMs, decodePreamble } from '@bellwether/cluster/internal';
import { Coordinator, lastZxid } from '@bellwether/coordination';
import type { Entry, LogIndex } from '@bellwether/raft';
import { type HistoryBase, type LogHistory, StorageError } from '@bellwether/storage';
import { DataError } from '../../common/data-error.ts';
import { isOfCatalogue } from '../../node/groups/catalogue-format.ts';
import { applyEntry, type CommandWatcher } from './apply-entry.ts';
import {
  compareTo,
  type HistoryRange,
  type PointInTime,
  pointText,
  type Position,
  rangeText,
} from './point-in-time.ts';

export interface TreeHistoryOptions {
  readonly log: LogHistory;
  /** On a running node: its state is unchanged from `index` until `timeMs`. */
  readonly present?: { readonly index: LogIndex; readonly timeMs: number } | undefined;
  /** Called between slices of work, with the tree so far. It may throw to end the work. */
  readonly onSlice: (tree: Coordinator | undefined, bytes: number) => void;
}

/** Follows a replay. */
export interface ReplayObserver extends CommandWatcher {
  /** The commands that follow are applied to this tree. */
  onTree(tree: Coordinator): void;
}

interface Replayed {
  readonly tree: Coordinator;
  readonly end: Position;
}

/** Rebuilds past states of one tree by replaying its log, in slices between which clients are served. */
export class TreeHistory {
  readonly #options: TreeHistoryOptions;
  readonly #log: LogHistory;
  /** The first file that could not be read. */
  #lost: string | undefined;

  constructor(options: TreeHistoryOptions) {
    this.#options = options;
    this.#log = options.log;
  }

  /** @throws DataError, which names the ranges that exist; what `onSlice` throws */
  async treeAt(point: PointInTime): Promise<Coordinator> {
    for (const base of this.#log.bases.toReversed()) {
      const start = await this.#startOf(base);
      if (start === undefined || compareTo(start, point) > 0) continue;
      const replayed = await this.#replay(base, start, point);
      if (replayed === undefined) continue;
      const distance = compareTo(replayed.end, point);
      // A restore skips zxids, and those never existed.
      if (distance > 0 && 'zxid' in point) {
        throw new DataError(`there never was a zxid ${pointText(point)}: a restore skipped it`);
      }
      if (distance >= 0) return replayed.tree;
      break;
    }
    const ranges = await this.ranges();
    const kept = ranges.length > 0 ? `covers ${ranges.map(rangeText).join(', and ')}` : 'is empty';
    const lost = this.#lost === undefined ? '' : `; but ${this.#lost}`;
    throw new DataError(`${pointText(point)} is not in the history, which ${kept}${lost}`);
  }

  /** Oldest first. There are several if the node has missed entries and caught up by a snapshot. */
  async ranges(): Promise<HistoryRange[]> {
    const ranges: HistoryRange[] = [];
    const { bases } = this.#log;
    let from: Position | undefined;
    for (const [at, base] of bases.entries()) {
      const start = await this.#startOf(base);
      from ??= start;
      if (start === undefined || from === undefined) continue;
      if (await this.#reaches(base, bases[at + 1])) continue;
      const replayed = await this.#replay(base, start);
      ranges.push({ from, to: replayed?.end ?? start });
      from = undefined;
    }
    return ranges;
  }

  /** Replays the history from `since` or earlier, or else all of it. */
  async replay(since: PointInTime | undefined, observer: ReplayObserver): Promise<void> {
    const starts: (readonly [HistoryBase, Position])[] = [];
    for (const base of this.#log.bases.toReversed()) {
      const start = await this.#startOf(base);
      if (start === undefined) continue;
      starts.unshift([base, start]);
      if (since !== undefined && compareTo(start, since) < 0) break;
    }
    let reached = -1;
    for (const [base, start] of starts) {
      if (base.index <= reached) continue;
      const replayed = await this.#replay(base, start, undefined, observer);
      reached = replayed?.tree.lastAppliedIndex ?? reached;
    }
  }

  /** The earliest moment that can be rebuilt from a base; undefined if it is unusable. */
  #startOf(base: HistoryBase): Promise<Position | undefined> {
    return this.#unlessLost(async () => {
      const reader = this.#log.openSnapshot(base);
      if (reader === undefined) return await this.#firstCommand(base);
      try {
        const { timeMs } = decodePreamble(reader.readChunk());
        // The tree's first chunk has the offset between zxids and indexes.
        let chunk = reader.readChunk();
        while (chunk !== undefined && isOfCatalogue(chunk)) chunk = reader.readChunk();
        const tree = new Coordinator();
        tree.restoreBegin();
        if (chunk !== undefined) tree.restoreChunk(chunk);
        await this.#pause(undefined, 0);
        return { zxid: base.index + lastZxid(tree), timeMs };
      } finally {
        reader.close();
      }
    });
  }

  async #firstCommand(base: HistoryBase): Promise<Position | undefined> {
    for (const entries of this.#log.entriesAfter(base)) {
      const first = entries.find(({ kind }) => kind === 'command');
      if (first !== undefined) return { zxid: 0, timeMs: commandTimeMs(first.data) };
      await this.#pause(undefined, 0);
    }
    return undefined;
  }

  /** Whether the entries after `base` lead to a usable `next`. */
  async #reaches(base: HistoryBase, next: HistoryBase | undefined): Promise<boolean> {
    if (next === undefined || (await this.#startOf(next)) === undefined) return false;
    const reaches = await this.#unlessLost(async () => {
      for (const entries of this.#log.entriesAfter(base)) {
        if ((entries.at(-1)?.index ?? 0) >= next.index) return true;
        await this.#pause(undefined, bytesOf(entries));
      }
      return false;
    });
    return reaches ?? false;
  }

  /** Up to `until`, or as far as the entries go; undefined if the files are unusable. */
  #replay(
    base: HistoryBase,
    start: Position,
    until?: PointInTime,
    observer?: ReplayObserver,
  ): Promise<Replayed | undefined> {
    return this.#unlessLost(async () => {
      const tree = await this.#load(base);
      const applied = { lastTerm: 0, lastTimeMs: start.timeMs };
      const endAt = (timeMs: number): Replayed => ({ tree, end: { zxid: lastZxid(tree), timeMs } });
      observer?.onTree(tree);
      for (const entries of this.#log.entriesAfter(base)) {
        for (const entry of entries) {
          const timeMs = entry.kind === 'command' ? commandTimeMs(entry.data) : 0;
          const next = { zxid: lastZxid(tree) + 1, timeMs };
          if (until !== undefined && compareTo(next, until) > 0) return endAt(timeMs);
          applyEntry(tree, entry, applied, observer);
        }
        await this.#pause(tree, bytesOf(entries));
      }
      const { present } = this.#options;
      const isPresent = present !== undefined && tree.lastAppliedIndex >= present.index;
      return endAt(Math.max(applied.lastTimeMs, isPresent ? present.timeMs : 0));
    });
  }

  async #load(base: HistoryBase): Promise<Coordinator> {
    const tree = new Coordinator();
    const reader = this.#log.openSnapshot(base);
    if (reader === undefined) return tree;
    try {
      reader.readChunk();
      tree.restoreBegin();
      for (let chunk = reader.readChunk(); chunk !== undefined; chunk = reader.readChunk()) {
        if (!isOfCatalogue(chunk)) tree.restoreChunk(chunk);
        await this.#pause(tree, chunk.length);
      }
      tree.restoreEnd(base.index);
      return tree;
    } finally {
      reader.close();
    }
  }

  /** Resolves with undefined when a file is damaged, or has left the history meanwhile. */
  async #unlessLost<T>(read: () => Promise<T>): Promise<T | undefined> {
    try {
      return await read();
    } catch (error) {
      const { code, path } = error as NodeJS.ErrnoException;
      const isDamaged = error instanceof StorageError && error.code !== 'newerFormat';
      if (!isDamaged && code !== 'ENOENT') throw error;
      this.#lost ??= isDamaged ? `${error.file} is damaged` : `${path} has been removed`;
      return undefined;
    }
  }

  async #pause(tree: Coordinator | undefined, bytes: number): Promise<void> {
    this.#options.onSlice(tree, bytes);
    await nextTurn();
  }
}

const bytesOf = (entries: readonly Entry[]): number =>
  entries.reduce((sum, { data }) => sum + data.length, 0);
