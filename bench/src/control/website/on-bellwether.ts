import { pathToFileURL } from 'node:url';
import type * as Bellwether from 'bellwether';
import type { Backend, Job, Perform } from './backend.ts';

export interface BellwetherPlan {
  /** The bundle of any checkout. */
  readonly library: string;
  /** The website starts and stops as the guides of 0.4.0 teach, which has no `startWaitMs`. */
  readonly hasOldGuides: boolean;
}

export async function openBellwether(plan: BellwetherPlan, perform: Perform): Promise<Backend> {
  const { library, hasOldGuides } = plan;
  const options: object = hasOldGuides ? {} : { startWaitMs: 5_000 };
  const { joinCluster } = (await import(pathToFileURL(library).href)) as typeof Bellwether;
  const app = await joinCluster(options);
  let isClosing = false;
  const loop = async (queue: Bellwether.AppQueue<Job>): Promise<void> => {
    for (;;) {
      await queue.use(({ value, signal }) => perform(value, signal)).catch(console.error);
      if (isClosing) return;
    }
  };
  return {
    probes: app.handler,
    put: (queue, job) => app.queue(queue).put(job, { attempts: job.attempts }),
    size: (queue) => app.queue(queue).size(),
    set: (key, value) => app.map('values').set(key, value),
    work(queue, concurrency) {
      app.queue<Job>(queue).work(({ value, signal }) => perform(value, signal), { concurrency });
    },
    loop: (queue) => void loop(app.queue(queue)),
    cron: (pattern, job) => void app.cron(job.id, pattern, ({ signal }) => perform(job, signal)),
    singleton: (run) => void app.singleton('importer', ({ signal }) => run(signal)),
    async close(server) {
      isClosing = true;
      setTimeout(() => server.closeAllConnections(), 5_000);
      const closed = new Promise((resolve) => server.close(resolve));
      if (!hasOldGuides) await closed;
      await app.close();
    },
  };
}
