import type { Entry, LogIndex, LogReader, RaftNode } from '@bellwether/raft';
import { skipRecovered } from '@bellwether/raft';
import { isFileDamage, type StorageError } from '@bellwether/storage';
import { LIMITS } from '../../shared/limits.ts';
import type { ServicePort } from './service-port.ts';

interface Batch {
  readonly lastIndex: LogIndex;
  readonly bytes: number;
}

interface Owner {
  readonly core: RaftNode;
  readonly log: LogReader;
  readonly repairs: { onStateLost(error: StorageError): void };
}

/** Approximate overhead of an entry, so that many empty ones are bounded too. */
const ENTRY_OVERHEAD_BYTES = 64;

const costOf = (entries: readonly Entry[]): number =>
  entries.reduce((sum, entry) => sum + entry.data.length + ENTRY_OVERHEAD_BYTES, 0);

/**
 * Delivers committed entries to the service, at most `deliveredBytesMax` ahead of what it has
 * applied. With a slow state machine, entries wait in the log instead of a queue.
 */
export class Delivery {
  readonly #owner: Owner;
  readonly #service: ServicePort;
  readonly #observe: (entry: Entry) => void;
  readonly #batches: Batch[] = [];
  /** Received from the core but not yet delivered. Gaps are filled from the log. */
  #waiting: (readonly Entry[])[] = [];
  #bytes = 0;
  #isPaused = false;
  /** appliedIndex <= deliveredIndex <= committedIndex. */
  #deliveredIndex: LogIndex;
  #committedIndex: LogIndex;
  /** The commit index at startup. */
  readonly recoveredIndex: LogIndex;

  /** `observe` sees every entry right before it is delivered. */
  constructor(
    owner: Owner,
    service: ServicePort,
    appliedIndex: LogIndex,
    observe: (entry: Entry) => void,
  ) {
    this.#owner = owner;
    this.#service = service;
    this.#observe = observe;
    this.#deliveredIndex = appliedIndex;
    this.recoveredIndex = skipRecovered(owner.core);
    this.#committedIndex = this.recoveredIndex;
  }

  /** Everything up to here has been sent to the service. */
  get deliveredIndex(): LogIndex {
    return this.#deliveredIndex;
  }

  /** Everything up to here is committed, and may be delivered. */
  get committedIndex(): LogIndex {
    return this.#committedIndex;
  }

  /** The core skips the entries up to `index`, so they are read from the log. */
  onSkipped(index: LogIndex): void {
    this.#committedIndex = index;
  }

  onCommitted(entries: readonly Entry[]): void {
    const last = entries.at(-1);
    if (last === undefined) return;
    this.#committedIndex = last.index;
    this.#waiting.push(entries);
  }

  /** Delivers waiting entries, as far as flow control allows. */
  deliver(): void {
    for (const entries of this.#waiting) {
      const follows = entries[0]?.index === this.#deliveredIndex + 1;
      if (follows && this.#hasRoom()) this.#deliver(entries);
    }
    if (this.#waiting.length > 0) this.#waiting = [];
    this.#catchUp();
  }

  /** The service has applied everything up to `index`. */
  onApplied(index: LogIndex): void {
    for (let batch = this.#batches[0]; batch !== undefined; batch = this.#batches[0]) {
      if (batch.lastIndex > index) break;
      this.#bytes -= batch.bytes;
      this.#batches.shift();
    }
    this.#catchUp();
  }

  /** The service is being restored, which voids earlier deliveries. */
  pause(): void {
    this.#isPaused = true;
    this.#waiting.length = 0;
    this.#batches.length = 0;
    this.#bytes = 0;
  }

  /** Resumes after a restore to `appliedIndex`. */
  resume(appliedIndex: LogIndex): void {
    this.#isPaused = false;
    this.#deliveredIndex = appliedIndex;
    this.#committedIndex = Math.max(this.#committedIndex, appliedIndex);
    this.#catchUp();
  }

  #hasRoom(): boolean {
    return !this.#isPaused && this.#bytes < LIMITS.deliveredBytesMax;
  }

  #catchUp(): void {
    while (this.#hasRoom() && this.#deliveredIndex < this.#committedIndex) {
      const from = this.#deliveredIndex + 1;
      const isReplay = from <= this.recoveredIndex;
      if (isReplay && this.#bytes >= LIMITS.replayedBytesMax) return;
      const bytesMax = isReplay ? LIMITS.appliedReportBytes : LIMITS.committedBytesMax;
      this.#deliver(this.#read(from, bytesMax));
    }
  }

  /** Damage pauses the delivery. */
  #read(from: LogIndex, bytesMax: number): readonly Entry[] {
    try {
      return this.#owner.log.entries(from, this.#committedIndex, bytesMax);
    } catch (error) {
      if (!isFileDamage(error)) throw error;
      this.pause();
      this.#owner.repairs.onStateLost(error);
      return [];
    }
  }

  #deliver(entries: readonly Entry[]): void {
    const last = entries.at(-1);
    if (last === undefined) return;
    for (const entry of entries) this.#observe(entry);
    const bytes = costOf(entries);
    this.#batches.push({ lastIndex: last.index, bytes });
    this.#bytes += bytes;
    this.#deliveredIndex = last.index;
    this.#service.deliver(entries);
  }
}
