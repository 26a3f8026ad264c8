import type { EntryId, HardState, LogIndex, Term } from '@bellwether/raft';
import { assert } from '../assert.ts';
import type { StorageError } from '../errors.ts';
import type { GroupId } from './records.ts';

/** Consecutive entries of one term in one record. A run ends where the next one begins. */
export interface Run {
  readonly firstIndex: LogIndex;
  readonly term: Term;
  /** The record's position in the journal. */
  readonly position: number;
  /** The record's size on disk. */
  readonly bytes: number;
}

/** Entries up to `index` may lie in a damaged record. */
export interface Unreadable {
  readonly error: StorageError;
  readonly index: LogIndex;
}

/**
 * The index of one group's entries in the journal. Recovery and the running log use the same
 * operations. Invariant: every index in (base.index, lastIndex] lies in exactly one run.
 */
export class GroupMap {
  readonly group: GroupId;
  hardState: HardState = { term: 0, vote: 0, commit: 0 };
  /** The entry before the first one. */
  base: EntryId = { index: 0, term: 0 };
  lastIndex: LogIndex = 0;
  /** Total size of all runs. */
  bytes = 0;
  onUnreadable: () => void = () => {};
  readonly #runs: Run[] = [];
  #unreadable: Unreadable | undefined;

  constructor(group: GroupId) {
    this.group = group;
  }

  get runs(): readonly Run[] {
    return this.#runs;
  }

  /** Undefined once those entries are dropped or replaced. */
  get unreadable(): Unreadable | undefined {
    if ((this.#unreadable?.index ?? 0) <= this.base.index) this.#unreadable = undefined;
    return this.#unreadable;
  }

  markUnreadable(unreadable: Unreadable): void {
    this.#unreadable = unreadable;
    this.onUnreadable();
  }

  /** For base.index <= index <= lastIndex. */
  term(index: LogIndex): Term {
    if (index === this.base.index) return this.base.term;
    return (this.#runs[this.locate(index)] as Run).term;
  }

  /** The number of the run that holds the entry. */
  locate(index: LogIndex): number {
    assert(index > this.base.index, 'the entry has not been dropped');
    assert(index <= this.lastIndex, 'the entry is there');
    let low = 0;
    let high = this.#runs.length - 1;
    for (let middle = high; low < high; middle = (low + high + 1) >>> 1) {
      if ((this.#runs[middle] as Run).firstIndex <= index) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /** The last index of a run. Its record may hold more entries, which were replaced. */
  endOf(run: number): LogIndex {
    return (this.#runs[run + 1]?.firstIndex ?? this.lastIndex + 1) - 1;
  }

  /** Appends a run that ends at `lastIndex`, replacing any entries from its first index on. */
  add(run: Run, lastIndex: LogIndex): void {
    assert(run.firstIndex <= this.lastIndex + 1, 'an entry follows the last one or replaces one');
    if (run.firstIndex <= (this.#unreadable?.index ?? 0)) this.#unreadable = undefined;
    while ((this.#runs.at(-1)?.firstIndex ?? 0) >= run.firstIndex) {
      this.bytes -= (this.#runs.pop() as Run).bytes;
    }
    this.#runs.push(run);
    this.bytes += run.bytes;
    this.lastIndex = lastIndex;
  }

  /** Replaces `count` runs from number `from` on with `copies`. */
  replace(from: number, count: number, ...copies: readonly Run[]): void {
    for (const { bytes } of this.#runs.splice(from, count, ...copies)) this.bytes -= bytes;
    for (const { bytes } of copies) this.bytes += bytes;
  }

  /** Drops all entries: the log continues after `base`. */
  restart({ index, term }: EntryId): void {
    this.replace(0, this.#runs.length);
    this.base = { index, term };
    this.lastIndex = index;
  }

  /** Drops the entries up to `index`. */
  raiseBase(index: LogIndex): void {
    if (index <= this.base.index) return;
    const base = { index, term: this.term(index) };
    this.replace(0, index === this.lastIndex ? this.#runs.length : this.locate(index + 1));
    this.base = base;
  }
}
