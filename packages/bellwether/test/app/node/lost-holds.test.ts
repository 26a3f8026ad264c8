import { openDatabase } from '@bellwether/sqlite';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type App, connectToCluster } from '../../../src/app/index.ts';
import { findFreePortPairs } from '../../../src/testing/ports.ts';
import { scratchDirectory } from '../../support/scratch.ts';
import { PATIENT, untilStatus } from '../queues/support.ts';
import { gate, untilAborted } from '../replicas.ts';
import { linkedHosts } from './linked-replicas.ts';
import { start } from './shop.ts';

const migrations = ['CREATE TABLE payments (cents)'];
const PAY = 'INSERT INTO payments VALUES (100)';

async function bankOf(app: App) {
  const transactions = { pay: (tx: { run(sql: string): unknown }) => void tx.run(PAY) };
  const db = await openDatabase({ app, name: 'bank', migrations, transactions });
  const writes = {
    statement: () => db.run(PAY),
    named: () => db.transaction('pay'),
    callback: () => db.transaction((tx) => tx.run(PAY)),
    map: () => app.map('paid').set('ada', true),
    counter: () => app.counter('paid').add(),
    queue: () => app.queue('receipts').put('ada'),
    pause: () => app.queue('receipts').pause(),
  };
  /** Resolves with the codes of the errors. */
  const payEverywhere = () =>
    Promise.all(
      Object.values(writes).map((it) =>
        it().then(
          () => 'paid',
          ({ code }) => code as string,
        ),
      ),
    );
  const paid = async () => [
    (await db.all('SELECT * FROM payments')).length,
    await app.map('paid').read('ada'),
    await app.counter('paid').read(),
    await app.queue('receipts').size(),
  ];
  return { app, db, payEverywhere, paid };
}

const all = (outcome: string): string[] => Array<string>(7).fill(outcome);
const NOTHING = [0, undefined, 0, 0];
const EVERYTHING = [3, true, 1, 1];

describe('the writes of a lost hold', { timeout: 60_000 }, () => {
  it('are refused even if they were made in time, and delayed by a partition', async (test) => {
    const hosts = await linkedHosts(3, test);
    const open = async (host: number) =>
      bankOf((await hosts.start(host, { dataDir: scratchDirectory(), probationMs: 0 })).app);
    const [a, b, c] = await Promise.all([open(0), open(1), open(2)]);
    const voters = () => [a, b, c].map(({ db }) => db.cluster.status.raft.membership.voters.length);
    await expect.poll(voters, PATIENT).toEqual([3, 3, 3]);
    await expect.poll(() => a.db.cluster.lowestVersion, PATIENT).toBeGreaterThan(3);
    const isCut = gate();
    let outcomes: string[] = [];
    const using = a.app.lock('account').use(async () => {
      hosts.cutOff(0);
      const paying = a.payEverywhere();
      isCut.open();
      outcomes = await paying;
    });
    const failure = using.catch((error: unknown) => error);
    await isCut.opened;
    await b.app.lock('account').use(async () => expect(await b.paid()).toEqual(NOTHING));
    hosts.heal();
    expect(await failure).toMatchObject({ code: 'lost' });
    expect(outcomes.slice(0, 3)).toEqual(['lost', 'lost', 'lost']);
    expect(outcomes).not.toContain('paid');
    expect(await a.paid()).toEqual(NOTHING);
    expect(await a.app.lock('account').use(a.payEverywhere)).toEqual(all('paid'));
    expect(await b.paid()).toEqual(EVERYTHING);
  });

  it.for(['replica', 'script'])('are refused in a %s, and others go on', async (kind) => {
    const [port] = await findFreePortPairs(1);
    const network = { discovery: `localhost:${port}`, secret: 'x'.repeat(32) };
    const replica = await bankOf(await start({ ...network, dataDir: scratchDirectory() }));
    const app =
      kind === 'replica' ? replica.app : await connectToCluster({ ...network, log: false });
    onTestFinished(() => app.close());
    const bank = kind === 'replica' ? replica : await bankOf(app);
    let later: Promise<string[]> | undefined;
    const hasEnded = gate();
    const using = app.lock('account').use(async (hold) => {
      await app.client.delete(hold.path);
      await untilAborted(hold.signal);
      expect(await bank.payEverywhere()).toEqual(all('lost'));
      expect(await app.lock('inner').use(bank.payEverywhere)).toEqual(all('lost'));
      expect(await bank.paid()).toEqual(NOTHING);
      later = hasEnded.opened.then(() => app.lock('account').use(bank.payEverywhere));
    });
    const failure = await using.catch((error: Error) => error);
    expect([failure, failure?.cause]).toEqual([
      expect.objectContaining({ code: 'lost' }),
      undefined,
    ]);
    hasEnded.open();
    expect(await later).toEqual(all('paid'));
    expect(await bank.paid()).toEqual(EVERYTHING);
  });

  it('are refused after acquire and take, until the caller gives the hold back', async () => {
    const app = await start({});
    const add = () =>
      app
        .counter('c')
        .add()
        .catch(({ code }) => code as string);
    const [outer, inner] = [await app.lock('a').acquire(), await app.lock('b').tryAcquire()];
    await inner!.release();
    expect(await add()).toBe(1);
    outer.lose('the test says so');
    expect(await add()).toBe('lost');
    const again = await app.lock('a').acquire();
    expect(await add()).toBe(2);
    again.lose('the test says so');
    await again.release();
    await app.queue('q').put(1);
    const item = await app.queue('q').take();
    await app.client.delete(`${app.root}/queues/q/taken/entry-100-0000000000`);
    await untilAborted(item.signal);
    expect(await add()).toBe('lost');
    await item.release();
    expect(await add()).toBe(3);
  });

  it('do not take those of other callers with them, or those after a release', async () => {
    const app = await start({});
    const [isLost, isReleased] = [gate(), gate()];
    const write = (it: string) => Promise.all([app.counter('c').add(), app.map('m').set('k', it)]);
    const other = isLost.opened.then(() => write('other'));
    const using = app.lock('l').use(async (hold) => {
      const writing = write('holder');
      hold.lose('the test says so');
      isLost.open();
      await writing;
    });
    await expect(using).rejects.toMatchObject({ code: 'lost' });
    expect([(await other)[0], app.map('m').get('k')]).toEqual([1, 'other']);
    const [later] = await app.lock('l').use(() => [isReleased.opened.then(() => write('later'))]);
    isReleased.open();
    expect((await later)[0]).toBe(2);
  });

  it('are refused for a singleton, a cron run and an item, which then run again', async () => {
    const app = await start({});
    const codes: unknown[] = [];
    const runs = { singleton: 0, cron: 0, item: 0 };
    const work = (kind: keyof typeof runs, folder: string) => async () => {
      if (++runs[kind] === 1) {
        const path = `${app.root}/${folder}`;
        const { children } = await app.client.getChildren(path);
        await app.client.delete(`${path}/${children.find((it) => /lock|entry/.test(it))}`);
        await expect.poll(() => app.context.holds.fence!.refusal, PATIENT).toBeDefined();
      }
      // An item must not count as done because its function has swallowed the refusal.
      await app
        .counter(kind)
        .add()
        .catch(({ code }) => codes.push(code));
    };
    app.singleton('s', work('singleton', 'singletons/s'));
    await app.cron('c', '@yearly', work('cron', 'crons/c')).runNow();
    app.queue('q').work(work('item', 'queues/q/taken'));
    await app.queue('q').put(1);
    const counts = () => Promise.all(Object.keys(runs).map((it) => app.counter(it).read()));
    await expect.poll(counts, PATIENT).toEqual([1, 1, 1]);
    await untilStatus(app.queue('q'), { waiting: 0, running: 0 });
    expect(codes).toEqual(['lost', 'lost', 'lost']);
  });
});
