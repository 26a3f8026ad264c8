import { Worker, type WorkerOptions } from 'node:worker_threads';

/** Starts consensus-thread.ts in a worker. */
export function startThread(options: WorkerOptions): Worker {
  return new Worker(new URL('../consensus-thread.js', import.meta.url), options);
}
