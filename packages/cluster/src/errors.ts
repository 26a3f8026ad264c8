import type { StorageErrorCode } from '@bellwether/storage';

/**
 * What can go wrong while a cluster runs, as opposed to a programmer's error, which asserts.
 *
 * - BAD_OPTIONS: there are no such options, or what they say can't be; the message names every mistake.
 * - LISTEN_FAILED: the address for the peers can't be had.
 * - DATA_DIR_FAILED: the data directory can't be made, read or written; `cause` is the system's error.
 * - PEER_PROTOCOL: a peer says what it should not.
 * - STOPPED: this node was stopped.
 * - OUTCOME_UNKNOWN: this node was brought up by a snapshot that may contain the command.
 * - PROPOSAL_TOO_LARGE: one command is larger than a proposal may be.
 * - OVERLOADED: too much is under way through this node; wait for `untilRoom`, and try again.
 * - ABORTED, TIMED_OUT: the caller would wait no longer.
 * - BAD_COMMAND: the codec can't encode it.
 * - COMMAND_REJECTED: the state machine refused the command, the same way on every node.
 * - VERSION_NOT_SUPPORTED: the command needs a newer state machine than some member has.
 * - LEADERSHIP_LOST: the term in which something was to happen is over.
 * - NO_QUERY: the state machine answers no queries.
 * - NO_LEASES: a lease read in a cluster without leases.
 * - NO_GROUP: there is no group of that name, or it does not live on this node.
 * - NOT_LEADER: only the leader can do that; the message says who leads.
 * - TRANSFER_FAILED: leadership was not handed over to the node that was named.
 * - MEMBERS_REFUSED: the members can't be changed in that way; the message says why.
 * - STATE_MACHINE_FAILED: the state machine of this node threw; the node has stopped.
 * - DIVERGED: the state machine of this node did something else than those of a majority, again and
 *   again or without `selfRepair`; it has stopped.
 * - CONSENSUS_FAILED: log or disk of this node failed; the node has stopped, `cause` says more.
 * - BAD_BACKUP: the file is not a backup, is damaged, or is a backup of something else.
 * - BACKUP_FAILED: a backup could not be taken, written or read; an earlier file is unchanged.
 * - RECOVERY_REFUSED: the directories hold no usable data, or data of several histories.
 * - `locked`, `wrongCluster`, `wrongNode`, `corruptSegment` and the other codes of the log: what is in the
 *   data directory can't be used by this node; the message says what to do, `cause` names file and offset.
 */
export type ClusterErrorCode =
  | 'BAD_OPTIONS'
  | 'LISTEN_FAILED'
  | 'DATA_DIR_FAILED'
  | 'PEER_PROTOCOL'
  | 'STOPPED'
  | 'OUTCOME_UNKNOWN'
  | 'PROPOSAL_TOO_LARGE'
  | 'OVERLOADED'
  | 'ABORTED'
  | 'TIMED_OUT'
  | 'BAD_COMMAND'
  | 'COMMAND_REJECTED'
  | 'VERSION_NOT_SUPPORTED'
  | 'LEADERSHIP_LOST'
  | 'NO_QUERY'
  | 'NO_LEASES'
  | 'NO_GROUP'
  | 'NOT_LEADER'
  | 'TRANSFER_FAILED'
  | 'MEMBERS_REFUSED'
  | 'STATE_MACHINE_FAILED'
  | 'DIVERGED'
  | 'CONSENSUS_FAILED'
  | 'BAD_BACKUP'
  | 'BACKUP_FAILED'
  | 'RECOVERY_REFUSED'
  | StorageErrorCode;

/** Errors that the client has too, by the client's code. */
const BY_CLIENT_CODE = {
  aborted: 'ABORTED',
  badArguments: 'BAD_OPTIONS',
  closed: 'STOPPED',
  operationTimeout: 'TIMED_OUT',
  tooLarge: 'PROPOSAL_TOO_LARGE',
  tooMany: 'OVERLOADED',
} as const satisfies Record<string, ClusterErrorCode>;

/** The codes that `isClusterError` and `isClientError` both take, with the same meaning. */
export type CommonErrorCode = keyof typeof BY_CLIENT_CODE;

const OWN_CODES: ReadonlyMap<string, ClusterErrorCode> = new Map(Object.entries(BY_CLIENT_CODE));

const RETRYABLE: ReadonlySet<ClusterErrorCode> = new Set<ClusterErrorCode>([
  'OVERLOADED',
  'TIMED_OUT',
  'NOT_LEADER',
  'TRANSFER_FAILED',
  'VERSION_NOT_SUPPORTED',
]);

/** The log entry at which a state machine threw. */
export interface FailedEntry {
  /** The same on every node; the option `skipEntries` takes it. */
  readonly id: string;
  readonly index: number;
  readonly term: number;
  /** The node that proposed it. */
  readonly origin: number;
  /** As the codec encoded it. */
  readonly command: Uint8Array;
}

/** What else there is to say about an error. */
export interface ClusterErrorDetails {
  /** Whether what was asked for may have happened, or may still happen; no when absent. */
  readonly indeterminate?: boolean;
  readonly cause?: unknown;
  readonly entry?: FailedEntry | undefined;
}

/** By it every copy of this package knows its errors: a program may have one and bring another. */
const MARK = Symbol.for('bellwether.ClusterError');

/**
 * An operating error of the runtime: the one class with which promises of a cluster reject, but for what
 * a query of the state machine throws. Resolved: done. Rejected: failed, unless `indeterminate`.
 */
export class ClusterError extends Error {
  readonly code: ClusterErrorCode;
  /** Whether what was asked for may have happened, or may still happen. */
  readonly indeterminate: boolean;
  /** Whether the same may succeed later, here. What is indeterminate may then happen twice. */
  readonly retryable: boolean;
  /** With STATE_MACHINE_FAILED, when a command was the cause. Not enumerable: it holds user data. */
  declare readonly entry?: FailedEntry;

  constructor(code: ClusterErrorCode, message: string, details: ClusterErrorDetails = {}) {
    const { indeterminate = false, cause, entry } = details;
    super(message, cause === undefined ? undefined : { cause });
    this.name = code === 'ABORTED' ? 'AbortError' : 'ClusterError';
    this.code = code;
    this.indeterminate = indeterminate;
    this.retryable = RETRYABLE.has(code);
    Object.defineProperty(this, MARK, { value: true });
    if (entry !== undefined) Object.defineProperty(this, 'entry', { value: entry });
  }
}

/**
 * Thrown by a state machine that refuses a command: whoever proposed it gets this very error (code
 * COMMAND_REJECTED), and all nodes go on. Throw it before anything is changed. Extend it to say more.
 */
export class CommandRejected extends ClusterError {
  constructor(message: string, options?: { readonly cause?: unknown }) {
    super('COMMAND_REJECTED', message, options);
    this.name = 'CommandRejected';
  }
}

/**
 * Narrows what was caught. It holds for errors of another copy of this package too, where `instanceof`
 * does not.
 *
 * @param codes any of which it has to be; none: any ClusterError
 */
export function isClusterError(
  error: unknown,
  ...codes: readonly (ClusterErrorCode | CommonErrorCode)[]
): error is ClusterError {
  if (!isMarked(error)) return false;
  return codes.length === 0 || codes.some((code) => (OWN_CODES.get(code) ?? code) === error.code);
}

const isMarked = (error: unknown): error is ClusterError =>
  typeof error === 'object' && error !== null && MARK in error;
