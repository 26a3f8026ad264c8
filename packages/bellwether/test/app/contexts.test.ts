/* Each callback sees the AsyncLocalStorage of its own caller, whichever request causes its call. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { once } from 'node:events';
import { expect, it, onTestFinished } from 'vitest';
import { joinCluster } from '../../src/app/index.ts';
import { openDatabase } from '../../src/sqlite.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { gate } from './replicas.ts';

const tenant = new AsyncLocalStorage<string>();
const TENANTS = ['ada', 'ben', 'cleo'];

async function start() {
  const app = await joinCluster({ dataDir: scratchDirectory(), log: false, closeOnSignals: false });
  onTestFinished(() => app.close());
  const db = await openDatabase({ app, name: 'shop', migrations: ['CREATE TABLE t (v)'] });
  return { app, db };
}

/** Begins the calls of all tenants in one turn, and resolves with the tenant that each has seen. */
const seenBy = (call: (report: () => void, own: string) => unknown): Promise<unknown[]> =>
  Promise.all(
    TENANTS.map(async (own) => {
      const seen = gate<unknown>();
      await tenant.run(own, call, () => seen.open(tenant.getStore()), own);
      return seen.opened;
    }),
  );

it('holds for the functions of calls', async () => {
  const { app, db } = await start();
  const map = app.map('m');
  const calls: Record<string, Parameters<typeof seenBy>[0]> = {
    update: (report, own) => map.update(own, report as () => undefined),
    sharedKey: (report) => map.update('shared', report as () => undefined),
    lock: (report) => app.lock('l').use(report),
    semaphore: (report) => app.semaphore('s', 1).use(report, { timeoutMs: 10_000 }),
    take: (report) => Promise.all([app.queue('q').use(report), app.queue('q').put(1)]),
    transaction: (report) => db.transaction(report),
    singleton: (report, own) => app.singleton(own, report),
    cron: (report, own) => app.cron(own, '* * * * * *', report),
    worker: (report, own) => {
      app.queue(own).work(report);
      return tenant.run('another', () => app.queue(own).put(1));
    },
  };
  const seen: Record<string, unknown> = {};
  for (const [name, call] of Object.entries(calls)) seen[name] = await seenBy(call);
  expect(seen).toEqual(Object.fromEntries(Object.keys(calls).map((name) => [name, TENANTS])));
});

it('holds for listeners', async () => {
  const { app, db } = await start();
  const map = app.map('m');
  const listeners = [
    seenBy((report) => map.on('change', report)),
    seenBy((report) => db.on('change', report)),
    seenBy((report) => app.members.once('update', report)),
    seenBy((report) => app.prependListener('close', report)),
  ];
  await tenant.run('another', async () => {
    await Promise.all([map.set('k', 1), db.run('INSERT INTO t VALUES (1)'), once(db, 'change')]);
    await app.members.setMetadata('new');
    await app.close();
  });
  expect(await Promise.all(listeners)).toEqual(listeners.map(() => TENANTS));
});

it('leaves the adding and removing of listeners as it is', async () => {
  const { app } = await start();
  const calls: string[] = [];
  const [kept, removed] = [() => void calls.push('kept'), () => void calls.push('removed')];
  app.once('error', kept).on('error', removed).once('error', removed);
  expect(app.listeners('error')).toEqual([kept, removed, removed]);
  app.off('error', removed).off('error', removed).emit('error', new Error('first'), 'test');
  expect([calls, app.listenerCount('error')]).toEqual([['kept'], 0]);
});
