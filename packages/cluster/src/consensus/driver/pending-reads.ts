import type { LogIndex, NodeId, RaftNode, ReadBasis, ReadState, RequestId } from '@bellwether/raft';
import { NO_NODE } from '@bellwether/raft';

/** Incarnations are below 2^32, so that numbers stay exact. */
const REQUESTS_PER_INCARNATION = 2 ** 20;

/** A read index request of the service. */
export interface WantedRead {
  readonly requestId: RequestId;
  readonly basis: ReadBasis;
}

/**
 * Unanswered read index requests. The core drops a request if it knows no leader, and messages get
 * lost, so requests are repeated. The answer to a repeat is as good: it is only a later index.
 *
 * Peers see a request under a number that is unique to this run of the node. A response in flight
 * during a restart would be too old for the next run's requests.
 */
export class PendingReads {
  readonly #core: RaftNode;
  readonly #onIndex: (requestId: RequestId, index: LogIndex) => void;
  /** By the number that was given to the core. */
  readonly #waiting = new Map<RequestId, WantedRead>();
  readonly #retryTicks: number;
  #number: RequestId;
  #ticksToRetry = 0;

  constructor(
    core: RaftNode,
    incarnation: number,
    retryTicks: number,
    onIndex: (requestId: RequestId, index: LogIndex) => void,
  ) {
    this.#core = core;
    this.#retryTicks = retryTicks;
    this.#number = incarnation * REQUESTS_PER_INCARNATION;
    this.#onIndex = onIndex;
  }

  get isWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  add({ requestId, basis }: WantedRead): void {
    this.#number += 1;
    this.#waiting.set(this.#number, { requestId, basis });
    if (this.#waiting.size === 1) this.#ticksToRetry = this.#retryTicks;
    this.#core.readIndex(this.#number, basis);
  }

  onReadState(state: ReadState): void {
    const wanted = this.#waiting.get(state.requestId);
    if (wanted === undefined) return;
    this.#waiting.delete(state.requestId);
    this.#onIndex(wanted.requestId, state.index);
  }

  onLeaderChanged(): void {
    if (this.#core.leaderId !== NO_NODE) this.#retry();
  }

  /** A request or its answer may have been lost with the old route. */
  onRerouted(peer: NodeId): void {
    if (peer === this.#core.leaderId) this.#retry();
  }

  tick(): void {
    if (this.#waiting.size === 0 || --this.#ticksToRetry > 0) return;
    this.#retry();
  }

  #retry(): void {
    this.#ticksToRetry = this.#retryTicks;
    for (const [number, { basis }] of this.#waiting) this.#core.readIndex(number, basis);
  }
}
