import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { SiteEvent } from './events.ts';
import { type Figures, figuresOf } from './figures.ts';
import { WAIT_MS_MAX } from './pod.ts';
import { Site, type System } from './site.ts';
import { Visitors } from './visitors.ts';

/** The traffic before and after an event. */
const MARGIN_MS = 3_000;
const POLL_MS = 500;

/** Sites start one at a time, because a start takes CPU time from the events that are running. */
let starting: Promise<unknown> = Promise.resolve();

/** Gives one event to a new website. */
export async function runRound(
  system: System,
  event: SiteEvent,
  directory: string,
): Promise<Figures> {
  mkdirSync(directory, { recursive: true });
  const site = new Site(system, event, directory);
  const visitors = new Visitors(site.pods);
  try {
    await (starting = starting.then(() => site.start()));
    visitors.repeat(() => visitors.visit('page'));
    visitors.repeat((count) => visitors.put({ id: `order-${count}` }));
    await sleep(MARGIN_MS);
    const startMs = Date.now();
    await event.run(site, visitors);
    await sleep(MARGIN_MS);
    await visitors.stop();
    await untilEmpty(site, visitors.queues);
    const { visits, dueMs, outages } = visitors;
    writeFileSync(join(directory, 'requests'), visits.map((it) => JSON.stringify(it)).join('\n'));
    return figuresOf({ visits, dueMs, outages, entries: site.entries, startMs, endMs: Date.now() });
  } finally {
    await visitors.stop();
    await site.destroy();
  }
}

/** Gives up after a while, because a job may be repeated or held back for ever. */
async function untilEmpty({ pods }: Site, queues: ReadonlySet<string>): Promise<void> {
  const untilMs = Date.now() + WAIT_MS_MAX;
  for (const queue of queues) {
    while (Date.now() < untilMs) {
      const pod = pods.find(({ isReady }) => isReady);
      if ((await pod?.ask('size', queue).catch(() => undefined)) === 0) break;
      await sleep(POLL_MS);
    }
  }
}
