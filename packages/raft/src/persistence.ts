import { assert } from './assert.ts';
import type { LogIndex, ReadyNumber, Term } from './types.ts';

interface Batch {
  readonly number: ReadyNumber;
  /** The last entry that this batch makes durable and that has not been replaced; 0 if none. */
  lastIndex: LogIndex;
  /** The term in which this batch records the node's vote for itself, or 0. */
  readonly ownVoteTerm: Term;
  readonly bytes: number;
}

/**
 * Tracks the durable part of the log while several batches are being written.
 *
 * An index alone does not identify an entry: one batch may write index 5, a second replace it, and
 * a third restore the first one's entry. Treating the end of the first batch as "5 is durable"
 * would acknowledge an entry that the second is about to remove. So a truncation lowers the last
 * index of every batch in flight, and only the last batch that wrote an index makes it durable.
 */
export class Persistence {
  /** Everything up to here is durable. persistedIndex <= lastIndex. */
  persistedIndex: LogIndex;
  /** The entry data of the batches in flight. */
  bytes = 0;
  readonly #batches: Batch[] = [];
  #recorded: ReadyNumber = 0;
  #persisted: ReadyNumber = 0;

  constructor(persistedIndex: LogIndex) {
    this.persistedIndex = persistedIndex;
  }

  /** Records that batch `number` was handed out, with entries up to `lastIndex` (0 for none). */
  record(number: ReadyNumber, lastIndex: LogIndex, ownVoteTerm: Term, bytes = 0): void {
    assert(number === this.#recorded + 1, 'batches are numbered without a gap');
    this.#recorded = number;
    if (lastIndex === 0 && ownVoteTerm === 0) return;
    this.#batches.push({ number, lastIndex, ownVoteTerm, bytes });
    this.bytes += bytes;
  }

  /** Entries from `from` on are being replaced. */
  truncate(from: LogIndex): void {
    this.persistedIndex = Math.min(this.persistedIndex, from - 1);
    for (const batch of this.#batches) batch.lastIndex = Math.min(batch.lastIndex, from - 1);
  }

  /**
   * The log restarts after a durable snapshot, so the entries of batches in flight no longer count.
   */
  restart(snapshotIndex: LogIndex): void {
    this.persistedIndex = snapshotIndex;
    for (const batch of this.#batches) batch.lastIndex = 0;
  }

  /**
   * Everything up to batch `number` is durable. Returns the newest term in which this made the
   * node's vote for itself durable, or 0.
   */
  complete(number: ReadyNumber): Term {
    assert(number <= this.#recorded, 'only a batch that was handed out is persisted');
    assert(number > this.#persisted, 'batches are persisted in order, each once');
    this.#persisted = number;
    let ownVoteTerm: Term = 0;
    let done = 0;
    for (const batch of this.#batches) {
      if (batch.number > number) break;
      this.persistedIndex = Math.max(this.persistedIndex, batch.lastIndex);
      ownVoteTerm = Math.max(ownVoteTerm, batch.ownVoteTerm);
      this.bytes -= batch.bytes;
      done += 1;
    }
    // splice() allocates an array, and usually at most one batch is done.
    if (done === 1) this.#batches.shift();
    else if (done > 1) this.#batches.splice(0, done);
    return ownVoteTerm;
  }
}
