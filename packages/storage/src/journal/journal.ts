import type { Entry, EntryId, HardState, LogIndex } from '@bellwether/raft';
import { assert } from '../assert.ts';
import { StorageError } from '../errors.ts';
import { ENTRY_HEADER_BYTES } from '../format.ts';
import { GROUP_RECORD_BYTES } from '../limits.ts';
import type { LogStore } from '../log-store.ts';
import { readCheckpoint } from './checkpoint.ts';
import { GroupMap, type Run } from './group-map.ts';
import { entriesIn, entriesRecord, erasureRecord, GROUP_RECORD, groupOf } from './records.ts';
import { hardStatesIn, hardStatesRecord, restartIn, restartRecord } from './records.ts';
import type { GroupId } from './records.ts';

/** The version of the records, stored in the term field of the journal's entries. */
export const JOURNAL_VERSION = 1;

/** The records of all groups, and the maps built from them. Nothing here flushes. */
export class Journal {
  readonly store: LogStore;
  readonly maps = new Map<GroupId, GroupMap>();
  /** Groups whose hard state differs from the records only in its commit index. */
  readonly #hints = new Set<GroupMap>();

  /** Replays `store`, which is in `directory`. Blocks. */
  constructor(store: LogStore, directory: string) {
    this.store = store;
    if (store.term(store.lastIndex()) > JOURNAL_VERSION) {
      const message = `${directory} was written by a newer version of Bellwether: use that one`;
      throw new StorageError('newerFormat', directory, 0, message);
    }
    this.#readCheckpoint();
    for (let position = store.snapshot().index + 1; position <= store.lastIndex();) {
      const records = store.entries(position, store.lastIndex(), GROUP_RECORD_BYTES);
      for (const { data } of records) this.#replay(data, position++);
    }
  }

  /** Returns an empty map for a group that has written nothing. */
  mapOf(group: GroupId): GroupMap {
    const map = this.maps.get(group) ?? new GroupMap(group);
    this.maps.set(group, map);
    return map;
  }

  /** Splits the entries into records of one term each, small enough to be read in one piece. */
  append(map: GroupMap, entries: readonly Entry[]): void {
    for (let from = 0, to = 0; from < entries.length; from = to) {
      const { index, term } = entries[from] as Entry;
      for (let bytes = 0; entries[to]?.term === term && bytes < GROUP_RECORD_BYTES; to += 1) {
        bytes += (entries[to] as Entry).data.length;
      }
      const part = to - from === entries.length ? entries : entries.slice(from, to);
      map.add(this.#writeRun(GROUP_RECORD.entries, map, part), index + part.length - 1);
    }
  }

  /** Rewrites `count` runs of one term as one, so that their old records are not needed. */
  copy(map: GroupMap, from: number, count: number): void {
    const first = Math.max((map.runs[from] as Run).firstIndex, map.base.index + 1);
    const entries = this.entries(map, first, map.endOf(from + count - 1), Infinity);
    if (entries.length === 0) map.replace(from, count);
    else map.replace(from, count, this.#writeRun(GROUP_RECORD.copies, map, entries));
  }

  /** A new term or vote goes into the same batch as the entries that rely on it. */
  setHardState(map: GroupMap, hardState: HardState): void {
    const { term, vote } = map.hardState;
    map.hardState = hardState;
    this.#hints.add(map);
    if (hardState.term !== term || hardState.vote !== vote) this.writeHardStates();
  }

  /** Writes all changed hard states in one record. */
  writeHardStates(): void {
    if (this.#hints.size === 0) return;
    this.#write(hardStatesRecord([...this.#hints]));
    this.#hints.clear();
  }

  restart(map: GroupMap, base: EntryId): void {
    this.#write(restartRecord(map.group, base));
    map.restart(base);
  }

  erase(group: GroupId): void {
    this.#hints.delete(this.mapOf(group));
    this.maps.delete(group);
    this.#write(erasureRecord(group));
  }

  /** The entries from..to, up to `bytesMax` of data but at least one. */
  entries(map: GroupMap, from: LogIndex, to: LogIndex, bytesMax: number): Entry[] {
    const entries: Entry[] = [];
    let bytes = 0;
    for (let next = from; next <= to; next = from + entries.length) {
      const run = map.locate(next);
      const { position, firstIndex } = map.runs[run] as Run;
      const [record] = this.store.entries(position, position, 0);
      assert(record !== undefined, 'a run has its record');
      assert(groupOf(record.data) === map.group, 'a record belongs to the group that names it');
      const end = Math.min(to, map.endOf(run));
      for (const entry of entriesIn(record.data).slice(next - firstIndex, end - firstIndex + 1)) {
        bytes += entry.data.length;
        if (bytes > bytesMax && entries.length > 0) return entries;
        entries.push(entry);
      }
      assert(entries.at(-1)?.index === end, 'a record holds all of its run');
    }
    return entries;
  }

  #writeRun(type: number, { group }: GroupMap, entries: readonly Entry[]): Run {
    const record = entriesRecord(type, group, entries);
    return runOf(entries, record, this.#write(record));
  }

  /** @returns its position */
  #write(data: Uint8Array): number {
    const index = this.store.lastIndex() + 1;
    this.store.append([{ index, term: JOURNAL_VERSION, kind: 'command', data }]);
    // Each group keeps its own newest entries in memory.
    this.store.release(index);
    return index;
  }

  #readCheckpoint(): void {
    const reader = this.store.openSnapshot();
    if (reader === undefined) return;
    try {
      for (let chunk = reader.readChunk(); chunk !== undefined; chunk = reader.readChunk()) {
        readCheckpoint(chunk, (group) => this.mapOf(group));
      }
    } finally {
      reader.close();
    }
  }

  #replay(record: Uint8Array, position: number): void {
    const type = record[0];
    if (type === GROUP_RECORD.entries) {
      const entries = entriesIn(record);
      const { index } = entries.at(-1) as Entry;
      this.mapOf(groupOf(record)).add(runOf(entries, record, position), index);
    } else if (type === GROUP_RECORD.hardStates) {
      for (const { group, hardState } of hardStatesIn(record)) {
        this.mapOf(group).hardState = hardState;
      }
    } else if (type === GROUP_RECORD.restart) {
      this.mapOf(groupOf(record)).restart(restartIn(record));
    } else if (type === GROUP_RECORD.erasure) this.maps.delete(groupOf(record));
    else assert(type === GROUP_RECORD.copies, 'a record is of a known type');
  }
}

function runOf(entries: readonly Entry[], record: Uint8Array, position: number): Run {
  const { index: firstIndex, term } = entries[0] as Entry;
  return { firstIndex, term, position, bytes: ENTRY_HEADER_BYTES + record.length };
}
