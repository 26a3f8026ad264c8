import type { Entry, EntryId, LogIndex } from '@bellwether/raft';
import {
  entriesIn,
  GROUP_RECORD,
  groupOf,
  hardStatesIn,
  type GroupId,
} from '../journal/records.ts';
import { HISTORY_LIMITS } from './limits.ts';
import type { RecordSink } from './segment-batches.ts';

/** Memory overhead of a waiting entry. */
const ENTRY_BYTES = 200;

/** Turns the records of a log into its committed entries, in order and without gaps. */
export class CommittedEntries implements RecordSink {
  readonly #waiting = new Map<LogIndex, Entry>();
  #waitingBytes = 0;
  #committed: Entry[] = [];
  #next: LogIndex;
  #lastIndex = 0;
  #commit = 0;

  constructor(afterIndex: LogIndex) {
    this.#next = afterIndex + 1;
  }

  /** True if the next entry is missing, and so much has followed that it will not appear. */
  get isStuck(): boolean {
    return this.#waitingBytes > HISTORY_LIMITS.waitingBytesMax && !this.#waiting.has(this.#next);
  }

  /** Returns the entries that were committed since the last call. */
  take(): readonly Entry[] {
    const entries = this.#committed;
    this.#committed = [];
    return entries;
  }

  onEntry(entry: Entry): void {
    // A conflict removes all later entries (Raft, section 5.3).
    const from = Math.max(entry.index, this.#next);
    for (let index = from; index <= this.#lastIndex; index += 1) this.#forget(index);
    this.#lastIndex = entry.index;
    this.onCopy(entry);
  }

  /** An entry that was written again, perhaps after its successors. */
  onCopy(entry: Entry): void {
    if (entry.index < this.#next) return;
    this.#forget(entry.index);
    this.#lastIndex = Math.max(this.#lastIndex, entry.index);
    this.#waiting.set(entry.index, entry);
    this.#waitingBytes += ENTRY_BYTES + entry.data.length;
    this.#advance();
  }

  onCommit(index: LogIndex): void {
    this.#commit = Math.max(this.#commit, index);
    this.#advance();
  }

  onRestart(): void {
    this.#waiting.clear();
    this.#waitingBytes = 0;
    this.#lastIndex = 0;
  }

  /**
   * The commit index in the records lags. `index` was committed by `term`, so that term's entries
   * up to it are committed, and with them all earlier ones. Without a term, this log's node has
   * applied `index`.
   */
  onCommitted({ index, term }: Pick<EntryId, 'index'> & Partial<EntryId>): void {
    const last = Math.min(index, this.#lastIndex);
    const isCommitted =
      term === undefined ? last === index : this.#waiting.get(last)?.term === term;
    if (isCommitted) this.onCommit(last);
  }

  #advance(): void {
    while (this.#next <= this.#commit) {
      const entry = this.#waiting.get(this.#next);
      if (entry === undefined) return;
      this.#forget(this.#next++);
      this.#committed.push(entry);
    }
  }

  #forget(index: LogIndex): void {
    const entry = this.#waiting.get(index);
    if (entry === undefined) return;
    this.#waiting.delete(index);
    this.#waitingBytes -= ENTRY_BYTES + entry.data.length;
  }
}

/** Filters the records of the groups' journal for one group. */
export function sinkOfGroup(group: GroupId, entries: CommittedEntries): RecordSink {
  const onEntry = ({ data: record }: Entry): void => {
    const type = record[0];
    if (type === GROUP_RECORD.hardStates) {
      for (const state of hardStatesIn(record)) {
        if (state.group === group) entries.onCommit(state.hardState.commit);
      }
    } else if (groupOf(record) !== group) return;
    // Copied, since a waiting entry would keep its whole segment in memory.
    else if (type === GROUP_RECORD.entries) {
      for (const entry of entriesIn(record.slice())) entries.onEntry(entry);
    } else if (type === GROUP_RECORD.copies) {
      for (const entry of entriesIn(record.slice())) entries.onCopy(entry);
    } else entries.onRestart();
  };
  return { onEntry, onCommit: () => undefined, onRestart: () => undefined };
}
