import type { LogIndex, RequestId } from '@bellwether/raft';
import type { Connection } from '../connections/connection.ts';
import type { ZookeeperServerOptions } from '../zookeeper-server-options.ts';

const NONE: readonly Connection[] = [];

/**
 * Batches linearizable reads so that they share a read index (Raft dissertation, section 6.4). A
 * round requests one index, and ends when that index is applied here. Only one round runs at a
 * time, and a new read joins the next one: the index of a round that began before the read arrived
 * may miss a write that was acknowledged since.
 */
export class ReadRounds {
  readonly #options: Pick<ZookeeperServerOptions, 'consensus' | 'soon'>;
  /** Rounds count from 1. ended <= begun <= ended + 1. */
  #begun = 0;
  #ended = 0;
  /** The read index request of the current round, and its answer. */
  #requestId: RequestId | undefined;
  #index: LogIndex | undefined;
  /** The connections with reads in the current round, and in the next one. */
  #current: readonly Connection[] = NONE;
  #next: Connection[] = [];

  constructor(options: Pick<ZookeeperServerOptions, 'consensus' | 'soon'>) {
    this.#options = options;
  }

  /** Reads of this round and of earlier ones may be answered. */
  get ended(): number {
    return this.#ended;
  }

  /** A read has arrived. @returns its round */
  join(connection: Connection): number {
    const round = this.#begun + 1;
    if (connection.readRound === round) return round;
    connection.readRound = round;
    this.#next.push(connection);
    if (this.#next.length === 1 && this.#begun === this.#ended) this.#options.soon(this.#begin);
    return round;
  }

  /** @returns whether a round has requested it */
  onReadIndex(requestId: RequestId, index: LogIndex): boolean {
    if (requestId !== this.#requestId) return false;
    this.#index = index;
    return true;
  }

  /** Ends the current round if its index is applied. @returns the connections that waited for it */
  endIfApplied(appliedIndex: LogIndex): readonly Connection[] {
    if (this.#index === undefined || this.#index > appliedIndex) return NONE;
    const waited = this.#current;
    this.#current = NONE;
    this.#requestId = undefined;
    this.#index = undefined;
    this.#ended = this.#begun;
    // The next round's request travels while these reads are answered.
    if (this.#next.length > 0) this.#begin();
    return waited;
  }

  readonly #begin = (): void => {
    this.#begun += 1;
    this.#current = this.#next;
    this.#next = [];
    this.#requestId = this.#options.consensus.readIndex('quorum');
  };
}
