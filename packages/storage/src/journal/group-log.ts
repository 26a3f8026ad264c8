import type { Entry, HardState, LogIndex, SnapshotMetadata, Term } from '@bellwether/raft';
import { assert } from '../assert.ts';
import { missingEntriesError } from '../errors.ts';
import type { OnDone } from '../file-system.ts';
import { removeTemporary } from '../log-store.ts';
import type { Log } from '../log.ts';
import { makeDurableDirectory } from '../make-directory.ts';
import type { SnapshotReader } from '../snapshot-reader.ts';
import { SnapshotStore, type SnapshotStoreOptions } from '../snapshot-store.ts';
import type { SnapshotWriter } from '../snapshot-writer.ts';
import { TailCache } from '../tail-cache.ts';
import type { LogUpkeep } from '../upkeep/upkeep.ts';
import type { GroupMap } from './group-map.ts';
import { GroupUpkeep } from './group-upkeep.ts';
import type { Journal } from './journal.ts';

/** The state that is durable once a flush completes. */
interface Flush {
  index: LogIndex;
  readonly hardState: HardState;
  readonly onDone: OnDone;
}

/** One group's part of a SharedLog. Its methods behave like those of LogStore. */
export class GroupLog implements Log {
  persistedIndex: LogIndex;
  persistedHardState: HardState;
  readonly upkeep: LogUpkeep;
  readonly #journal: Journal;
  readonly #map: GroupMap;
  readonly #place: SnapshotStoreOptions;
  readonly #snapshots: SnapshotStore;
  readonly #cache: TailCache;
  readonly #askForFlush: (log: GroupLog) => void;
  readonly #flushes: Flush[] = [];

  /**
   * @param map must be entirely durable
   * @param askForFlush each call is answered by one call of `onFlushed`
   */
  constructor(
    journal: Journal,
    map: GroupMap,
    place: SnapshotStoreOptions,
    askForFlush: (log: GroupLog) => void,
  ) {
    this.#journal = journal;
    this.#map = map;
    this.#place = place;
    this.#askForFlush = askForFlush;
    const names = removeTemporary(place.fileSystem, place.directory);
    if (names.length > 0) place.fileSystem.syncDirectory(place.directory);
    this.#snapshots = new SnapshotStore(place, names);
    this.upkeep = new GroupUpkeep(journal.store.upkeep, map, this.#snapshots);
    this.#reconcile();
    this.#cache = new TailCache(map.lastIndex + 1, place.limits);
    this.persistedIndex = map.lastIndex;
    this.persistedHardState = map.hardState;
  }

  get logBytes(): number {
    return this.#map.bytes;
  }

  hardState(): HardState {
    return this.#map.hardState;
  }

  firstIndex(): LogIndex {
    return this.#map.base.index + 1;
  }

  lastIndex(): LogIndex {
    return this.#map.lastIndex;
  }

  term(index: LogIndex): Term {
    return this.#map.term(index);
  }

  entries(from: LogIndex, to: LogIndex, bytesMax: number): readonly Entry[] {
    assert(from >= this.firstIndex(), 'entries(): from >= firstIndex');
    if (from < this.#cache.firstIndex) return this.#journal.entries(this.#map, from, to, bytesMax);
    return this.#cache.read([], from, to, bytesMax);
  }

  snapshot(): SnapshotMetadata {
    return this.#snapshots.newest;
  }

  append(entries: readonly Entry[]): void {
    const first = entries[0]?.index;
    if (first === undefined) return;
    assert(first >= this.firstIndex(), 'append(): nothing below the first entry is replaced');
    if (first <= this.lastIndex()) {
      this.#cache.removeFrom(first);
      this.persistedIndex = Math.min(this.persistedIndex, first - 1);
      for (const flush of this.#flushes) flush.index = Math.min(flush.index, first - 1);
    }
    this.#journal.append(this.#map, entries);
    this.#cache.add(entries);
  }

  release(index: LogIndex): void {
    this.#cache.release(index);
    this.#cache.evict(this.persistedIndex);
  }

  setHardState(hardState: HardState): void {
    this.#journal.setHardState(this.#map, hardState);
  }

  /** Starts with the next `flush` of the shared log. */
  flush(onDone: OnDone): void {
    this.#flushes.push({ index: this.lastIndex(), hardState: this.hardState(), onDone });
    this.#askForFlush(this);
  }

  onFlushed(error: Error | undefined): void {
    const { index, hardState, onDone } = this.#flushes.shift() as Flush;
    if (error === undefined) {
      this.persistedIndex = index;
      this.persistedHardState = hardState;
    }
    onDone(error);
  }

  /** The shared log is confirmed as a whole. */
  confirm(): void {}

  /** Needs no record: after a crash the entries reappear, which is harmless. */
  truncatePrefix(index: LogIndex): void {
    assert(index <= this.snapshot().index, 'truncatePrefix(): the snapshot covers what is removed');
    this.#map.raiseBase(index);
  }

  /** A group has no directory until its first snapshot. */
  beginSnapshot(metadata: SnapshotMetadata): SnapshotWriter {
    const { fileSystem, directory } = this.#place;
    if (this.snapshot().index === 0) makeDurableDirectory(fileSystem, directory);
    return this.#snapshots.begin(metadata);
  }

  openSnapshot(): SnapshotReader | undefined {
    return this.#snapshots.openNewest();
  }

  installSnapshot(metadata: SnapshotMetadata): void {
    assert(metadata.index === this.snapshot().index, 'installSnapshot(): it is the newest');
    this.#journal.restart(this.#map, metadata);
    this.#cache.restart(metadata.index + 1);
    this.persistedIndex = metadata.index;
    for (const flush of this.#flushes) flush.index = metadata.index;
    this.flush(() => {});
  }

  /** Flushes what is buffered. The group may be opened again after `onClosed`. */
  close(onClosed: () => void = () => {}): void {
    this.#snapshots.close();
    this.flush(() => onClosed());
  }

  /** Reconciles the log with the newest snapshot, by the rules of format.ts. */
  #reconcile(): void {
    const map = this.#map;
    const { index, term } = this.snapshot();
    if (index < map.base.index) {
      throw missingEntriesError(this.#place.directory, index + 1, map.base.index);
    }
    if (index > map.lastIndex || map.term(index) !== term) {
      this.#journal.restart(map, { index, term });
    }
    const commit = Math.min(Math.max(map.hardState.commit, index), map.lastIndex);
    map.hardState = { ...map.hardState, commit };
  }
}
