import { once } from 'node:events';
import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';
import { Mutex } from 'redis-semaphore';
import type { Backend, Job, Perform } from './backend.ts';

/** The website listens and is ready without waiting for Redis. */
export function openBullMq(host: string, perform: Perform): Backend {
  // BullMQ's workers require this setting.
  const connection = new Redis({ host, maxRetriesPerRequest: null }).on('error', console.error);
  const queues = new Map<string, Queue<Job>>();
  const workers: Worker<Job>[] = [];
  const queueOf = (name: string): Queue<Job> => {
    if (!queues.has(name)) {
      queues.set(name, new Queue<Job>(name, { connection }).on('error', console.error));
    }
    return queues.get(name)!;
  };
  const work = (queue: string, concurrency = 1): void => {
    const options = { connection, concurrency };
    const worker = new Worker<Job>(queue, (job, _, signal) => perform(job.data, signal), options);
    workers.push(worker.on('error', console.error));
  };
  return {
    probes: (_, response) => void response.end(),
    put: (queue, job) => queueOf(queue).add('job', job, { attempts: job.attempts ?? 0 }),
    size: (queue) => queueOf(queue).getJobCountByTypes('waiting', 'active', 'delayed'),
    set: (key, value) => connection.hset('values', key, value),
    work,
    loop: work,
    cron(pattern, data) {
      work(data.id);
      return queueOf(data.id).upsertJobScheduler(data.id, { pattern }, { data });
    },
    singleton: (run) => void runAlone(connection, run),
    async close(server) {
      await Promise.all([once(server.close(), 'close'), ...workers.map((it) => it.close())]);
    },
  };
}

/** BullMQ has no singletons, so this uses the mutex of the lock benchmark. */
async function runAlone(redis: Redis, run: (signal: AbortSignal) => Promise<void>): Promise<void> {
  for (;;) {
    const lost = new AbortController();
    const mutex = new Mutex(redis, 'importer', { onLockLost: () => lost.abort() });
    if (await mutex.tryAcquire()) await run(lost.signal);
  }
}
