import type { HistogramData } from './histogram.ts';
import type { Load } from './loads.ts';

/** One session that a client process opens. */
export interface SessionPlan {
  /** Zero-based index among all sessions of the load. */
  readonly id: number;
  /** host:port */
  readonly host: string;
  readonly tls: boolean;
}

/** From the benchmark to a client process, which answers each with one `FromClient`. */
export type ToClient =
  | { readonly type: 'prepare'; readonly load: Load; readonly sessions: readonly SessionPlan[] }
  | { readonly type: 'start' }
  | { readonly type: 'stop' };

/** The counts of one client process between start and stop. */
export interface ClientResult {
  readonly type: 'result';
  readonly acknowledged: number;
  readonly errors: number;
  readonly elapsedMs: number;
  /** CPU time used by the client process. */
  readonly cpuUs: number;
  readonly histogram: HistogramData;
}

export type FromClient =
  | { readonly type: 'prepared' }
  | { readonly type: 'started' }
  | { readonly type: 'failed'; readonly reason: string }
  | ClientResult;
