import { realTime } from '@bellwether/basics';
import { ClusterError } from '../errors.ts';
import type { EmbeddingLimits } from '../options.ts';
import { EMBEDDING_LIMITS } from './limits.ts';
import { forgotten, type Forget, type Waiter } from './waiter.ts';

export type ProposalLimits = Pick<EmbeddingLimits, 'proposalsMax' | 'proposalBytesMax'>;

/** Proposes bytes; returns their sequence. */
export interface Proposer {
  readonly pendingBytes: number;
  propose(bytes: Uint8Array): number;
}

/** Room is there again below this part of a limit: not one by one. */
const ROOM_SHARE = 0.5;

/** Those who wait for what they proposed, by sequence, and how many they may be. */
export class Proposals<Result> {
  readonly #limits: ProposalLimits;
  readonly #proposer: Proposer;
  readonly #waiting = new Map<number, Waiter<Result>>();
  readonly #forRoom = new Set<Waiter<void>>();

  constructor(limits: ProposalLimits, proposer: Proposer) {
    this.#limits = limits;
    this.#proposer = proposer;
  }

  get count(): number {
    return this.#waiting.size;
  }

  /** OVERLOADED when there is no room, given that this many commands and bytes wait elsewhere. */
  refusal(queued = 0, queuedBytes = 0): ClusterError | undefined {
    const { proposalsMax, proposalBytesMax } = this.#limits;
    const count = this.#waiting.size + queued;
    const bytes = this.#proposer.pendingBytes + queuedBytes;
    if (count < proposalsMax && bytes < proposalBytesMax) return undefined;
    return new ClusterError(
      'OVERLOADED',
      `${count} commands of ${bytes} bytes are under way, at most ${proposalsMax} ` +
        `and ${proposalBytesMax} may be: await what was proposed, or untilRoom()`,
    );
  }

  /** Rejects with OVERLOADED where there is no room, and with PROPOSAL_TOO_LARGE. */
  add(bytes: Uint8Array, waiter: Waiter<Result>): Forget {
    const refusal = this.refusal() ?? tooLarge(bytes);
    if (refusal !== undefined) {
      waiter.reject(refusal);
      return forgotten;
    }
    const sequence = this.#proposer.propose(bytes);
    this.#waiting.set(sequence, waiter);
    return () => {
      this.#waiting.delete(sequence);
      this.#tellOfRoomSoon();
    };
  }

  take(sequence: number): Waiter<Result> | undefined {
    const waiter = this.#waiting.get(sequence);
    this.#waiting.delete(sequence);
    return waiter;
  }

  /** Rejects all up to `sequence`. */
  giveUp(sequenceMax: number, error: Error): void {
    this.#reject(sequenceMax, error);
    this.#tellOfRoomSoon();
  }

  /** Resolves as soon as there is room for many. */
  addForRoom(waiter: Waiter<void>): Forget {
    if (this.#hasRoom()) {
      waiter.resolve();
      return forgotten;
    }
    this.#forRoom.add(waiter);
    return () => this.#forRoom.delete(waiter);
  }

  /** Commands have come back. */
  onSettled(): void {
    this.#tellOfRoomSoon();
  }

  rejectAll(error: Error, ofRoom: Error): void {
    this.#reject(Infinity, error);
    for (const waiter of this.#forRoom) waiter.reject(ofRoom);
    this.#forRoom.clear();
  }

  #reject(sequenceMax: number, error: Error): void {
    for (const [sequence, waiter] of this.#waiting) {
      if (sequence > sequenceMax) return;
      this.#waiting.delete(sequence);
      waiter.reject(error);
    }
  }

  /** The bytes of commands that have come back count until this turn of the event loop is over. */
  #tellOfRoomSoon(): void {
    if (this.#forRoom.size > 0) realTime.queueMicrotask(() => this.#tellOfRoom());
  }

  #tellOfRoom(): void {
    if (!this.#hasRoom()) return;
    for (const waiter of this.#forRoom) waiter.resolve();
    this.#forRoom.clear();
  }

  #hasRoom(): boolean {
    const { proposalsMax, proposalBytesMax } = this.#limits;
    const hasBytes = this.#proposer.pendingBytes < proposalBytesMax * ROOM_SHARE;
    return hasBytes && this.#waiting.size < proposalsMax * ROOM_SHARE;
  }
}

function tooLarge({ length }: Uint8Array): ClusterError | undefined {
  const { commandBytesMax } = EMBEDDING_LIMITS;
  if (length <= commandBytesMax) return undefined;
  const message = `a command of ${length} bytes exceeds ${commandBytesMax}`;
  return new ClusterError('PROPOSAL_TOO_LARGE', message);
}
