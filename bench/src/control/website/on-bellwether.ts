import { pathToFileURL } from 'node:url';
import type * as Bellwether from 'bellwether';
import type { Backend, Job, Perform } from './backend.ts';

/** @param library the bundle of any checkout */
export async function openBellwether(library: string, perform: Perform): Promise<Backend> {
  const { joinCluster } = (await import(pathToFileURL(library).href)) as typeof Bellwether;
  const app = await joinCluster();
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
      server.close();
      await app.close();
    },
  };
}
