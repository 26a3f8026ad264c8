import { READS_PENDING_MAX } from './limits.ts';
import type { LogIndex, NodeId, ReadBasis, RequestId } from './types.ts';

/** A read index request of this node or of a follower. */
export interface PendingRead {
  readonly requestId: RequestId;
  readonly from: NodeId;
  readonly basis: ReadBasis;
}

/** A heartbeat round that is waiting for a quorum of responses. */
export interface Round {
  readonly number: number;
  /** The leader's tick when it was sent, at which the resulting lease begins. */
  readonly tick: number;
  /** The highest index that any node could have committed when it was sent. */
  readonly readIndex: LogIndex;
  readonly reads: readonly PendingRead[];
}

/** A read that is confirmed, and waits until its index is committed. */
interface HeldRead {
  readonly read: PendingRead;
  readonly index: LogIndex;
}

/**
 * The leader's reads and heartbeat rounds (dissertation 6.4). A read waits for a round that starts
 * after it arrived. Invariant: round numbers ascend, and are never used twice in the life of a
 * process.
 */
export class ReadQueue {
  #waiting: PendingRead[] = [];
  #rounds: Round[] = [];
  #held: HeldRead[] = [];
  #lastRound = 0;
  #readsInRounds = 0;

  /** Number of the newest round. */
  get lastRound(): number {
    return this.#lastRound;
  }

  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** True if a round with reads is in flight. Reads that arrive meanwhile share the next one. */
  get hasReadsInRound(): boolean {
    return this.#readsInRounds > 0;
  }

  /** Queues a read for the next round, or drops it if too many are waiting. */
  add(read: PendingRead): void {
    if (this.#waiting.length + this.#readsInRounds < READS_PENDING_MAX) this.#waiting.push(read);
  }

  /** Starts a round at `tick`. With 'reads', it takes all waiting reads. */
  startRound(tick: number, readIndex: LogIndex, take: 'reads' | 'noReads'): number {
    const reads = take === 'reads' ? this.#waiting : [];
    if (take === 'reads') this.#waiting = [];
    this.#readsInRounds += reads.length;
    this.#lastRound += 1;
    this.#rounds.push({ number: this.#lastRound, tick, readIndex, reads });
    return this.#lastRound;
  }

  /**
   * A quorum answered round `number`, which confirms all earlier ones. Returns them, oldest first.
   */
  confirm(number: number): readonly Round[] {
    const open = this.#rounds.findIndex((round) => round.number > number);
    const confirmed = this.#rounds.splice(0, open === -1 ? this.#rounds.length : open);
    for (const round of confirmed) this.#readsInRounds -= round.reads.length;
    return confirmed;
  }

  get hasHeld(): boolean {
    return this.#held.length > 0;
  }

  /** Drops the read if too many are held. */
  hold(held: HeldRead): void {
    if (this.#held.length < READS_PENDING_MAX) this.#held.push(held);
  }

  takeHeld(): readonly HeldRead[] {
    return this.#held.splice(0);
  }

  /** The requesters retry with the next leader. */
  clear(): void {
    this.#waiting = [];
    this.#rounds = [];
    this.#held = [];
    this.#readsInRounds = 0;
  }
}
