import { assert } from './assert.ts';
import { Persistence } from './persistence.ts';
import type {
  Entry,
  EntryId,
  LogIndex,
  LogReader,
  ReadyNumber,
  SnapshotMetadata,
  Term,
} from './types.ts';

const NO_ENTRIES: readonly Entry[] = [];

/**
 * The core's view of the log: the runtime's entries, followed by those appended since the last
 * Ready.
 *
 * Invariants: appliedIndex <= deliveredIndex <= commitIndex <= lastIndex; persistedIndex <=
 * lastIndex.
 */
export class RaftLog {
  /** See `RaftConfig`. */
  unflushedBytesMax = 0;
  readonly #reader: LogReader;
  readonly #persistence: Persistence;
  /** Not handed out yet. pending[0] has index pendingFirst; the reader has everything before. */
  #pending: Entry[] = [];
  #pendingFirst: LogIndex;
  #pendingBytes = 0;
  /** A snapshot after which the log restarts; not handed out yet. */
  #snapshot: SnapshotMetadata | undefined;
  #commitIndex: LogIndex;
  #deliveredIndex: LogIndex;
  #appliedIndex: LogIndex;

  constructor(reader: LogReader) {
    const snapshot = reader.snapshot();
    const lastIndex = reader.lastIndex();
    const { commit } = reader.hardState();
    assert(reader.firstIndex() <= snapshot.index + 1, 'no gap between snapshot and log');
    assert(snapshot.index <= lastIndex, 'the log reaches to the snapshot');
    assert(commit <= lastIndex, 'only durable entries are known as committed after a restart');
    this.#reader = reader;
    this.#persistence = new Persistence(lastIndex);
    this.#pendingFirst = lastIndex + 1;
    this.#commitIndex = Math.max(commit, snapshot.index);
    this.#deliveredIndex = snapshot.index;
    this.#appliedIndex = snapshot.index;
  }

  get firstIndex(): LogIndex {
    return this.#snapshot === undefined ? this.#reader.firstIndex() : this.#snapshot.index + 1;
  }

  get lastIndex(): LogIndex {
    return this.#pendingFirst + this.#pending.length - 1;
  }

  get lastTerm(): Term {
    return this.term(this.lastIndex);
  }

  get persistedIndex(): LogIndex {
    return this.#persistence.persistedIndex;
  }

  get commitIndex(): LogIndex {
    return this.#commitIndex;
  }

  /** Committed entries up to here were handed out. */
  get deliveredIndex(): LogIndex {
    return this.#deliveredIndex;
  }

  get appliedIndex(): LogIndex {
    return this.#appliedIndex;
  }

  /** The last index that is committed, and durable here. */
  get durableCommitIndex(): LogIndex {
    return Math.min(this.#commitIndex, this.#persistence.persistedIndex);
  }

  /** The last index that may be handed out. */
  get deliverableIndex(): LogIndex {
    if (this.#persistence.bytes >= this.unflushedBytesMax) return this.durableCommitIndex;
    return Math.min(this.#commitIndex, this.#pendingFirst - 1);
  }

  /** The commit index of the hard state. Its entries are durable, or precede that in the log. */
  get savedCommitIndex(): LogIndex {
    return Math.max(this.durableCommitIndex, this.#deliveredIndex);
  }

  /** True if a Ready would carry entries or a snapshot to persist. */
  get hasPending(): boolean {
    return this.#pending.length > 0 || this.#snapshot !== undefined;
  }

  /** The newest durable snapshot, for followers that need compacted entries. */
  snapshot(): SnapshotMetadata {
    return this.#snapshot ?? this.#reader.snapshot();
  }

  /** Term at `index`; firstIndex - 1 <= index <= lastIndex. */
  term(index: LogIndex): Term {
    if (index >= this.#pendingFirst) {
      const entry = this.#pending[index - this.#pendingFirst];
      assert(entry !== undefined, 'index <= lastIndex');
      return entry.term;
    }
    if (this.#snapshot !== undefined) {
      assert(index === this.#snapshot.index, 'index >= firstIndex - 1');
      return this.#snapshot.term;
    }
    return this.#reader.term(index);
  }

  /** True if the log holds exactly this entry, or begins directly after it. */
  has(id: EntryId): boolean {
    if (id.index < this.firstIndex - 1 || id.index > this.lastIndex) return false;
    return this.term(id.index) === id.term;
  }

  /** True if a log that ends with `id` is at least as complete as this one (Raft section 5.4.1). */
  isUpToDate(id: EntryId): boolean {
    const lastTerm = this.lastTerm;
    return id.term > lastTerm || (id.term === lastTerm && id.index >= this.lastIndex);
  }

  /** True if this log is at least as complete as one that ends with `id`. */
  reaches(id: EntryId): boolean {
    const lastTerm = this.lastTerm;
    return lastTerm > id.term || (lastTerm === id.term && this.lastIndex >= id.index);
  }

  /**
   * The largest index <= `index` whose term is at most `term`. Everything above it conflicts with a
   * log that has `term` at `index` (Raft section 5.3, fast backtracking). Returns firstIndex - 2 if
   * the answer lies in the compacted part.
   */
  lastIndexWithTermAtMost(index: LogIndex, term: Term): LogIndex {
    const lowest = this.firstIndex - 1;
    let at = Math.min(index, this.lastIndex);
    while (at >= lowest && at > 0 && this.term(at) > term) at -= 1;
    return at;
  }

  /**
   * Entries from `from` on, as many as fit into one message but at least one. from <= lastIndex.
   */
  slice(from: LogIndex, bytesMax: number): readonly Entry[] {
    assert(from <= this.lastIndex, 'there is something to slice');
    if (from < this.#pendingFirst) {
      return this.#reader.entries(from, this.#pendingFirst - 1, bytesMax);
    }
    // The whole batch is shared by all followers and by the Ready itself.
    if (from === this.#pendingFirst && this.#pendingBytes <= bytesMax) return this.#pending;
    return limitBytes(this.#pending, from - this.#pendingFirst, this.#pending.length - 1, bytesMax);
  }

  append(entry: Entry): void {
    assert(entry.index === this.lastIndex + 1, 'entries are consecutive');
    this.#pending.push(entry);
    this.#pendingBytes += entry.data.length;
  }

  /** Removes the entries from `from` on, so that others can replace them. */
  truncateSuffix(from: LogIndex): void {
    assert(from > this.#commitIndex, 'committed entries are never removed');
    assert(from <= this.lastIndex, 'there is something to remove');
    this.#persistence.truncate(from);
    const kept = Math.max(0, from - this.#pendingFirst);
    this.#pending = this.#pending.slice(0, kept);
    this.#pendingFirst = Math.min(this.#pendingFirst, from);
    this.#pendingBytes = bytesOf(this.#pending);
  }

  /** Replaces the whole log with `snapshot`, which is durable and counts as applied. */
  restart(snapshot: SnapshotMetadata): void {
    assert(snapshot.index > this.#commitIndex, 'a snapshot only ever leads forward');
    this.#snapshot = snapshot;
    this.#pending = [];
    this.#pendingFirst = snapshot.index + 1;
    this.#pendingBytes = 0;
    this.#persistence.restart(snapshot.index);
    this.#commitIndex = snapshot.index;
    this.#deliveredIndex = snapshot.index;
    this.#appliedIndex = snapshot.index;
  }

  /** Commits the entries up to `index`. Returns true if the commit index advanced. */
  commitTo(index: LogIndex): boolean {
    if (index <= this.#commitIndex) return false;
    assert(index <= this.lastIndex, 'only entries that are there are committed');
    this.#commitIndex = index;
    return true;
  }

  onApplied(index: LogIndex): void {
    assert(index <= this.#deliveredIndex, 'only entries that were handed out are applied');
    // A snapshot that arrived meanwhile may already be ahead of `index`.
    this.#appliedIndex = Math.max(this.#appliedIndex, index);
  }

  /** Returns the term in which this node's vote for itself became durable, or 0. */
  onPersisted(number: ReadyNumber): Term {
    return this.#persistence.complete(number);
  }

  /** Hands out the deliverable entries, in order, each once. */
  takeCommitted(bytesMax: number): readonly Entry[] {
    const to = this.deliverableIndex;
    if (to <= this.#deliveredIndex) return NO_ENTRIES;
    const entries = this.#reader.entries(this.#deliveredIndex + 1, to, bytesMax);
    assert(
      entries[0]?.index === this.#deliveredIndex + 1,
      'the log returns the entries that it claims to have',
    );
    this.#deliveredIndex += entries.length;
    assert(this.#deliveredIndex <= to, 'the log gives no more than was asked for');
    return entries;
  }

  /** Marks all deliverable entries as handed out, without reading them. */
  skipCommitted(): LogIndex {
    this.#deliveredIndex = Math.max(this.#deliveredIndex, this.deliverableIndex);
    return this.#deliveredIndex;
  }

  /** Hands out the entries appended since the last call, as batch `number`. */
  takePending(number: ReadyNumber, ownVoteTerm: Term): readonly Entry[] {
    assert(
      this.#snapshot !== undefined || this.#reader.lastIndex() >= this.#pendingFirst - 1,
      'the runtime appended the entries of the last Ready',
    );
    const entries = this.#pending;
    const lastIndex = entries.length > 0 ? this.lastIndex : 0;
    this.#persistence.record(number, lastIndex, ownVoteTerm, this.#pendingBytes);
    if (entries.length === 0) return NO_ENTRIES;
    this.#pendingFirst += entries.length;
    this.#pending = [];
    this.#pendingBytes = 0;
    return entries;
  }

  /** Hands out the snapshot after which the log restarts, if one arrived. */
  takeSnapshot(): SnapshotMetadata | undefined {
    const snapshot = this.#snapshot;
    this.#snapshot = undefined;
    return snapshot;
  }
}

/** Bytes of data in `entries`. */
export function bytesOf(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += entry.data.length;
  return bytes;
}

/** Entries at positions `from`..`to`, cut off after `bytesMax` bytes of data, but at least one. */
export function limitBytes(
  entries: readonly Entry[],
  from: number,
  to: number,
  bytesMax: number,
): readonly Entry[] {
  let bytes = 0;
  let end = from;
  while (end <= to) {
    bytes += (entries[end] as Entry).data.length;
    if (bytes > bytesMax && end > from) break;
    end += 1;
  }
  return entries.slice(from, end);
}
