import type { HistogramData } from './histogram.ts';

/** One session that a client process opens. */
export interface SessionPlan {
  /** Zero-based index among all sessions of the load. */
  readonly id: number;
  /** host:port */
  readonly host: string;
  readonly tls: boolean;
}

/** The counts of one client process between start and stop. */
export interface ClientResult {
  readonly acknowledged: number;
  readonly errors: number;
  readonly elapsedMs: number;
  /** CPU time used by the client process. */
  readonly cpuUs: number;
  readonly histogram: HistogramData;
}
