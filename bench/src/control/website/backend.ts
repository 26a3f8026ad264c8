import type { RequestListener, Server } from 'node:http';

export interface Job {
  readonly id: string;
  /** It awaits for this long, and then blocks the event loop for `blockMs`. */
  readonly waitMs?: number;
  readonly blockMs?: number;
  /** Default: that of the system. */
  readonly attempts?: number;
  /** The size of its payload. */
  readonly bytes?: number;
}

export type Perform = (job: Job, signal?: AbortSignal) => Promise<void>;

/** What the website needs from Bellwether, or from BullMQ and Redis. */
export interface Backend {
  /** Answers the paths below /ops. */
  readonly probes: RequestListener;
  put(queue: string, job: Job): Promise<unknown>;
  /** Counts the jobs that may still run. */
  size(queue: string): Promise<number>;
  set(key: string, value: string): Promise<unknown>;
  work(queue: string, concurrency: number): void;
  /** Takes one job after the other, in the simplest way that the system offers. */
  loop(queue: string): void;
  cron(pattern: string, job: Job): Promise<unknown> | void;
  singleton(run: (signal: AbortSignal) => Promise<void>): void;
  /** The graceful shutdown. */
  close(server: Server): Promise<void>;
}
