import { statSync } from 'node:fs';
import type { Entry, EntryId, LogIndex } from '@bellwether/raft';
import type { FileSystem } from '../file-system.ts';
import { indexOfSnapshotName, sequenceOfName } from '../format.ts';
import { logDirectoryOf } from '../log-place.ts';
import { readCheckpoint } from '../journal/checkpoint.ts';
import { GroupMap } from '../journal/group-map.ts';
import type { GroupId } from '../journal/records.ts';
import { openNewestSnapshot, SnapshotReader } from '../snapshot-reader.ts';
import { CommittedEntries, sinkOfGroup } from './committed-entries.ts';
import { GROUPS_FOLDER, listRetired, type RetiredFile } from './history-files.ts';
import { readBatches } from './segment-batches.ts';

export interface LogHistoryOptions {
  readonly fileSystem: FileSystem;
  /** The data directory. */
  readonly directory: string;
  readonly clusterId: string;
  /** Default: the default group. */
  readonly group?: GroupId | undefined;
  /** For a running node: its applied index and, if it is known, its current term. */
  readonly applied?: (Pick<EntryId, 'index'> & Partial<EntryId>) | undefined;
}

/** A state from which the log can be replayed: a snapshot, or the empty state at index 0. */
export interface HistoryBase {
  readonly index: LogIndex;
  readonly file: RetiredFile | undefined;
}

/** The stamp of files that are not retired. */
const LIVE = Infinity;

/**
 * Reads the snapshots and committed entries of one group from the history and the live files. The
 * node may be running; nothing is written. Methods throw StorageError, or a system error if a file
 * has left the history meanwhile.
 */
export class LogHistory {
  /** Oldest first. */
  readonly bases: readonly HistoryBase[];
  readonly #options: LogHistoryOptions;
  readonly #roots: readonly [data: string, log: string];
  readonly #segments: readonly RetiredFile[];

  constructor(options: LogHistoryOptions) {
    const { group } = options;
    this.#options = options;
    this.#roots = [options.directory, logDirectoryOf(options)];
    const logFolder = group === undefined ? '' : GROUPS_FOLDER;
    const stateFolder = group === undefined ? '' : `${GROUPS_FOLDER}/${group}`;
    const live = [
      ...this.#listLive(this.#roots[1], logFolder),
      ...this.#listLive(this.#roots[0], stateFolder),
    ];
    // Listed last, so that a file that is retired meanwhile is found twice instead of not at all.
    const files = [...listRetired(options.fileSystem, this.#roots), ...live];
    const snapshots = numbered(files, stateFolder, indexOfSnapshotName);
    const segments = numbered(files, logFolder, sequenceOfName);
    this.#segments = segments.map(([, file]) => file);
    const bases = snapshots.map(([index, file]) => ({ index, file }));
    // A group may have begun in any segment of the journal.
    const mayHaveStart = group !== undefined || segments[0]?.[0] === 1;
    this.bases = mayHaveStart ? [{ index: 0, file: undefined }, ...bases] : bases;
  }

  /** The size of the segments, for showing progress. */
  get bytes(): number {
    const sizeOf = ({ path }: RetiredFile): number =>
      statSync(path, { throwIfNoEntry: false })?.size ?? 0;
    return this.#segments.reduce((sum, segment) => sum + sizeOf(segment), 0);
  }

  /** The caller must close the reader. Returns undefined for the empty state. */
  openSnapshot({ file }: HistoryBase): SnapshotReader | undefined {
    const { fileSystem, clusterId } = this.#options;
    return file && this.#open(file, (path) => SnapshotReader.open(fileSystem, path, clusterId));
  }

  /**
   * The committed entries after a base, up to the first gap. Yields after a bounded amount of work,
   * so a list may be empty.
   */
  *entriesAfter(base: HistoryBase): Generator<readonly Entry[], void> {
    const { fileSystem, group, applied } = this.#options;
    const entries = new CommittedEntries(base.index);
    const sink = group === undefined ? entries : sinkOfGroup(group, entries);
    const checkpointed = group === undefined ? undefined : this.#checkpointedCommit(group);
    const first = this.#segments.findIndex(({ stamp }) => stamp >= (base.file?.stamp ?? 0));
    let expected: number | undefined;
    for (const segment of first < 0 ? [] : this.#segments.slice(first)) {
      const sequence = sequenceOfName(segment.name) as number;
      // After missing or unreadable records, a waiting entry may have been replaced unnoticed.
      if (sequence !== (expected ?? sequence)) break;
      const file = this.#open(segment, (path) => fileSystem.open(path, 'read'));
      try {
        const batches = readBatches(file, sequence, sink);
        let step = batches.next();
        for (; step.done !== true; step = batches.next()) yield entries.take();
        yield entries.take();
        const isSealed = step.value;
        if (!isSealed || entries.isStuck) break;
      } finally {
        file.close();
      }
      expected = sequence + 1;
    }
    for (const id of [checkpointed, applied]) if (id !== undefined) entries.onCommitted(id);
    yield entries.take();
  }

  /** The journal's checkpoint keeps an idle group's hard state after its record is gone. */
  #checkpointedCommit(group: GroupId): EntryId | undefined {
    const { fileSystem, directory, clusterId } = this.#options;
    const reader = openNewestSnapshot(fileSystem, `${directory}/${GROUPS_FOLDER}`, clusterId);
    const map = new GroupMap(group);
    try {
      for (let chunk = reader?.readChunk(); chunk !== undefined; chunk = reader?.readChunk()) {
        readCheckpoint(chunk, (id) => (id === group ? map : new GroupMap(id)));
      }
    } finally {
      reader?.close();
    }
    const index = Math.min(map.hardState.commit, map.lastIndex);
    return index > map.base.index ? { index, term: map.term(index) } : undefined;
  }

  #listLive(root: string, folder: string): RetiredFile[] {
    const directory = folder === '' ? root : `${root}/${folder}`;
    return this.#options.fileSystem
      .list(directory)
      .map((name) => ({ path: `${directory}/${name}`, root, stamp: LIVE, folder, name }));
  }

  /** Follows a file that has been retired since it was listed. */
  #open<Opened>(file: RetiredFile, open: (path: string) => Opened): Opened {
    try {
      return open(file.path);
    } catch (error) {
      const retired = listRetired(this.#options.fileSystem, this.#roots).findLast(
        ({ folder, name }) => folder === file.folder && name === file.name,
      );
      if (retired === undefined || retired.path === file.path) throw error;
      return open(retired.path);
    }
  }
}

/** The files of a folder, sorted by the number in their names. Of duplicates, the last one wins. */
function numbered(
  files: readonly RetiredFile[],
  folder: string,
  numberOf: (name: string) => number | undefined,
): (readonly [number, RetiredFile])[] {
  const found = new Map<number, RetiredFile>();
  for (const file of files) {
    const number = file.folder === folder ? numberOf(file.name) : undefined;
    if (number !== undefined) found.set(number, file);
  }
  return [...found].sort(([a], [b]) => a - b);
}
