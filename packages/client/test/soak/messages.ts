import type { Judge } from '../../src/testing/judge.ts';

export interface WorkerOptions {
  readonly servers: string;
  /** Indexes of its clients. */
  readonly indexes: readonly number[];
  readonly clients: number;
  readonly sessionTimeoutMs: number;
  readonly pauseMs: number;
  readonly seed: number;
}

/** A worker's resource usage after a garbage collection. */
export interface WorkerReport {
  readonly heapBytes: number;
  /** Counts of sockets, timers and other resources, by type. */
  readonly resources: Readonly<Record<string, number>>;
  readonly watches: number;
  readonly pendingRequests: number;
  readonly listeners: number;
  readonly sessions: number;
}

/** A request to a worker. */
export type Question =
  | { readonly ask: 'play'; readonly options: WorkerOptions }
  | { readonly ask: 'cut' | 'heal'; readonly index: number }
  /** Steps by client and role. */
  | { readonly ask: 'progress' }
  | { readonly ask: 'problems' }
  | { readonly ask: 'settle'; readonly withinMs: number }
  | { readonly ask: 'report' }
  /** Stops the roles, but keeps the clients open. */
  | { readonly ask: 'rest' }
  /** Closes the clients, after which the process must exit on its own. */
  | { readonly ask: 'close' };

/** To a worker: a request, or a reply from the judge. */
export type ToWorker =
  | { readonly type: 'question'; readonly id: number; readonly question: Question }
  | { readonly type: 'judged'; readonly id: number; readonly result: unknown };

/** From a worker: a reply, or a call to the judge. */
export type FromWorker =
  | { readonly type: 'answer'; readonly id: number; readonly result: unknown }
  | {
      readonly type: 'judge';
      readonly id: number;
      readonly method: keyof Judge;
      readonly args: readonly unknown[];
    };
