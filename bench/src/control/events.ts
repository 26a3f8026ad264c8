// What happens to the website. bench/README.md describes each event.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Pod } from './pod.ts';
import type { Layout, Site } from './site.ts';
import type { Visitors } from './visitors.ts';

export interface SiteEvent extends Layout {
  /** It uses much CPU time, so no other event runs beside it. */
  readonly isHeavy?: true;
  readonly run: (site: Site, visitors: Visitors) => Promise<unknown>;
}
type Run = SiteEvent['run'];

const OUTAGE_MS = 20_000;

const namesOf = (prefix: string, length: number): string[] =>
  Array.from({ length }, (_, at) => `${prefix}-${at}`);

const onAll = ({ pods }: Site, action: (pod: Pod) => Promise<unknown>): Promise<unknown> =>
  Promise.all(pods.map(action));

async function replace(pod: Pod): Promise<void> {
  await pod.stop();
  pod.start();
  await pod.untilReady();
}

async function dropPackets(site: Site, ms: number): Promise<void> {
  const heal = await site.dropPackets();
  await sleep(ms);
  await heal();
}

/** Lets a fault of `ms` begin while the daily cron job and a queue's job are running. */
function duringWork(fault: 'packets' | 'block', ms: number): Run {
  return async (site, visitors) => {
    const waitMs = ms + 6_000;
    const daily = { id: 'daily', waitMs };
    const at = new Date(Date.now() + 5_000);
    const pattern = `${at.getUTCSeconds()} ${at.getUTCMinutes()} ${at.getUTCHours()} * * *`;
    await onAll(site, (pod) => pod.ask('cron', pattern, daily));
    visitors.expect(daily, at.getTime());
    await site.podOf(daily.id);
    await visitors.put({ id: 'export', waitMs });
    await site.podOf('export');
    const ended = sleep(waitMs);
    // All pods block, so that it does not matter where each system has placed the work.
    if (fault === 'block') await onAll(site, (pod) => pod.ask('block', ms));
    else await visitors.withoutMajority(() => dropPackets(site, ms));
    await ended;
  };
}

/** The outage lasts until the returning pods are ready. */
function withoutTwo(outage: (site: Site, two: readonly Pod[]) => Promise<void>): Run {
  return (site, visitors) =>
    visitors.withoutMajority(async () => {
      await outage(site, site.pods.slice(1));
      await onAll(site, (pod) => pod.untilReady());
    });
}

/** Each crash waits a while for the job to return to the same pod. */
async function crashBesideJob(site: Site, visitors: Visitors): Promise<void> {
  await visitors.put({ id: 'export', waitMs: 10_000 });
  const pod = await site.podOf('export');
  const entries = (): number => site.entries.filter(({ id }) => id === 'export').length;
  for (let crash = 1; crash <= 3; crash += 1) {
    await pod.untilReady();
    for (let second = 0; second < 20 && entries() < crash; second += 1) await sleep(1_000);
    await sleep(2_000);
    await pod.crash('throw');
  }
}

/** One attempt is BullMQ's default. With more, it takes as many rollouts to use them up. */
function stopDuringJob(waitMs: number): Run {
  return async (site, visitors) => {
    await visitors.put({ id: 'export', waitMs, attempts: 1 });
    await replace(await site.podOf('export'));
  };
}

export const EVENTS = {
  'lost-machine': {
    hasSingleton: true,
    async run(site) {
      const restore = await site.loseMachine([await site.podOf('singleton')], 'redis');
      await sleep(OUTAGE_MS);
      await restore();
    },
  },
  'two-crash': {
    run: withoutTwo(async (_, two) => {
      await Promise.all(two.map((pod) => pod.kill()));
      await sleep(OUTAGE_MS);
      for (const pod of two) pod.start();
    }),
  },
  'two-lost': {
    run: withoutTwo(async (site, two) => {
      const restore = await site.loseMachine(two);
      await sleep(OUTAGE_MS);
      await restore();
    }),
  },
  'two-lost-restart': {
    run: withoutTwo(async (site, two) => {
      const restore = await site.loseMachine(two);
      await site.pods[0]!.crash('throw');
      await sleep(OUTAGE_MS);
      await restore();
    }),
  },
  'packets-short': { run: duringWork('packets', 1_500) },
  'packets-long': { run: duringWork('packets', OUTAGE_MS) },
  'blocked-pods': { run: duringWork('block', 3_000) },
  'blocked-alone': { isAlone: true, run: duringWork('block', 3_000) },
  'jobs-busy': {
    async run(site, visitors) {
      const jobs = namesOf('busy', 90).map((id) => ({ id, waitMs: 20, blockMs: 500 }));
      await Promise.all(jobs.map((job) => visitors.put(job, { queue: 'busy', queuedMs: 25_000 })));
      // If all pods blocked in step, none could notice that another is silent.
      for (const pod of site.pods) {
        await pod.ask('work', ['busy'], 10);
        await sleep(6_000);
      }
    },
  },
  'jobs-blocking': {
    async run(site, visitors) {
      await onAll(site, (pod) => pod.ask('loop', 'reports'));
      await visitors.put({ id: 'report', waitMs: 20, blockMs: 7_000 }, { queue: 'reports' });
      await sleep(7_000);
    },
  },
  'route-throws': { run: crashBesideJob },
  'route-exits': {
    hasSingleton: true,
    async run(site) {
      const pod = await site.podOf('singleton');
      await pod.crash('exit');
      await pod.kill();
      await sleep(OUTAGE_MS);
      pod.start();
    },
  },
  'stop-short-job': { run: stopDuringJob(25_000) },
  'stop-long-job': { run: stopDuringJob(65_000) },
  'stop-by-exit': {
    async run({ pods: [pod] }) {
      await pod!.ask('batches');
      await replace(pod!);
    },
  },
  rollout: {
    async run(site, visitors) {
      visitors.repeat((count) => visitors.put({ id: `upload-${count}` }, { afterMs: 8_000 }));
      for (const pod of site.pods) {
        await sleep(3_000);
        await replace(pod);
      }
    },
  },
  'memory-values': {
    isHeavy: true,
    heapMiB: 512,
    async run(_, visitors) {
      for (const it of namesOf('key', 300)) await visitors.visit('set', namesOf(it, 100), 1_000);
    },
  },
  'memory-jobs': {
    isHeavy: true,
    memoryMiB: 512,
    async run(site, visitors) {
      const options = { queue: 'images', queuedMs: 30_000 };
      for (const id of namesOf('image', 300)) await visitors.put({ id, bytes: 100_000 }, options);
      await onAll(site, (pod) => pod.ask('work', ['images']));
    },
  },
  'many-queues': {
    isHeavy: true,
    cores: 0.25,
    async run(site, visitors) {
      const queues = namesOf('tenant', 400);
      await onAll(site, (pod) => pod.ask('work', queues));
      await sleep(OUTAGE_MS);
      visitors.repeat((at) =>
        visitors.put({ id: `mail-${at}` }, { queue: queues[(at * 7) % 400]! }),
      );
      await visitors.withoutMajority(() => dropPackets(site, 6_000));
      await sleep(OUTAGE_MS);
    },
  },
} satisfies Record<string, SiteEvent>;
