/* `isHeld` has one form in every kind of hold, and the two mistakes that would stay true throw. */
import { expect, it, onTestFinished } from 'vitest';
import { type App, joinCluster } from '../../src/app/index.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { gate } from './replicas.ts';

type Work = (held: { readonly isHeld: boolean }) => unknown;

const HOLDS: Record<string, (app: App, work: Work) => unknown> = {
  lock: (app, work) => app.lock('l').use(work),
  semaphore: (app, work) => app.semaphore('s', 2).use(work),
  singleton: (app, work) => app.singleton('s', work),
  'cron job': (app, work) => app.cron('c', '* * * * * *', work),
  worker: (app, work) => app.queue('q').work(work),
  'taken item': (app, work) => app.queue('q').use(work),
};

it.for(Object.entries(HOLDS))('is a property of a %s', async ([, hold]) => {
  const app = await joinCluster({ dataDir: scratchDirectory(), log: false, closeOnSignals: false });
  onTestFinished(() => app.close());
  await app.queue('q').put(1);
  await expect(async () => hold(app, ({ isHeld }) => isHeld)).rejects.toThrow(
    'read hold.isHeld each time',
  );
  const seen = gate<unknown>();
  await hold(app, (held) => seen.open(held.isHeld));
  expect(await seen.opened).toBe(true);
});
