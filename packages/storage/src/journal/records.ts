/**
 * # The logs of many groups in one
 *
 * The groups of a node write into one journal, so that one flush serves all of them. The journal is
 * a log as format.ts describes it; each of its entries holds one record. Numbers are little-endian,
 * and a position is the index of an entry of the journal.
 *
 *     groups/log-<sequence>.seg           the journal
 *     groups/snapshot-<position>.state    its checkpoint (see checkpoint.ts)
 *     groups/<group>/snapshot-<index>.state   the state of one group
 *
 * | first byte | record      | body |
 * |------------|-------------|------|
 * | 1          | entries     | u32 group, u64 first index, { u64 term, u8 kind, u32 length, data }* |
 * | 2          | copies      | the same |
 * | 3          | hard states | { u32 group, u64 term, u64 commit, u32 vote }* |
 * | 4          | restart     | u32 group, u64 index, u64 term |
 * | 5          | erasure     | u32 group |
 *
 * A start reads the checkpoint and replays the records after it. Entries, hard states and restarts
 * mean the same for their group as in a separate log. Copies are skipped: they count only once a
 * checkpoint points to them, and until then the originals are kept.
 */
import type { Entry, EntryId, EntryKind, HardState } from '@bellwether/raft';
import { getU64, setU64, viewOf } from '../format.ts';

/** A group's permanent id, from 1 to 2^32 - 1. A name that is reused gets a new id. */
export type GroupId = number;

export const GROUP_RECORD = { entries: 1, copies: 2, hardStates: 3, restart: 4, erasure: 5 };

const KINDS: readonly EntryKind[] = ['command', 'noop', 'membership'];
const BODY_AT = 5;
const ENTRIES_AT = BODY_AT + 8;
const ENTRY_BYTES = 13;
const HARD_STATE_BYTES = 24;

function begin(type: number, group: GroupId, bytes: number): Uint8Array {
  const record = Buffer.allocUnsafeSlow(bytes);
  record[0] = type;
  record.writeUInt32LE(group, 1);
  return record;
}

/** Valid for every record except hard states. */
export const groupOf = (record: Uint8Array): GroupId => viewOf(record).getUint32(1, true);

/** @param entries consecutive, at least one */
export function entriesRecord(type: number, group: GroupId, entries: readonly Entry[]): Uint8Array {
  let bytes = ENTRIES_AT;
  for (const entry of entries) bytes += ENTRY_BYTES + entry.data.length;
  const record = begin(type, group, bytes);
  const view = viewOf(record);
  setU64(view, BODY_AT, (entries[0] as Entry).index);
  let at = ENTRIES_AT;
  for (const { term, kind, data } of entries) {
    setU64(view, at, term);
    record[at + 8] = KINDS.indexOf(kind);
    view.setUint32(at + 9, data.length, true);
    record.set(data, at + ENTRY_BYTES);
    at += ENTRY_BYTES + data.length;
  }
  return record;
}

/** Their data are views into the record. */
export function entriesIn(record: Uint8Array): Entry[] {
  const view = viewOf(record);
  const entries: Entry[] = [];
  let index = getU64(view, BODY_AT);
  for (let at = ENTRIES_AT; at < record.length; index += 1) {
    const end = at + ENTRY_BYTES + view.getUint32(at + 9, true);
    const kind = KINDS[view.getUint8(at + 8)] as EntryKind;
    const data = record.subarray(at + ENTRY_BYTES, end);
    entries.push({ index, term: getU64(view, at), kind, data });
    at = end;
  }
  return entries;
}

export interface GroupHardState {
  readonly group: GroupId;
  readonly hardState: HardState;
}

export function hardStatesRecord(states: readonly GroupHardState[]): Uint8Array {
  const record = new Uint8Array(1 + states.length * HARD_STATE_BYTES);
  const view = viewOf(record);
  record[0] = GROUP_RECORD.hardStates;
  let at = 1;
  for (const { group, hardState } of states) {
    view.setUint32(at, group, true);
    setU64(view, at + 4, hardState.term);
    setU64(view, at + 12, hardState.commit);
    view.setUint32(at + 20, hardState.vote, true);
    at += HARD_STATE_BYTES;
  }
  return record;
}

export function* hardStatesIn(record: Uint8Array): Generator<GroupHardState> {
  const view = viewOf(record);
  for (let at = 1; at < record.length; at += HARD_STATE_BYTES) {
    const vote = view.getUint32(at + 20, true);
    const hardState = { term: getU64(view, at + 4), vote, commit: getU64(view, at + 12) };
    yield { group: view.getUint32(at, true), hardState };
  }
}

export function restartRecord(group: GroupId, { index, term }: EntryId): Uint8Array {
  const record = begin(GROUP_RECORD.restart, group, BODY_AT + 16);
  setU64(viewOf(record), BODY_AT, index);
  setU64(viewOf(record), BODY_AT + 8, term);
  return record;
}

export function restartIn(record: Uint8Array): EntryId {
  const view = viewOf(record);
  return { index: getU64(view, BODY_AT), term: getU64(view, BODY_AT + 8) };
}

export const erasureRecord = (group: GroupId): Uint8Array =>
  begin(GROUP_RECORD.erasure, group, BODY_AT);
