import type { Entry } from '@bellwether/raft';
import { newerFormatError } from '../errors.ts';
import { ENTRY_HEADER_BYTES, getU64, RECORD } from '../format.ts';
import { readCheckpoint } from '../journal/checkpoint.ts';
import { GroupMap } from '../journal/group-map.ts';
import { JOURNAL_VERSION } from '../journal/journal.ts';
import {
  entriesIn,
  GROUP_RECORD,
  type GroupId,
  groupOf,
  hardStatesIn,
  restartIn,
} from '../journal/records.ts';
import { FragmentBuilder, type ReadExtent } from './log-fragment.ts';
import { readEntryRecords, type SalvagedLog, type SalvagePlace } from './salvaged-log.ts';
import { newestIntactSnapshot } from './salvaged-snapshots.ts';
import { readIntactRecords, type Extent, type IntactRecord } from './intact-records.ts';

/**
 * Reads the usable data of the named groups in a journal's directory, however damaged. Changes
 * nothing and takes no lock.
 *
 * @throws as `salvageLog`
 */
export function salvageGroups(place: SalvagePlace): ReadonlyMap<GroupId, SalvagedLog> {
  const { fileSystem, directory, logDirectory, onDamage } = place;
  const journal = new JournalSalvage(place);
  readIntactRecords(fileSystem, logDirectory, {
    onRecord: (record) => journal.onRecord(record),
    onGap: (description) => {
      journal.onGap();
      onDamage(description);
    },
  });
  journal.applyCheckpoint();
  const folders = fileSystem.list(directory).filter((name) => /^\d+$/.test(name));
  const logs = new Map<GroupId, SalvagedLog>();
  for (const group of new Set([...journal.logs.keys(), ...folders.map(Number)])) {
    const { fragments, term, commit } = journal.logOf(group);
    const snapshot = newestIntactSnapshot(fileSystem, `${directory}/${group}`, onDamage);
    if (snapshot === undefined && fragments.every(({ end }) => end.index === 0)) continue;
    const hasIntactEnd = journal.intactEnds.has(group);
    logs.set(group, { snapshot, fragments, term, commit, hasIntactEnd });
  }
  return logs;
}

class JournalSalvage {
  readonly logs = new Map<GroupId, FragmentBuilder>();
  /** The groups whose last entry is known, because no gap follows it. */
  readonly intactEnds = new Set<GroupId>();
  readonly #read: ReadExtent;
  readonly #checkpoint = new Map<GroupId, GroupMap>();
  readonly #checkpointPosition: number;
  /** The records that the checkpoint may point to, by position. */
  readonly #extents = new Map<number, Extent>();
  /** The position of the last record that was replayed, or that the checkpoint covers. */
  #position: number;
  #endsWithGap = false;

  constructor({ fileSystem, directory, onDamage }: SalvagePlace) {
    this.#read = (extent) => readEntryRecords(fileSystem, extent).flatMap(entriesInRecord);
    const checkpoint = newestIntactSnapshot(fileSystem, directory, onDamage);
    this.#position = this.#checkpointPosition = checkpoint?.index ?? 0;
    for (const chunk of checkpoint?.chunks() ?? []) {
      readCheckpoint(chunk, (group) => {
        if (!this.#checkpoint.has(group)) this.#checkpoint.set(group, new GroupMap(group));
        return this.#checkpoint.get(group) as GroupMap;
      });
    }
  }

  logOf(group: GroupId): FragmentBuilder {
    if (!this.logs.has(group)) this.logs.set(group, new FragmentBuilder(this.#read));
    return this.logs.get(group) as FragmentBuilder;
  }

  onRecord({ bytes, view, path, offset, length, type }: IntactRecord): void {
    if (type !== RECORD.command) return;
    if (getU64(view, offset + 20) > JOURNAL_VERSION)
      throw newerFormatError(path, offset, 'a record');
    const position = getU64(view, offset + 12);
    const extent = { path, offset, length };
    this.#endsWithGap = false;
    if (position <= this.#checkpointPosition) return void this.#extents.set(position, extent);
    this.applyCheckpoint();
    if (position !== this.#position + 1) {
      for (const log of this.logs.values()) log.onGap();
      this.intactEnds.clear();
    }
    this.#position = position;
    this.#replay(bytes.subarray(offset + ENTRY_HEADER_BYTES, offset + length), extent);
  }

  /** If no record follows, the lost ones may have been the newest of any group. */
  onGap(): void {
    this.#endsWithGap = true;
    this.intactEnds.clear();
  }

  /** Called once the records up to the checkpoint have been seen; later calls do nothing. */
  applyCheckpoint(): void {
    for (const [group, map] of this.#checkpoint) {
      const log = this.logOf(group);
      log.onHardState(map.hardState);
      log.endsWith(map.base);
      map.runs.forEach(({ position, term, ...run }, at) => {
        const extent = this.#extents.get(position);
        const firstIndex = Math.max(run.firstIndex, map.base.index + 1);
        const lastIndex = map.endOf(at);
        if (extent === undefined) log.endsWith({ index: lastIndex, term });
        else if (firstIndex <= lastIndex) log.add({ ...extent, firstIndex, lastIndex, term });
      });
      if (!this.#endsWithGap) this.intactEnds.add(group);
    }
    this.#checkpoint.clear();
  }

  #replay(record: Uint8Array, extent: Extent): void {
    const type = record[0];
    if (type === GROUP_RECORD.hardStates) {
      for (const it of hardStatesIn(record)) this.logOf(it.group).onHardState(it.hardState);
      return;
    }
    const group = groupOf(record);
    if (type === GROUP_RECORD.erasure) return void this.logs.delete(group);
    const log = this.logOf(group);
    if (type === GROUP_RECORD.restart) log.endsWith(restartIn(record));
    else {
      const entries = entriesIn(record);
      const { index: firstIndex, term } = entries[0] as Entry;
      const piece = { ...extent, firstIndex, lastIndex: firstIndex + entries.length - 1, term };
      if (type === GROUP_RECORD.copies) return log.addCopy(piece);
      log.add(piece);
    }
    this.intactEnds.add(group);
  }
}

const entriesInRecord = ({ data }: Entry): Entry[] => entriesIn(data);
