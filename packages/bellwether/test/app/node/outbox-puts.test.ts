import { once } from 'node:events';
import { openDatabase, type Transaction } from '@bellwether/sqlite';
import { drizzle } from '@bellwether/sqlite/drizzle';
import { client } from '@bellwether/sqlite/knex';
import { dialect } from '@bellwether/sqlite/kysely';
import createKnex from 'knex';
import { Kysely } from 'kysely';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type App, type AppQueue, connectToCluster } from '../../../src/app/index.ts';
import { startTestApp, type TestApp } from '../../../src/testing.ts';
import { scratchDirectory } from '../../support/scratch.ts';
import { gate } from '../replicas.ts';
import { commit, takeAll } from './outbox.ts';

const UNDO = new Error('undo');

async function open(app: App) {
  const queue: AppQueue = app.queue('mail "\0\'');
  const putAll = (transaction: Transaction, values: unknown[]): void => {
    for (const value of values) void queue.put(value, { transaction });
  };
  const putUnasked = (_: Transaction, value: string): void => {
    void queue.put(value);
    if (value === 'undone') throw UNDO;
  };
  const migrations = ['CREATE TABLE orders (item)'];
  const db = await openDatabase({
    app,
    name: 'shop',
    migrations,
    transactions: { putAll, putUnasked },
  });
  return { db, queue };
}
type Parts = Awaited<ReturnType<typeof open>>;

let shop: TestApp<Parts>;
let script: App;
let callers: Record<'replica' | 'script', Parts>;

beforeAll(async () => {
  shop = await startTestApp({ replicas: 1, setup: open });
  script = await connectToCluster({ ...shop.connectOptions, log: false, closeOnSignals: false });
  callers = { replica: shop.node(1), script: await open(script) };
}, 60_000);
afterAll(() => script.close().then(() => shop.stop()));

type Transact = (work: (transaction: object) => Promise<void>) => Promise<unknown>;
const knexOf = (db: Parts['db']) => createKnex({ client: client(db), useNullAsDefault: true });

/** Each returns the object outside of transactions, and how to run one. */
const WAYS: Record<string, (db: Parts['db']) => [object, Transact]> = {
  database: (db) => [db, (work) => db.transaction(work)],
  Drizzle: (db) => [drizzle(db), (work) => drizzle(db).transaction(work)],
  Knex: (db) => [knexOf(db), (work) => knexOf(db).transaction(work)],
  Kysely(db) {
    const kysely = new Kysely({ dialect: dialect(db) });
    return [kysely, (work) => kysely.transaction().execute(work)];
  },
};

describe.each(['replica', 'script'] as const)('a put of a %s', { timeout: 30_000 }, (caller) => {
  it.each(Object.keys(WAYS))('takes effect only with the commit: %s', async (way) => {
    const { db, queue } = callers[caller];
    const [outer, transact] = WAYS[way]!(db);
    const undone = transact(async (transaction) => {
      await queue.put('undone', { transaction });
      throw UNDO;
    });
    await expect(undone).rejects.toBe(UNDO);
    const unusable = [outer];
    await transact(async (transaction) => {
      await queue.put("kept ? ' \0 \ud800", { transaction });
      expect(await queue.size()).toBe(0);
      unusable.push(transaction);
    });
    for (const transaction of unusable) {
      await expect(async () => queue.put('refused', { transaction })).rejects.toThrow(
        /open transaction|has ended|already (complete|committed)/,
      );
    }
    expect(await takeAll(queue)).toEqual(["kept ? ' \0 \ud800"]);
  });

  it.each(Object.keys(WAYS))('joins the transaction of its callback unasked: %s', async (way) => {
    const { db, queue } = callers[caller];
    const [, transact] = WAYS[way]!(db);
    const ended = gate();
    let late: Promise<unknown> | undefined;
    const undone = transact(async () => {
      await queue.put('undone', { timeoutMs: 10_000 });
      await queue.putMany([{ value: 'undone' }]);
      late = ended.opened.then(() => queue.put('after the rollback')).catch(() => 'refused');
      throw UNDO;
    });
    await expect(undone).rejects.toBe(UNDO);
    let after: Promise<unknown> | undefined;
    await transact(async () => {
      await queue.put('kept');
      after = ended.opened.then(() => queue.put('after the commit'));
    });
    expect(await queue.size()).toBe(1);
    ended.open();
    expect([await late, await after]).toEqual(['refused', true]);
    expect(await takeAll(queue)).toEqual(['kept', 'after the commit']);
  });

  it('joins a savepoint and a named transaction unasked', async () => {
    const { db, queue } = callers[caller];
    await db.transaction(async (tx) => {
      const undone = tx.transaction(() => queue.put('undone').then(() => Promise.reject(UNDO)));
      await expect(undone).rejects.toBe(UNDO);
      await queue.put('outer');
    });
    await expect(db.transaction('putUnasked', 'undone')).rejects.toThrow('undo');
    await db.transaction('putUnasked', 'named');
    expect(await takeAll(queue)).toEqual(['outer', 'named']);
  });

  it('follows savepoints, needs no await, and keeps last_insert_rowid()', async () => {
    const { db, queue } = callers[caller];
    await db.transaction(async (tx) => {
      const { lastInsertRowid: id } = await tx.run("INSERT INTO orders VALUES ('tea')");
      void queue.put(1, { transaction: tx });
      const undone = tx.transaction(async (transaction) => {
        await queue.put('undone', { transaction });
        throw UNDO;
      });
      await expect(undone).rejects.toBe(UNDO);
      await tx.transaction((transaction) => queue.put(2, { transaction }));
      expect(await tx.get('SELECT last_insert_rowid() AS id')).toEqual({ id });
      void queue.put(3, { transaction: tx });
    });
    expect(await takeAll(queue)).toEqual([1, 2, 3]);
  });

  it('joins a named transaction, which an invalid put rolls back', async () => {
    const { db, queue } = callers[caller];
    await expect(db.transaction('putAll', [0, 1n])).rejects.toThrow(/JSON/);
    await db.transaction('putAll', [1, 2]);
    expect(await takeAll(queue)).toEqual([1, 2]);
  });

  it('has its key, priority and delay', async () => {
    const { db, queue } = callers[caller];
    await queue.put('plain', { key: `${caller} 1` });
    await db.transaction(async (transaction) => {
      await queue.put('duplicate', { transaction, key: `${caller} 1` });
      await queue.put('urgent', { transaction, key: `${caller} 2`, priority: 1 });
      await queue.put('duplicate', { transaction, key: `${caller} 2` });
      await queue.put('later', { transaction, key: 'later', delayMs: 3_600_000 });
    });
    expect(await queue.status()).toMatchObject({ waiting: 2, delayed: 1 });
    expect(await queue.cancel('later')).toBe(true);
    expect(await takeAll(queue)).toEqual(['urgent', 'plain']);
  });

  it('may have the largest values', async () => {
    const { db, queue } = callers[caller];
    const lengths = [200_000, 999_990, 1, 999_990];
    await commit(db, queue, ...lengths.map((length) => 'x'.repeat(length)));
    for (const length of lengths)
      await queue.use(({ value }) => expect(value).toHaveLength(length));
  });
});

it('refuses the database of another application, and options that cannot apply', async () => {
  const { db, queue } = callers.replica;
  await using standalone = await openDatabase({ dataDir: scratchDirectory() });
  for (const other of [standalone, callers.script.db]) {
    await expect(commit(other, queue, 1)).rejects.toThrow(/the queue's application/);
  }
  const limited = db.transaction((transaction) => queue.put(1, { transaction, timeoutMs: 5 }));
  await expect(limited).rejects.toThrow(/db\.with/);
});

it("is absent from change events and Kysely's tables, and disturbs no migration", async () => {
  const { db, queue } = callers.replica;
  const changed = once(db, 'change');
  await commit(db, queue, 1);
  await db.run("INSERT INTO orders VALUES ('tea')");
  expect(await changed).toMatchObject([{ tables: ['orders'] }]);
  const tables = await new Kysely({ dialect: dialect(db) }).introspection.getTables();
  expect(tables.map(({ name }) => name)).toEqual(['orders']);
  const up = async (knex: ReturnType<typeof knexOf>): Promise<void> => {
    await knex.schema.alterTable('orders', (table) => void table.text('item').alter());
    await queue.put(2, { transaction: knex });
  };
  const migrationSource = {
    getMigrations: () => Promise.resolve(['rebuild']),
    getMigrationName: String,
    getMigration: () => Promise.resolve({ up, down: up }),
  };
  await knexOf(db).migrate.latest({ migrationSource });
  expect(await takeAll(queue)).toEqual([1, 2]);
});
