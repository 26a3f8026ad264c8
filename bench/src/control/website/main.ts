// The website in one pod. Its argument is a `WebsitePlan` as JSON.
import { createServer, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Entry, record } from '../ledger.ts';
import type { Backend, Job } from './backend.ts';
import type { BellwetherPlan } from './on-bellwether.ts';

export interface WebsitePlan {
  readonly pod: number;
  readonly port: number;
  readonly ledger: string;
  readonly backend: BellwetherPlan | { readonly redis: string };
  readonly hasSingleton: boolean;
}

const CONCURRENCY = 10;
const BEAT_MS = 100;
const BATCH_MS = 50;

const plan = JSON.parse(process.argv[2]!) as WebsitePlan;
const note = (type: Entry['type'], id: string): void =>
  record(plan.ledger, { type, id, pod: plan.pod, atMs: Date.now() });

/** Uses no CPU, which the pods share here but would not on separate machines. */
const block = (ms: number): unknown =>
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

async function perform({ id, waitMs, blockMs }: Job, signal?: AbortSignal): Promise<void> {
  note('start', id);
  if (waitMs !== undefined) await sleep(waitMs, undefined, { signal });
  if (blockMs !== undefined) block(blockMs);
  note('done', id);
}

async function beat(signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    note('beat', 'singleton');
    await sleep(BEAT_MS);
  }
}

/** Replaces the graceful shutdown with that of a program that exits between two batches. */
async function runBatches(): Promise<void> {
  let isStopping = false;
  process.once('SIGTERM', () => (isStopping = true)).off('SIGTERM', shutDown);
  for (let batch = 1; ; batch += 1) {
    if (isStopping) process.exit(0);
    await perform({ id: `batch-${batch}`, waitMs: BATCH_MS });
  }
}

function shutDown(): void {
  void backend.close(server).then(() => process.exit(0));
}

const backend: Backend =
  'redis' in plan.backend
    ? (await import('./on-bullmq.ts')).openBullMq(plan.backend.redis, perform)
    : await (await import('./on-bellwether.ts')).openBellwether(plan.backend, perform);

/** A request's body is the array of its route's arguments. */
const routes = {
  page: () => 'Welcome',
  async put(queue: string, job: Job, afterMs = 0) {
    if (afterMs > 0) await sleep(afterMs);
    const filled = { ...job, payload: 'x'.repeat(job.bytes ?? 0) };
    await backend.put(queue, filled);
  },
  async set(keys: readonly string[], bytes: number) {
    await Promise.all(keys.map((key) => backend.set(key, 'x'.repeat(bytes))));
  },
  size: (queue: string) => backend.size(queue),
  work: (queues: readonly string[], concurrency = 1) =>
    queues.forEach((queue) => backend.work(queue, concurrency)),
  loop: (queue: string) => backend.loop(queue),
  cron: async (pattern: string, job: Job) => void (await backend.cron(pattern, job)),
  batches: () => void runBatches(),
  block,
  exit: () => void setImmediate(() => process.exit(0)),
  throw() {
    setImmediate(() => {
      throw new Error('a bug in a route');
    });
  },
};
export type Routes = typeof routes;

async function answer(request: IncomingMessage): Promise<unknown> {
  const route = routes[request.url!.slice(1) as keyof Routes] as (...args: unknown[]) => unknown;
  return route(...((await json(request)) as unknown[]));
}

const server = createServer((request, response) => {
  if (request.url!.startsWith('/ops/')) return backend.probes(request, response);
  answer(request).then(
    (result) => response.end(JSON.stringify(result ?? null)),
    (error: unknown) => response.writeHead(500).end(String(error)),
  );
}).listen(plan.port);

backend.work('jobs', CONCURRENCY);
if (plan.hasSingleton) backend.singleton(beat);
process.once('SIGTERM', shutDown);
