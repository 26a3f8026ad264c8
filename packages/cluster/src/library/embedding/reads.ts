import type { LogIndex, ReadBasis, RequestId } from '@bellwether/raft';
import { ClusterError } from '../../shared/errors.ts';
import { forgotten, type Forget, type Waiter } from '../../service/waiter.ts';

/** Requests a read index, which is answered through `onReadIndex`. */
export interface ReadIndexer {
  readIndex(basis: ReadBasis): RequestId;
}

interface Reader extends Waiter<void> {
  readonly index: LogIndex;
}

/** Takes the place of a waiter that has timed out or aborted. */
const ABANDONED: Waiter<LogIndex> = { resolve: () => undefined, reject: () => undefined };

/** Pending reads. Each waits first for its read index, then for that index to be applied. */
export class Reads {
  readonly #readsMax: number;
  readonly #indexer: ReadIndexer;
  /** Reads waiting for their index. */
  readonly #asked = new Map<RequestId, Waiter<LogIndex>>();
  /** Reads waiting for their index to be applied. */
  readonly #readers = new Set<Reader>();

  constructor(readsMax: number, indexer: ReadIndexer) {
    this.#readsMax = readsMax;
    this.#indexer = indexer;
  }

  /** Includes abandoned reads until they are answered, because the consensus still holds them. */
  get count(): number {
    return this.#asked.size + this.#readers.size;
  }

  /** Resolves with a read index as soon as it is known, whether applied or not. */
  ask(basis: ReadBasis, waiter: Waiter<LogIndex>): Forget {
    if (this.count >= this.#readsMax) {
      waiter.reject(new ClusterError('OVERLOADED', `${this.count} reads are pending`));
      return forgotten;
    }
    const requestId = this.#indexer.readIndex(basis);
    this.#asked.set(requestId, waiter);
    return () => {
      if (this.#asked.has(requestId)) this.#asked.set(requestId, ABANDONED);
    };
  }

  /** Resolves as soon as `index` is applied. */
  awaitApplied(index: LogIndex, waiter: Waiter<void>): Forget {
    const reader: Reader = {
      index,
      resolve: () => waiter.resolve(),
      reject: (error) => waiter.reject(error),
    };
    this.#readers.add(reader);
    return () => this.#readers.delete(reader);
  }

  onReadIndex(requestId: RequestId, index: LogIndex): void {
    const waiter = this.#asked.get(requestId);
    this.#asked.delete(requestId);
    waiter?.resolve(index);
  }

  onApplied(appliedIndex: LogIndex): void {
    if (this.#readers.size === 0) return;
    for (const reader of this.#readers) {
      if (reader.index > appliedIndex) continue;
      this.#readers.delete(reader);
      reader.resolve();
    }
  }

  rejectAll(error: Error): void {
    for (const waiter of [...this.#asked.values(), ...this.#readers]) waiter.reject(error);
    this.#asked.clear();
    this.#readers.clear();
  }
}
