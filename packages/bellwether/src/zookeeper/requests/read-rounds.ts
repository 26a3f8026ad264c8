import type { LogIndex, RequestId } from '@bellwether/raft';
import type { Connection } from '../connections/connection.ts';
import type { ZookeeperServerOptions } from '../zookeeper-server-options.ts';

const NOBODY: readonly Connection[] = [];

/**
 * Linearizable reads share their read indexes (Ongaro's thesis, section 6.4). A round asks for one, and is
 * over when that index is applied here. One round is under way at a time. A read belongs to the next one:
 * the index of a round that began before the read arrived may lack a write that was acknowledged since.
 */
export class ReadRounds {
  readonly #options: Pick<ZookeeperServerOptions, 'consensus' | 'soon'>;
  /** Rounds count from 1. ended <= begun <= ended + 1. */
  #begun = 0;
  #ended = 0;
  /** The question of the round under way, and its answer. */
  #requestId: RequestId | undefined;
  #index: LogIndex | undefined;
  /** The connections with reads in the round under way, and in the next one. */
  #current: readonly Connection[] = NOBODY;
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

  /** @returns whether a round had asked for it */
  onReadIndex(requestId: RequestId, index: LogIndex): boolean {
    if (requestId !== this.#requestId) return false;
    this.#index = index;
    return true;
  }

  /** Ends the round under way if its index is applied. @returns the connections that waited for it */
  endIfApplied(appliedIndex: LogIndex): readonly Connection[] {
    if (this.#index === undefined || this.#index > appliedIndex) return NOBODY;
    const waited = this.#current;
    this.#current = NOBODY;
    this.#requestId = undefined;
    this.#index = undefined;
    this.#ended = this.#begun;
    // Its question travels while these are answered.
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
