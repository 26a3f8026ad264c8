import { deferredLog, isDamage, type OpenedLog } from '../deferred-log.ts';
import { missingSegmentError } from '../errors.ts';
import { isSnapshotName, segmentName, sequenceOfName } from '../format.ts';
import { NEW_LOG } from '../initial-snapshot.ts';
import { renameLegacySnapshots } from '../legacy-names.ts';
import { storageLimits, type StorageLimits } from '../limits.ts';
import { logDirectoryOf } from '../log-place.ts';
import { LogStore, type LogStoreOptions } from '../log-store.ts';
import type { Log } from '../log.ts';
import type { LogUpkeep } from '../upkeep/upkeep.ts';
import { completeMove, placeOfGroups, setAside } from '../set-aside.ts';
import { Compaction } from './compaction.ts';
import { GroupLog } from './group-log.ts';
import { Journal } from './journal.ts';
import type { GroupId } from './records.ts';

/** Reading ahead would fetch other groups' records, and the groups' caches add up. */
const FOR_GROUPS = { readBytes: 1024, cacheBytesKept: 1024 };

export interface SharedLogOptions extends LogStoreOptions {
  /** Called if a compaction fails. Nothing is lost. */
  readonly onNotCompacted: (error: unknown) => void;
}

/** The logs of many groups, made durable by one flush. The format is described in records.ts. */
export class SharedLog {
  readonly #options: SharedLogOptions;
  readonly #limits: StorageLimits;
  readonly #journal: Journal;
  readonly #compaction: Compaction;
  #waiting: GroupLog[] = [];

  /** Opens the directory and recovers its contents. Blocks, and throws as LogStore.open does. */
  constructor(options: SharedLogOptions) {
    this.#options = options;
    this.#limits = storageLimits({ ...options.limits, ...FOR_GROUPS });
    this.#refuseLostJournal();
    const store = LogStore.open({ ...options, limits: this.#limits });
    try {
      this.#journal = new Journal(store, options.directory);
      this.#noteInitialGroups();
      this.#renameLegacyFiles();
    } catch (error) {
      store.close();
      throw error;
    }
    const { segmentBytes } = this.#limits;
    this.#compaction = new Compaction(this.#journal, segmentBytes, options.onNotCompacted);
  }

  /** The groups that have data here. */
  get groups(): readonly GroupId[] {
    return [...this.#journal.maps.keys()];
  }

  /** Bytes of the journal on the disk. */
  get bytes(): number {
    return this.#journal.store.logBytes;
  }

  /** The number of records that have ever been durable in the journal. */
  get records(): number {
    return this.#journal.store.persistedIndex;
  }

  /** Maintenance of the journal. `compact` repairs its damage. */
  get upkeep(): LogUpkeep {
    return this.#journal.store.upkeep;
  }

  /** True if a group is waiting for `flush`. */
  get isFlushWanted(): boolean {
    return this.#waiting.length > 0;
  }

  /** Opens a group's log, which is empty for a new group. Throws StorageError. */
  open(group: GroupId): Log {
    const { fileSystem, clusterId } = this.#options;
    const directory = this.#directoryOf(group);
    const place = { fileSystem, clusterId, directory, limits: this.#limits };
    return new GroupLog(this.#journal, this.#journal.mapOf(group), place, this.#onFlushWanted);
  }

  /** Like `open`, but returns damage to the group's own files: see `openLogForRepair`. */
  openForRepair(group: GroupId): OpenedLog<Log> {
    const place = placeOfGroups(this.#options, `/${group}`);
    try {
      completeMove(place);
      return { log: this.open(group) };
    } catch (error) {
      if (!isDamage(error)) throw error;
      return deferredLog(error, (nowMs) => {
        const aside = setAside(place, nowMs);
        this.#journal.erase(group);
        return { aside, log: this.open(group) };
      });
    }
  }

  /** Removes the data of a group that is not open, and will never be opened again. */
  erase(group: GroupId): void {
    const { fileSystem } = this.#options;
    const directory = this.#directoryOf(group);
    const names = fileSystem.list(directory);
    for (const name of names) fileSystem.remove(`${directory}/${name}`);
    // The files go first, because after a crash only a group that the journal knows is erased
    // again.
    if (names.length > 0) fileSystem.syncDirectory(directory);
    this.#journal.erase(group);
  }

  /** Stores term 0 and this vote for a group that is not open, unless it has no term. */
  forgetTerm(group: GroupId, vote: number): void {
    const map = this.#journal.mapOf(group);
    const { term, commit } = map.hardState;
    if (term > 0) this.#journal.setHardState(map, { term: 0, vote: commit > 0 ? vote : 0, commit });
  }

  /**
   * Writes once for all groups that asked for a flush, and notifies them before `onDone`. There may
   * be nothing to write: an earlier flush also takes the records of groups that have not asked yet.
   */
  flush(onDone: (error: Error | undefined, hasWritten: boolean) => void): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#journal.writeHardStates();
    const { hasUnwritten } = this.#journal.store;
    this.#journal.store.flush((error) => {
      for (const log of waiting) log.onFlushed(error);
      onDone(error, hasUnwritten);
    });
  }

  /** See LogStore.confirm. */
  confirm(): void {
    this.flush(() => this.#journal.store.confirm());
  }

  /**
   * Compacts the journal if that is worthwhile, and replaces damaged files. Call it periodically.
   */
  compact(): void {
    this.#compaction.poll();
  }

  /** Makes everything durable, and closes the directory. */
  close(onClosed: () => void): void {
    const { store } = this.#journal;
    this.#compaction.stop();
    store.upkeep.stopWaiting();
    this.flush(() => {
      store.confirm();
      store.flush(() => store.close(onClosed));
    });
  }

  readonly #onFlushWanted = (log: GroupLog): void => void this.#waiting.push(log);

  #directoryOf(group: GroupId): string {
    return `${this.#options.directory}/${group}`;
  }

  /** A group that is never opened here has only its initial snapshot, which must be erasable too. */
  #noteInitialGroups(): void {
    const { fileSystem, directory } = this.#options;
    for (const name of fileSystem.list(directory)) {
      if (!/^\d+$/.test(name) || this.#journal.maps.has(Number(name))) continue;
      if (fileSystem.list(`${directory}/${name}`).length > 0) this.#journal.mapOf(Number(name));
    }
  }

  /** Covers all groups, because some are never opened. */
  #renameLegacyFiles(): void {
    const { fileSystem } = this.#options;
    for (const directory of this.groups.map((group) => this.#directoryOf(group))) {
      renameLegacySnapshots(fileSystem, directory, fileSystem.list(directory));
    }
  }

  /**
   * Refuses group snapshots without a journal: their votes and newest entries would be forgotten.
   */
  #refuseLostJournal(): void {
    const { fileSystem, directory, logDirectory = directory } = this.#options;
    const names = [...fileSystem.list(directory), ...fileSystem.list(logDirectory)];
    if (names.some((name) => sequenceOfName(name) !== undefined || isSnapshotName(name))) return;
    if (names.includes(NEW_LOG)) return;
    // LogStore has the more precise error for a log whose disk is missing.
    if (logDirectoryOf({ fileSystem, directory }) !== directory) return;
    // Other files, such as an unfinished snapshot, stay behind when a damaged journal is set aside.
    const hasSnapshot = (name: string): boolean =>
      fileSystem.list(`${directory}/${name}`).some(isSnapshotName);
    if (!names.some((name) => /^\d+$/.test(name) && hasSnapshot(name))) return;
    throw missingSegmentError(`${logDirectory}/${segmentName(1)}`, undefined);
  }
}
