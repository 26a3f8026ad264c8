import { openDatabase, type Transaction } from '@bellwether/sqlite';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { App } from '../../../src/app/index.ts';
import { startTestApp, type TestApp } from '../../../src/testing.ts';
import { metricsOf } from './handler-calls.ts';
import { commit, PATIENT, takeAll, untilMarked } from './outbox.ts';
import { healthOf } from './reports.ts';

async function setup(app: App) {
  const queue = app.queue('mail');
  const errors: Error[] = [];
  app.on('error', (error) => errors.push(error));
  app.queue('small', { itemsMax: 2 });
  const order = (transaction: Transaction, item: number): void => {
    transaction.run('INSERT INTO orders VALUES (?)', item);
    void queue.put(item, { transaction });
  };
  const migrations = ['CREATE TABLE orders (item)'];
  const db = await openDatabase({ app, name: 'shop', migrations, transactions: { order } });
  return { db, queue, errors };
}

let shop: TestApp<Awaited<ReturnType<typeof setup>>>;
beforeAll(
  async () => void (shop = await startTestApp({ setup, memoryQuotaBytes: 2 ** 21 })),
  60_000,
);
afterAll(() => shop.stop());

const leader = () =>
  vi.waitUntil(
    () => shop.nodes.find(({ db }) => db.cluster.leadership.leaderId === db.cluster.id),
    PATIENT,
  );

describe('the outbox', { timeout: 120_000 }, () => {
  // The first test must begin without the table.
  it.each(['create', 'extend'])(
    'lets a transaction commit after another was first to %s it',
    async () => {
      const [{ db, queue }, other] = [shop.node(1), shop.node(2)];
      const cluster = other.db.cluster as unknown as { propose(command: object): Promise<unknown> };
      const evict = () =>
        void cluster.propose({ kind: 'lock', action: 'evict', value: db.cluster.id });
      await db.transaction(async (transaction) => {
        await queue.putMany([{ value: 3 }, { value: 4 }], { transaction });
        const timer = setInterval(evict, 10);
        await commit(other.db, other.queue, 1, 2).finally(() => clearInterval(timer));
        await queue.put(5, { transaction });
      });
      expect(await takeAll(queue)).toEqual([1, 2, 3, 4, 5]);
    },
  );

  it('does not take the jobs of a worker that a transaction has started for a part of it', async () => {
    const { db, app } = await leader();
    await app.queue('lazy').put(1);
    const row = await db.transaction(
      () =>
        new Promise((resolve) => app.queue('lazy').work(() => resolve(db.get('SELECT 1 AS n')))),
    );
    expect(row).toEqual({ n: 1 });
  });

  it.each(['first', 'later'])(
    'ignores a relay that resumes after the %s item is done',
    async (item) => {
      const { db, queue, id } = await leader();
      const { inlet } = queue;
      const paused = new Promise<() => Promise<boolean>>((onPaused) => {
        vi.spyOn(inlet, 'receive').mockImplementationOnce(async (...args) => {
          await new Promise<void>((end) => onPaused(() => inlet.receive(...args).finally(end)));
          return false;
        });
      });
      await commit(db, queue, item);
      const resume = await paused;
      expect(await shop.node((id % 3) + 1).queue.use(({ value }) => value)).toBe(item);
      expect(await resume()).toBe(false);
      expect(await queue.size()).toBe(0);
    },
  );

  it('holds and reports what a full queue or quota refuses, while other queues go on', async () => {
    const { app, db, queue, errors } = await leader();
    const [small, heavy] = [app.queue('small'), app.queue('heavy')];
    const large = Array.from({ length: 8 }, (_, at) => String(at).repeat(600_000));
    await commit(db, small, 1, 2, 3, 4, 5);
    await commit(db, heavy, ...large);
    await commit(db, queue, 'passes');
    expect(await takeAll(queue)).toEqual(['passes']);
    await expect
      .poll(() => errors.join('\n'), PATIENT)
      .toMatch(/"small" wait in the outbox.*itemsMax/);
    await expect
      .poll(() => errors.join('\n'), PATIENT)
      .toMatch(/"heavy" wait in the outbox.*quota/);
    expect(await metricsOf(app.handler)).toMatchObject({
      'outbox_items{group="shop",queue="small"}': 3,
    });
    const target = { ...shop.connectOptions, name: app.name } as Parameters<typeof healthOf>[0];
    await expect.poll(async () => (await healthOf(target)).out, PATIENT).toContain('outbox');
    expect(await takeAll(small)).toEqual([1, 2, 3, 4, 5]);
    for (const value of large) await heavy.use((item) => expect(item.value === value).toBe(true));
  });

  it('has one item for each commit, in order, while its leader and then all replicas crash', async () => {
    let [started, committed] = [0, 0];
    for (const crash of ['leader', 'all']) {
      const stop = new AbortController();
      const writers = shop.nodes.map(async ({ db }) => {
        for (; !stop.signal.aborted; committed++) await db.transaction('order', started++);
      });
      const ended = Promise.allSettled(writers);
      const goal = committed + 60;
      await vi.waitUntil(() => committed > goal, PATIENT);
      const { id } = await leader();
      await (crash === 'all' ? shop.restartAll() : shop.kill(id));
      stop.abort();
      await ended;
      if (crash === 'leader') await shop.restart(id);
    }
    const { db, queue } = shop.node(1);
    await untilMarked(db);
    const orders = await db.all('SELECT item FROM orders ORDER BY rowid');
    expect(orders.length).toBeGreaterThanOrEqual(committed);
    expect(await takeAll(queue)).toEqual(orders.map(({ item }) => item));
  });
});
