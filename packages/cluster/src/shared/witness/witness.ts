import type { EntryId, LogIndex } from '@bellwether/raft';
import type { Claims, Stamp } from './claims.ts';

/**
 * One text value with compare-and-set, outside the cluster. Both methods must be linearizable, and a
 * value that was set must survive the store's own failover. Either may reject at any time, even
 * after it has had its effect. The signal aborts when the answer is no longer awaited.
 */
export interface Witness {
  /** Names the store and the record in messages. It must not contain a password. */
  readonly description?: string | undefined;
  /** Resolves with undefined if there is no record. */
  read(options: { readonly signal: AbortSignal }): Promise<string | undefined>;
  /**
   * Stores `next` if the record is `expected`, and resolves with whether it did.
   *
   * @param expected undefined to create the record, if there is none
   */
  compareAndSet(
    expected: string | undefined,
    next: string,
    options: { readonly signal: AbortSignal },
  ): Promise<boolean>;
}

/** A node's own contact with the witness. */
interface WitnessContact {
  readonly description: string;
  /** Why the witness cannot be used. */
  readonly problem: string | undefined;
  /** Since the start. */
  readonly requests: number;
  readonly failedRequests: number;
}

/** A group's use of the witness, as one node sees it. */
export interface WitnessStatus extends WitnessContact {
  /** True if the group has two voters, and either could continue without the other. */
  readonly isArmed: boolean;
  /** True if this node is one of two voters, and could continue without the other. */
  readonly mayTakeOver: boolean;
  /** Why this node waits for another, instead of continuing without it. */
  readonly refusal: string | undefined;
  /** True once the record has shown that this node did not start from an older copy of its data. */
  readonly isVerified: boolean;
  /** The times that this node has continued without the other voter, since its start. */
  readonly takeovers: number;
  /** The record and the epoch that the group's membership names. */
  readonly stamp: Stamp | undefined;
}

/** What a node with a witness tells its peers. */
export interface PeerWitness {
  /** True if it can use the witness. */
  readonly isReady: boolean;
  readonly hasLeader: boolean;
  /** True if it leads only while no other replica can replace the cluster. */
  readonly isFenced: boolean;
}

/** What the service, which talks to the witness, tells the consensus. */
export interface WitnessView extends WitnessContact {
  /** Undefined unless the record is this cluster's. */
  readonly claims: Claims | undefined;
  /** The default group has committed this entry. */
  readonly committed: EntryId | undefined;
  /** The requests of this process that have succeeded. */
  readonly answers: number;
  /** False if the minimum of copies is above one. */
  readonly allowsOneCopy: boolean;
  /** From this time on the process's clock, the node must not lead. */
  readonly leadUntilMs: number;
}

/** Asks the service to record a claim, unless the record has had another since this epoch. */
export interface ClaimRequest extends Stamp {
  /** Of the default group. */
  readonly lastIndex: LogIndex;
}
