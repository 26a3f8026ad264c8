import type { StorageErrorCode } from '@bellwether/storage';

/**
 * Codes of operational errors. Programming errors fail assertions instead.
 *
 * - BAD_OPTIONS: an option is unknown or invalid; the message lists every problem.
 * - LISTEN_FAILED: the peer address cannot be bound.
 * - DATA_DIR_FAILED: the data directory cannot be created, read or written; `cause` is the system
 *   error.
 * - PEER_PROTOCOL: a peer violated the protocol.
 * - STOPPED: this node was stopped.
 * - OUTCOME_UNKNOWN: this node caught up from a snapshot that may contain the command, or a script
 *   lost its replica during a write.
 * - PROPOSAL_TOO_LARGE: the command exceeds the size limit.
 * - OVERLOADED: too many requests are pending on this node; await `untilRoom` and retry.
 * - ABORTED, TIMED_OUT: the caller's signal aborted, or its timeout expired.
 * - BAD_COMMAND: the codec cannot encode the command.
 * - COMMAND_REJECTED: the state machine rejected the command, identically on every node.
 * - VERSION_NOT_SUPPORTED: the command needs a newer state machine than some member has.
 * - LEADERSHIP_LOST: the term that the operation was tied to has ended.
 * - NO_QUERY: the state machine has no `query` method.
 * - NO_LEASES: a lease read was requested, but leases are disabled.
 * - NO_GROUP: the group does not exist, or has no replica on this node.
 * - NOT_LEADER: the operation requires the leader; the message names it.
 * - TRANSFER_FAILED: leadership was not transferred to the target.
 * - MEMBERS_REFUSED: the membership change is not allowed; the message gives the reason.
 * - STATE_MACHINE_FAILED: the local state machine threw; the node has stopped.
 * - STATE_DAMAGED: the files of the local durable state machine are damaged or missing.
 * - DIVERGED: the local state machine differed from the majority, repeatedly or with `selfRepair`
 *   off; the node has stopped.
 * - CONSENSUS_FAILED: the local log or disk failed; the node has stopped. See `cause`.
 * - BAD_BACKUP: the file is not a backup, is damaged, or is the wrong kind of backup.
 * - BACKUP_FAILED: a backup could not be taken, written or read; an existing file is unchanged.
 * - RECOVERY_REFUSED: the directories hold no usable data, or data from several histories.
 * - WRONG_SECRET: a discovered replica has another secret, or does not trust this one's certificate.
 * - NO_MAJORITY: a cluster formed by discovery has lost a majority of its voters.
 * - CLUSTER_RESTARTED: it continues from its survivors, and may have lost the latest writes.
 * - SPLIT_CLUSTER: discovery has found a second cluster of the same application. The message says
 *   which one continues, and where the state of the other is. Also the cause of the failure of a
 *   node that had started alone on an empty disk, and rejoins its cluster at its next start.
 * - WITNESS_FAILED: the witness does not answer or refuses, or its record is lost or another's.
 * - UNREACHABLE: a script has found no replica that serves it; the message says what each answered.
 * - CLOCK_SKEW: the wall clocks of an application's replicas disagree, or one has jumped.
 * - OUTBOX_STUCK: items of committed transactions wait for their queue; `cause` says why.
 * - QUEUE_FULL: an application's queue has `itemsMax` items; nothing was added.
 * - ITEM_FAILED: a run of a queue's item has failed; `cause` is what its function threw.
 * - HELD_BACK: a singleton or cron job waits, because it may have crashed a replica.
 * - DEADLOCK: nested locks or semaphores wait for each other; the message names them.
 * - `locked`, `wrongCluster`, `wrongNode`, `corruptSegment` and the other storage codes: this node
 *   cannot use the data directory. The message gives the remedy, and `cause` the file and offset.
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
  | 'STATE_DAMAGED'
  | 'DIVERGED'
  | 'CONSENSUS_FAILED'
  | 'BAD_BACKUP'
  | 'BACKUP_FAILED'
  | 'RECOVERY_REFUSED'
  | 'WRONG_SECRET'
  | 'NO_MAJORITY'
  | 'CLUSTER_RESTARTED'
  | 'SPLIT_CLUSTER'
  | 'WITNESS_FAILED'
  | 'UNREACHABLE'
  | 'CLOCK_SKEW'
  | 'OUTBOX_STUCK'
  | 'QUEUE_FULL'
  | 'ITEM_FAILED'
  | 'HELD_BACK'
  | 'DEADLOCK'
  | StorageErrorCode;

/** Maps the client's error codes to their equivalents here. */
const BY_CLIENT_CODE = {
  aborted: 'ABORTED',
  badArguments: 'BAD_OPTIONS',
  closed: 'STOPPED',
  operationTimeout: 'TIMED_OUT',
  tooLarge: 'PROPOSAL_TOO_LARGE',
  tooMany: 'OVERLOADED',
} as const satisfies Record<string, ClusterErrorCode>;

/** Codes that both `isClusterError` and `isClientError` accept, with the same meaning. */
export type CommonErrorCode = keyof typeof BY_CLIENT_CODE;

const OWN_CODES: ReadonlyMap<string, ClusterErrorCode> = new Map(Object.entries(BY_CLIENT_CODE));

const RETRYABLE: ReadonlySet<ClusterErrorCode> = new Set<ClusterErrorCode>([
  'OVERLOADED',
  'QUEUE_FULL',
  'TIMED_OUT',
  'NOT_LEADER',
  'TRANSFER_FAILED',
  'UNREACHABLE',
  'VERSION_NOT_SUPPORTED',
]);

/** The log entry at which a state machine threw. */
export interface FailedEntry {
  /** Identical on every node. Pass it to the `skipEntries` option to skip the entry. */
  readonly id: string;
  readonly index: number;
  readonly term: number;
  /** The node that proposed it. */
  readonly origin: number;
  /** The encoded command. */
  readonly command: Uint8Array;
}

/** Optional details of a ClusterError. */
export interface ClusterErrorDetails {
  /** True if the operation may have taken effect, or may still do so. Default: false. */
  readonly indeterminate?: boolean;
  readonly cause?: unknown;
  readonly entry?: FailedEntry | undefined;
}

/**
 * Brands errors, so that they are recognized even if a program loads two copies of this package.
 */
const MARK = Symbol.for('bellwether.ClusterError');

/**
 * An operational error. A cluster's promises reject only with this class, except for errors that
 * the state machine's `query` throws. The operation had no effect, unless `indeterminate` is set.
 */
export class ClusterError extends Error {
  readonly code: ClusterErrorCode;
  /** True if the operation may have taken effect, or may still do so. */
  readonly indeterminate: boolean;
  /** True if a retry on this node may succeed. An indeterminate operation may then run twice. */
  readonly retryable: boolean;
  /** The command that caused STATE_MACHINE_FAILED. Not enumerable, because it holds user data. */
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
 * Thrown by a state machine to reject a command. The proposer receives this same error (code
 * COMMAND_REJECTED), and all nodes continue. Throw it before changing any state. Subclass it to add
 * details.
 */
export class CommandRejected extends ClusterError {
  constructor(message: string, options?: { readonly cause?: unknown }) {
    super('COMMAND_REJECTED', message, options);
    this.name = 'CommandRejected';
  }
}

/**
 * Thrown by a durable state machine whose local files are damaged (code STATE_DAMAGED). The node
 * replaces them with a peer's state, or stops with this code if it has no peer.
 */
export class StateDamaged extends ClusterError {
  constructor(message: string, options?: { readonly cause?: unknown }) {
    super('STATE_DAMAGED', message, options);
    this.name = 'StateDamaged';
  }
}

/**
 * Type guard for caught errors. Unlike `instanceof`, it also recognizes errors from another copy of
 * this package.
 *
 * @param codes the codes to match; if empty, any ClusterError matches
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
