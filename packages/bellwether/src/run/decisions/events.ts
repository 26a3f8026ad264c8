/* The inputs and outputs of `Decider`. */
import type { Candidate, Obstacle } from './standing.ts';

/** The cluster as one replica sees it. It may be stale. */
export interface View {
  /** Oldest first. It includes this replica, as the others see it. */
  readonly candidates: readonly Candidate[];
  /** A request to move the program from the holder of `tenure` to the replica `to`. */
  readonly switchover?: { readonly tenure: number; readonly to: string } | undefined;
  /** False after a long time without a majority. */
  readonly isConnected: boolean;
  /** Just after an outage, the replica that had the program may not be listed again yet. */
  readonly isIncomplete?: boolean;
  /** The replicas that must stay for a majority when the others stop. */
  readonly stayingMin: number;
}

export type RunEvent =
  | { readonly type: 'view'; readonly view: View }
  /** `dueMs` has come. */
  | { readonly type: 'tick' }
  /** A stop signal. */
  | { readonly type: 'stop' }
  /** A further stop signal, or a fatal error of the replica. */
  | { readonly type: 'force' }
  | { readonly type: 'disk'; readonly hasFault: boolean }
  | { readonly type: 'data'; readonly obstacle: Obstacle | undefined }
  | { readonly type: 'acquired'; readonly tenure: number }
  /** The lease has ended, and the program's processes are frozen. */
  | { readonly type: 'expiring' }
  /** They run again under a new lock, because no other replica has started the program. */
  | { readonly type: 'continued'; readonly tenure: number }
  /** They must never run again. */
  | { readonly type: 'replaced' }
  | { readonly type: 'released' }
  | { readonly type: 'started'; readonly token: number }
  | { readonly type: 'ready' }
  /** The program could not be started, has exited, or has failed a check. */
  | { readonly type: 'failed'; readonly failure: Failure }
  /** The requests that the latest `drain` or `settle` waits for have ended. */
  | { readonly type: 'drained' }
  /** No process of the program is left. It follows every `terminate`. */
  | { readonly type: 'ended'; readonly exitCode: number };

export interface Failure {
  /** Completes "the program ...". */
  readonly message: string;
  readonly exitCode: number;
  /** It was not ready in time, so the next start gets more. */
  readonly isTimeout?: boolean;
}

/** The time for a start, and that for one that keeps working. */
export interface StartTimes {
  readonly timeoutMs: number;
  readonly workingMs: number;
}

/** Why the program is stopped. */
export type Cause =
  | { readonly type: 'leaving' | 'switchover' | 'diskFault' | 'shutdown' | 'expiring' }
  | { readonly type: 'failed'; readonly failure: Failure };

export type Effect =
  /** Queue for the lock, or leave the queue. A lock that arrives nevertheless is reported. */
  | { readonly type: 'acquire' | 'withdraw' }
  | ({ readonly type: 'start' } & StartTimes)
  /** Take the lock anew for a frozen program, until `terminate`. It ends in `continued` or `replaced`. */
  | { readonly type: 'reclaim' }
  /** Report a failure after which the program starts here again. */
  | { readonly type: 'backOff'; readonly delayMs: number }
  /** Hold new requests, and wait for the others. */
  | { readonly type: 'drain'; readonly cause: Cause }
  /** Serve new requests again, and wait for those that have outlasted the drain. */
  | { readonly type: 'settle' }
  /** Send the stop signal, kill a frozen program, or cancel a start that has no process yet. */
  | { readonly type: 'terminate'; readonly cause: Cause; readonly timeoutMs: number }
  | { readonly type: 'kill' }
  /** Without a cause, the program has not been started under this lock. */
  | { readonly type: 'release'; readonly cause: Cause | undefined }
  | { readonly type: 'exit'; readonly exitCode: number };
