import type {
  Entry,
  HardState,
  LogIndex,
  LogReader,
  SnapshotMetadata,
  Term,
} from '@bellwether/raft';
import { assert } from './assert.ts';
import { readEntries } from './entry-reader.ts';
import type { FileSystem, OnDone } from './file-system.ts';
import { isSnapshotName, isTemporaryName, sequenceOfName, segmentName } from './format.ts';
import { forgetNewLog, NEW_LOG } from './initial-snapshot.ts';
import { type StorageLimits, storageLimits } from './limits.ts';
import type { LogMap } from './log-map.ts';
import { noteLogDirectory, settleLog } from './log-place.ts';
import { LogWriter } from './log-writer.ts';
import { makeDurableDirectory } from './make-directory.ts';
import { missingSegmentError } from './errors.ts';
import { reconcile, type RecoveredLog, recoverLog, type RepairedTail } from './recovery.ts';
import { SegmentFiles } from './segment-files.ts';
import { openNewestSnapshot, type SnapshotReader } from './snapshot-reader.ts';
import { SnapshotStore } from './snapshot-store.ts';
import type { SnapshotWriter } from './snapshot-writer.ts';
import { TailCache } from './tail-cache.ts';
import { StoreUpkeep } from './upkeep/store-upkeep.ts';
import type { LogUpkeep } from './upkeep/upkeep.ts';

export interface LogStoreOptions {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  /** A separate directory for the segments, for example on its own disk. Default: `directory`. */
  readonly logDirectory?: string | undefined;
  /** At most CLUSTER_ID_BYTES_MAX bytes of UTF-8. The directory is bound to it permanently. */
  readonly clusterId: string;
  readonly nodeId: number;
  readonly limits?: Partial<StorageLimits>;
  /**
   * Called once if a write, a flush or the creation of a segment fails. Nothing more will become
   * durable, and the owner must stop the node.
   */
  readonly onFatal?: (error: Error) => void;
  /** With 'wait', flushes on a full disk wait until `upkeep.retry` succeeds. Default: 'fail'. */
  readonly whenFull?: 'fail' | 'wait' | undefined;
}

/** Findings of the recovery, which the caller may want to log. */
export interface RecoveryReport {
  readonly repaired: RepairedTail | undefined;
  /** True if the log was dropped for a newer snapshot, as after a crash during its installation. */
  readonly isRestarted: boolean;
}

/**
 * The durable log, hard state and snapshots of one node. Changes to the log are buffered, visible
 * to readers at once, and durable after flush(). Callbacks may call any method. format.ts describes
 * the disk format and its recovery.
 */
export class LogStore implements LogReader {
  readonly recovery: RecoveryReport;
  readonly upkeep: LogUpkeep;
  readonly membershipIndexMax?: () => LogIndex = () => this.#map.membershipIndexMax;
  readonly #limits: StorageLimits;
  readonly #map: LogMap;
  readonly #cache: TailCache;
  readonly #writer: LogWriter;
  readonly #snapshots: SnapshotStore;

  /**
   * Opens or creates the directory, and recovers its contents. Blocks.
   *
   * @throws StorageError if the directory is unusable; system errors
   */
  static open(options: LogStoreOptions): LogStore {
    const { fileSystem, directory } = options;
    const logDirectory = options.logDirectory ?? directory;
    const unlock = lockAll(fileSystem, new Set([directory, logDirectory]));
    try {
      settleLog({ fileSystem, directory, logDirectory });
      return new LogStore(options, logDirectory, unlock);
    } catch (error) {
      unlock();
      throw error;
    }
  }

  private constructor(options: LogStoreOptions, logDirectory: string, unlock: () => void) {
    const { fileSystem, directory, clusterId, nodeId } = options;
    const limits = storageLimits(options.limits);
    // Makes the listed files durable, before anything is removed in reliance on them.
    fileSystem.syncDirectory(directory);
    if (logDirectory !== directory) fileSystem.syncDirectory(logDirectory);
    const names = removeTemporary(fileSystem, directory);
    const segments = logDirectory === directory ? names : removeTemporary(fileSystem, logDirectory);
    const owner = { clusterId, nodeId };
    const files = new SegmentFiles(fileSystem, logDirectory, owner, limits.segmentBytes);
    this.#limits = limits;
    // A segment would bind the directory to a wrong cluster id for good.
    if (names.includes(NEW_LOG)) openNewestSnapshot(fileSystem, directory, clusterId)?.close();
    createFirstSegment(segments, names, files, logDirectory);
    forgetNewLog(fileSystem, directory, names);
    noteLogDirectory({ fileSystem, directory, logDirectory });
    const recovered = recoverLog({ fileSystem, directory: logDirectory, owner, files }, segments);
    this.#snapshots = new SnapshotStore({ fileSystem, directory, clusterId, limits }, names);
    this.#map = recovered.map;
    const { onFatal = () => {}, whenFull = 'fail' } = options;
    this.#writer = new LogWriter(
      { directory: logDirectory, limits, files, fileSystem, unlock, onFatal, whenFull },
      recovered,
    );
    const parts = { map: this.#map, writer: this.#writer, snapshots: this.#snapshots };
    const truncatePrefix = (index: LogIndex): void => this.truncatePrefix(index);
    this.upkeep = new StoreUpkeep({ ...parts, fileSystem, owner, truncatePrefix });
    this.recovery = this.#reconcile(recovered, logDirectory);
    this.#cache = new TailCache(this.lastIndex() + 1, limits);
    this.#writer.onPersisted = (index) => this.#cache.evict(index);
    this.#renameLegacyFiles();
  }

  /** The last hard state that was set. On opening, commit <= lastIndex(). */
  hardState(): HardState {
    return this.#writer.hardState;
  }

  firstIndex(): LogIndex {
    return this.#map.firstIndex;
  }

  lastIndex(): LogIndex {
    return this.#map.lastIndex;
  }

  term(index: LogIndex): Term {
    return this.#map.term(index);
  }

  /** Recent and unpersisted entries come from memory, older ones from disk. */
  entries(from: LogIndex, to: LogIndex, bytesMax: number): readonly Entry[] {
    assert(from >= this.firstIndex(), 'entries(): from >= firstIndex');
    assert(from <= to, 'entries(): from <= to');
    assert(to <= this.lastIndex(), 'entries(): to <= lastIndex');
    const cached = this.#cache.firstIndex;
    if (from >= cached) return this.#cache.read([], from, to, bytesMax);
    const toOnDisk = Math.min(to, cached - 1);
    const entries = readEntries(this.#map, from, toOnDisk, bytesMax, this.#limits.readBytes);
    if (entries.length < toOnDisk - from + 1) return entries;
    return this.#cache.read(entries, toOnDisk + 1, to, bytesMax);
  }

  snapshot(): SnapshotMetadata {
    return this.#snapshots.newest;
  }

  /**
   * Buffers consecutive entries. If the first is at or below lastIndex(), it and all later entries
   * are replaced. It must be above the snapshot's index, unless the log holds older entries. The
   * data is copied for the disk at once; TailCache may also keep a reference.
   */
  append(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    assert(first.index >= this.firstIndex(), 'append(): nothing below the first entry is replaced');
    if (first.index <= this.lastIndex()) this.#cache.removeFrom(first.index);
    this.#writer.append(entries);
    this.#cache.add(entries);
    this.#cache.evict(this.persistedIndex);
  }

  /** Marks the entries up to `index` as not needed soon, so they can be evicted once durable. */
  release(index: LogIndex): void {
    this.#cache.release(index);
    this.#cache.evict(this.persistedIndex);
  }

  /** Buffered, in order with the entries. */
  setHardState(hardState: HardState): void {
    this.#writer.setHardState(hardState);
  }

  /**
   * Makes everything buffered so far durable. Calls during a flush share the next one. Callbacks
   * run in call order, and synchronously if there is nothing to write. On failure they receive
   * StorageError `ioFailed` or `closed`, as do those of all later calls.
   */
  flush(onDone: OnDone): void {
    this.#writer.flush(onDone);
  }

  /**
   * Call this after a period without writes. Appends a small batch after the last one, so that
   * later damage to that one is refused instead of being mistaken for a torn write. Idempotent.
   */
  confirm(): void {
    this.#writer.confirm();
  }

  /** True if the next flush starts a write of its own. */
  get hasUnwritten(): boolean {
    return this.#writer.hasUnwritten;
  }

  /** Everything up to here is durable. Decreases when entries are replaced. <= lastIndex(). */
  get persistedIndex(): LogIndex {
    return this.#writer.persistedIndex;
  }

  /** The last hard state that is durable. */
  get persistedHardState(): HardState {
    return this.#writer.persistedHardState;
  }

  /** Bytes used in all segments, excluding preallocated space. */
  get logBytes(): number {
    let bytes = 0;
    for (const segment of this.#map.segments) bytes += segment.usedBytes;
    return bytes;
  }

  /**
   * Releases the entries up to `index`, which the snapshot must cover. Starts a flush of a trim
   * record, and then removes the segments that hold nothing else. The rest stays readable.
   */
  truncatePrefix(index: LogIndex): void {
    assert(index <= this.snapshot().index, 'truncatePrefix(): the snapshot covers what is removed');
    this.#writer.trim(this.#map.firstSegmentAfter(index));
    this.flush(() => {});
  }

  /**
   * Starts a local or received snapshot. Several may be in progress. Throws a system error if the
   * file cannot be created.
   */
  beginSnapshot(metadata: SnapshotMetadata): SnapshotWriter {
    return this.#snapshots.begin(metadata);
  }

  /** Opens the newest snapshot, if there is one. The caller must close it. */
  openSnapshot(): SnapshotReader | undefined {
    return this.#snapshots.openNewest();
  }

  /**
   * Restarts the log after a received snapshot, which must be committed and the newest. All entries
   * are dropped, and lastIndex() becomes its index. This is durable after the next flush. After a
   * crash before that, recovery finds the snapshot ahead of the log and repeats the restart.
   */
  installSnapshot(metadata: SnapshotMetadata): void {
    assert(
      metadata.index === this.snapshot().index,
      'installSnapshot(): it is the newest snapshot',
    );
    assert(metadata.term === this.snapshot().term, 'installSnapshot(): it is the newest snapshot');
    this.#writer.restart(metadata.index, metadata.term);
    this.#cache.restart(metadata.index + 1);
    this.#writer.trim(this.#map.firstSegmentAfter(metadata.index));
    this.flush(() => {});
  }

  /**
   * Closes the store. Unflushed data is lost, snapshots in progress are aborted, and waiting
   * flushes fail with `closed`. `onClosed` is called, possibly synchronously, when all I/O has
   * ended and the directory may be opened again.
   */
  close(onClosed: () => void = () => {}): void {
    this.#snapshots.close();
    this.#writer.close(onClosed);
  }

  /** A restarted log refers to its snapshot only after the next batch: see legacy-names.ts. */
  #renameLegacyFiles(): void {
    if (!this.recovery.isRestarted) return this.#snapshots.renameLegacyFiles();
    const { onPersisted } = this.#writer;
    this.#writer.onPersisted = (index) => {
      this.#writer.onPersisted = onPersisted;
      this.#snapshots.renameLegacyFiles();
      onPersisted(index);
    };
  }

  #reconcile(recovered: RecoveredLog, directory: string): RecoveryReport {
    const { index, term } = this.snapshot();
    const isRestarted = reconcile(this.#map, this.snapshot(), directory) === 'restart';
    if (isRestarted) this.#writer.restart(index, term);
    this.#writer.clampCommit(index);
    return { repaired: recovered.repaired, isRestarted };
  }
}

/** Removes temporary files, and returns the remaining names. */
export function removeTemporary(fileSystem: FileSystem, directory: string): string[] {
  const names = fileSystem.list(directory);
  for (const name of names.filter(isTemporaryName)) fileSystem.remove(`${directory}/${name}`);
  return names.filter((name) => !isTemporaryName(name));
}

/** Creates the directories, and locks all of them or none. */
function lockAll(fileSystem: FileSystem, directories: ReadonlySet<string>): () => void {
  const unlocks: (() => void)[] = [];
  const unlockAll = (): void => unlocks.forEach((unlock) => unlock());
  try {
    for (const directory of directories) {
      makeDurableDirectory(fileSystem, directory);
      unlocks.push(fileSystem.lock(directory));
    }
  } catch (error) {
    unlockAll();
    throw error;
  }
  return unlockAll;
}

/**
 * A log without segments is new if there are no snapshots, or if it is marked as new (see
 * initial-snapshot.ts).
 */
function createFirstSegment(
  segments: string[],
  snapshots: readonly string[],
  files: SegmentFiles,
  directory: string,
): void {
  if (segments.some((name) => sequenceOfName(name) !== undefined)) return;
  const isNew = snapshots.includes(NEW_LOG);
  if (!isNew && snapshots.some(isSnapshotName)) {
    throw missingSegmentError(`${directory}/${segmentName(1)}`, undefined);
  }
  files.create(1).closeFile();
  segments.push(segmentName(1));
}
