/*
 * The history of client requests and responses. The format is independent of the simulator and of
 * any client, so the same code checks histories of real processes.
 */

/** `done`: answered, perhaps with an error. `failed`: not executed. `indeterminate`: unknown. */
export type Outcome = 'done' | 'failed' | 'indeterminate';

interface Recorded {
  /** The client. Its requests are ordered, and it may have several sessions in succession. */
  readonly client: number;
  /** The client's session at the time. */
  readonly session: number;
  /** Times of the request and of the response or abandonment, on one clock for all clients. */
  readonly invokedMs: number;
  readonly endedMs: number;
}

/** One part of a write; most writes have one, a multi has several. */
export interface Change {
  readonly action: 'create' | 'set' | 'delete';
  /** As requested; for a sequential znode, without its number. */
  readonly path: string;
  /** Unique in the history, except among the parts of one multi; '' for a delete. */
  readonly value: string;
  /** -1 matches any version. */
  readonly expectedVersion: number;
  readonly kind: 'persistent' | 'ephemeral' | 'sequential';
  /** The resulting path and version, if known. */
  readonly made?: { readonly path: string; readonly version: number };
}

export interface WriteRecord extends Recorded {
  readonly type: 'write';
  readonly changes: readonly Change[];
  readonly outcome: Outcome;
  /** ZooKeeper's error code if the outcome is `done`; 0 if the write was applied. */
  readonly error: number;
  /** The reply's zxid, which is the write's own if it was applied; 0 without a reply. */
  readonly zxid: number;
}

/** A znode as a reply showed it. */
export interface SeenZnode {
  /** Undefined if the reply has no data, as for exists. */
  readonly value: string | undefined;
  readonly version: number;
  readonly czxid: number;
  readonly mzxid: number;
  /** Session of an ephemeral, 0 otherwise. */
  readonly owner: number;
}

export interface ReadRecord extends Recorded {
  readonly type: 'read';
  readonly path: string;
  /** A `linearizable` read follows a sync, and counts as invoked when the sync was. */
  readonly guarantee: 'sequential' | 'linearizable';
  /** The zxid of the server that answered. */
  readonly zxid: number;
  /** Undefined if the znode does not exist, or only its children were requested. */
  readonly seen: SeenZnode | undefined;
  /** The child names, if they were requested. */
  readonly children: readonly string[] | undefined;
  /** The kind of watch that the read set. */
  readonly watch: 'none' | 'data' | 'children';
}

export interface EventRecord extends Recorded {
  readonly type: 'event';
  readonly path: string;
  readonly watch: 'data' | 'children';
}

/** `closed`: the client's close was acknowledged. `lost`: the server reported it as expired. */
export interface SessionRecord extends Recorded {
  readonly type: 'session';
  readonly what: 'opened' | 'resumed' | 'closed' | 'lost';
  /** The reply's zxid; 0 without a reply. */
  readonly zxid: number;
}

/** In the order in which each client received them. */
export type HistoryRecord = WriteRecord | ReadRecord | EventRecord | SessionRecord;

/** Thrown for a history that no correct cluster can produce. */
export class OracleError extends Error {
  readonly promise: ClientPromise;

  constructor(promise: ClientPromise, what: string) {
    super(what);
    this.name = 'OracleError';
    this.promise = promise;
  }
}

/** The guarantees to clients that the oracle checks. */
export const PROMISES = [
  'clientOrder',
  'oneHistory',
  'appliedOnce',
  'refusedIsUndone',
  'readsSeeTheirState',
  'realTimeOrder',
  'linearizable',
  'sequences',
  'ephemerals',
  'watches',
] as const;
export type ClientPromise = (typeof PROMISES)[number];
