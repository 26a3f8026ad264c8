import type { Entry, LogIndex, Term } from '@bellwether/raft';
import { kindOfType, recordLength } from '../batch-reader.ts';
import { corruptSegmentError } from '../errors.ts';
import type { FileSystem } from '../file-system.ts';
import { ENTRY_HEADER_BYTES, getU64, RECORD, viewOf } from '../format.ts';
import type { Owner } from '../segment-header.ts';
import { FragmentBuilder, type LogFragment } from './log-fragment.ts';
import { newestIntactSnapshot, type IntactSnapshot } from './salvaged-snapshots.ts';
import { readIntactRecords, type Extent, type IntactRecord } from './intact-records.ts';

/** The usable parts of one node's copy of one group. */
export interface SalvagedLog {
  readonly snapshot: IntactSnapshot | undefined;
  readonly fragments: readonly LogFragment[];
  /**
   * The highest values of its hard states. The term is 0 until a node that lost its disk is
   * refilled.
   */
  readonly term: Term;
  readonly commit: LogIndex;
  /** False if the newest entries may be among the damaged ones. */
  readonly hasIntactEnd: boolean;
}

/** The directories to salvage, and a callback for the damage that is skipped. */
export interface SalvagePlace {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly logDirectory: string;
  readonly onDamage: (description: string) => void;
}

/**
 * Reads the usable data of a node's own log, however damaged. Changes nothing and takes no lock.
 *
 * @throws StorageError newerFormat; a system error for a file that cannot be opened
 */
export function salvageLog(place: SalvagePlace): SalvagedLog & { owner: Owner | undefined } {
  const { fileSystem, directory, logDirectory, onDamage } = place;
  const builder = new FragmentBuilder((extent) => readEntryRecords(fileSystem, extent));
  let hasIntactEnd = false;
  const owner = readIntactRecords(fileSystem, logDirectory, {
    onRecord: (record) => {
      replay(record, builder);
      // A hard state alone does not say where the log ends.
      if (record.type !== RECORD.hardState && record.type !== RECORD.trim) hasIntactEnd = true;
    },
    onGap: (description) => {
      builder.onGap();
      hasIntactEnd = false;
      onDamage(description);
    },
  });
  const snapshot = newestIntactSnapshot(fileSystem, directory, onDamage);
  const { fragments, term, commit } = builder;
  return { owner, snapshot, fragments, term, commit, hasIntactEnd };
}

function replay({ view, path, offset, length, type }: IntactRecord, log: FragmentBuilder): void {
  if (type === RECORD.trim) return;
  const [first, second] = [getU64(view, offset + 12), getU64(view, offset + 20)];
  if (type === RECORD.restart) return log.endsWith({ index: first, term: second });
  if (kindOfType(type) !== undefined) {
    return log.add({ path, offset, length, firstIndex: first, lastIndex: first, term: second });
  }
  log.onHardState({ term: first, commit: second });
  if (type !== RECORD.checkpoint) return;
  log.endsWith({ index: getU64(view, offset + 40), term: getU64(view, offset + 48) });
}

/** The entries of consecutive entry records. @throws StorageError */
export function readEntryRecords(fileSystem: FileSystem, extent: Extent): Entry[] {
  const bytes = new Uint8Array(extent.length);
  const file = fileSystem.open(extent.path, 'read');
  try {
    file.read(bytes, extent.offset);
  } finally {
    file.close();
  }
  const view = viewOf(bytes);
  const entries: Entry[] = [];
  for (let at = 0; at < bytes.length;) {
    const length = recordLength({ bytes, view }, at, bytes.length);
    const kind = length === 0 ? undefined : kindOfType(view.getUint32(at + 8, true));
    if (kind === undefined) {
      const what = 'the record changed while the directory was being read';
      throw corruptSegmentError(extent.path, extent.offset + at, what, undefined);
    }
    const data = bytes.subarray(at + ENTRY_HEADER_BYTES, at + length);
    entries.push({ index: getU64(view, at + 12), term: getU64(view, at + 20), kind, data });
    at += length;
  }
  return entries;
}
