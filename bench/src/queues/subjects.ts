// The queues under test, behind one interface. The other benchmarks' replicas load none of them.
import type { App } from 'bellwether';
import type * as Recipes from 'bellwether/recipes';

export type SubjectSpec =
  { readonly kind: 'work' | 'recipe' } | { readonly kind: 'bullmq'; readonly port: number };

export interface Subject {
  put(value: number): Promise<unknown>;
  putMany(values: readonly number[]): Promise<unknown>;
  /** Starts consumers, and returns the function that stops them. */
  work(run: (value: number) => void, concurrency: number): Promise<() => Promise<unknown>>;
  /** Counts the items that are neither done nor failed. */
  size(): Promise<number>;
}

const NAME = 'jobs';
/** Leaves room above the largest backlog. */
const ITEMS_MAX = 2_000_000;

function openWork(app: App): Subject {
  const queue = app.queue<number>(NAME, { itemsMax: ITEMS_MAX });
  return {
    put: (value) => queue.put(value),
    putMany: (values) => queue.putMany(values.map((value) => ({ value }))),
    async work(run, concurrency) {
      const worker = queue.work(({ value }) => run(value), { concurrency });
      return () => worker.stop();
    },
    async size() {
      const { waiting, running, delayed, suspects } = await queue.status();
      return waiting + running + delayed + suspects;
    },
  };
}

async function openRecipe({ client }: App, entry: URL): Promise<Subject> {
  const { Queue } = (await import(new URL('recipes.js', entry).href)) as typeof Recipes;
  const queue = new Queue(client, `/${NAME}`);
  await queue.size();
  return {
    put: (value) => queue.put(String(value)),
    putMany(values) {
      const multi = client.multi();
      const prefix = `/${NAME}/entries/entry-100-`;
      for (const value of values) multi.create(prefix, String(value), { sequential: true });
      return multi.commit();
    },
    async work(run, concurrency) {
      const stopping = new AbortController();
      const { signal } = stopping;
      const onError = (error: Error & { readonly code?: string }): void => {
        if (!signal.aborted && error.code !== 'lost') throw error;
      };
      const consumers = Array.from({ length: concurrency }, async () => {
        while (!signal.aborted) {
          await queue.use(({ data }) => run(Number(data.toString())), { signal }).catch(onError);
        }
      });
      return () => {
        stopping.abort();
        return Promise.all(consumers);
      };
    },
    size: () => queue.size(),
  };
}

async function openBullMq(port: number): Promise<Subject> {
  const { Queue, Worker } = await import('bullmq');
  const connection = { host: '127.0.0.1', port };
  const defaultJobOptions = { removeOnComplete: true };
  const queue = new Queue<number>(NAME, { connection, defaultJobOptions });
  return {
    put: (value) => queue.add('job', value),
    putMany: (values) => queue.addBulk(values.map((data) => ({ name: 'job', data }))),
    async work(run, concurrency) {
      const options = { connection, concurrency };
      const worker = new Worker<number>(NAME, async ({ data }) => run(data), options);
      await worker.waitUntilReady();
      return () => worker.close();
    },
    size: () => queue.getJobCountByTypes('waiting', 'active'),
  };
}

/** @param entry the module that `app` is from. A recipe must be from the same bundle as its client. */
export async function openSubject(app: App, spec: SubjectSpec, entry: URL): Promise<Subject> {
  if (spec.kind === 'bullmq') return openBullMq(spec.port);
  return spec.kind === 'work' ? openWork(app) : openRecipe(app, entry);
}
