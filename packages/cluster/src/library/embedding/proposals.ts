import { realTime } from '@bellwether/basics';
import { ClusterError } from '../../shared/errors.ts';
import type { EmbeddingLimits } from '../options.ts';
import { EMBEDDING_LIMITS } from '../../shared/embedding/limits.ts';
import { forgotten, type Forget, type Waiter } from '../../service/waiter.ts';

export type ProposalLimits = Pick<EmbeddingLimits, 'proposalsMax' | 'proposalBytesMax'>;

/** Proposes bytes and returns their sequence. */
export interface Proposer {
  readonly pendingBytes: number;
  propose(bytes: Uint8Array): number;
}

/** `untilRoom` resolves below this share of the limits, so that callers resume in bulk. */
const ROOM_SHARE = 0.5;

/** The waiters of pending proposals, by sequence. Enforces the limits on them. */
export class Proposals<Result> {
  readonly #limits: ProposalLimits;
  readonly #proposer: Proposer;
  readonly #waiting = new Map<number, Waiter<Result>>();
  readonly #forRoom = new Set<Waiter<void>>();
  #reserved = 0;
  #reservedBytes = 0;

  constructor(limits: ProposalLimits, proposer: Proposer) {
    this.#limits = limits;
    this.#proposer = proposer;
  }

  get count(): number {
    return this.#waiting.size + this.#reserved;
  }

  /** Rejects with OVERLOADED or PROPOSAL_TOO_LARGE if a limit is exceeded. */
  add(bytes: Uint8Array, waiter: Waiter<Result>): Forget {
    if (!this.#admit(bytes, waiter)) return forgotten;
    const sequence = this.#proposer.propose(bytes);
    this.#waiting.set(sequence, waiter);
    return () => {
      this.#waiting.delete(sequence);
      this.#notifyRoomSoon();
    };
  }

  /** Counts a command that is queued elsewhere until `release`. Returns false if it is rejected. */
  reserve(bytes: Uint8Array, waiter: Waiter<Result>): boolean {
    if (!this.#admit(bytes, waiter)) return false;
    this.#reserved += 1;
    this.#reservedBytes += bytes.length;
    return true;
  }

  release(bytes: Uint8Array): void {
    this.#reserved -= 1;
    this.#reservedBytes -= bytes.length;
    this.#notifyRoomSoon();
  }

  take(sequence: number): Waiter<Result> | undefined {
    const waiter = this.#waiting.get(sequence);
    this.#waiting.delete(sequence);
    return waiter;
  }

  /** Rejects all proposals up to `sequenceMax`. */
  giveUp(sequenceMax: number, error: Error): void {
    this.#reject(sequenceMax, error);
    this.#notifyRoomSoon();
  }

  /** Resolves once there is room for many proposals. */
  addForRoom(waiter: Waiter<void>): Forget {
    if (this.#hasRoom(ROOM_SHARE)) {
      waiter.resolve();
      return forgotten;
    }
    this.#forRoom.add(waiter);
    return () => this.#forRoom.delete(waiter);
  }

  /** Called after commands have been applied. */
  onSettled(): void {
    this.#notifyRoomSoon();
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

  /** Deferred, because applied commands count as pending until the current call returns. */
  #notifyRoomSoon(): void {
    if (this.#forRoom.size > 0) realTime.queueMicrotask(() => this.#notifyRoom());
  }

  #notifyRoom(): void {
    if (!this.#hasRoom(ROOM_SHARE)) return;
    for (const waiter of this.#forRoom) waiter.resolve();
    this.#forRoom.clear();
  }

  get #bytes(): number {
    return this.#proposer.pendingBytes + this.#reservedBytes;
  }

  #hasRoom(share: number): boolean {
    const { proposalsMax, proposalBytesMax } = this.#limits;
    return this.count < proposalsMax * share && this.#bytes < proposalBytesMax * share;
  }

  #admit(bytes: Uint8Array, waiter: Waiter<Result>): boolean {
    const refusal = this.#hasRoom(1) ? tooLarge(bytes) : this.#overloaded();
    if (refusal !== undefined) waiter.reject(refusal);
    return refusal === undefined;
  }

  #overloaded(): ClusterError {
    const { proposalsMax, proposalBytesMax } = this.#limits;
    return new ClusterError(
      'OVERLOADED',
      `${this.count} commands of ${this.#bytes} bytes are pending; the limits are ${proposalsMax} ` +
        `commands and ${proposalBytesMax} bytes: await earlier proposals or untilRoom()`,
    );
  }
}

function tooLarge({ length }: Uint8Array): ClusterError | undefined {
  const { commandBytesMax } = EMBEDDING_LIMITS;
  if (length <= commandBytesMax) return undefined;
  const message = `a command of ${length} bytes exceeds ${commandBytesMax}`;
  return new ClusterError('PROPOSAL_TOO_LARGE', message);
}

const UNKNOWN_OUTCOMES = {
  snapshot: 'this node caught up from a snapshot, which may contain the command',
  rebuild:
    "the command was executed, but this node's state is being rebuilt: its result is unknown",
};

export const unknownOutcome = (why: keyof typeof UNKNOWN_OUTCOMES): ClusterError =>
  new ClusterError('OUTCOME_UNKNOWN', UNKNOWN_OUTCOMES[why], { indeterminate: true });
