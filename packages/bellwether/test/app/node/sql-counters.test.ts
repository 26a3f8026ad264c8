import { setImmediate } from 'node:timers/promises';
import { type App, connectToCluster } from 'bellwether';
import { type Database, openDatabase, type Transactions } from 'bellwether/sqlite';
import { client } from 'bellwether/sqlite/knex';
import { dialect } from 'bellwether/sqlite/kysely';
import { startTestApp, type TestApp } from 'bellwether/testing';
import createKnex from 'knex';
import { Kysely, sql } from 'kysely';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';

const SCHEMA = `
  CREATE TABLE orders (id INTEGER PRIMARY KEY, tag UNIQUE, n);
  CREATE TABLE lines (parent DEFAULT (last_insert_rowid()), tag);
  CREATE TABLE other (a);
  CREATE TABLE keyed (tag PRIMARY KEY) WITHOUT ROWID;
  CREATE VIEW latest AS SELECT last_insert_rowid() AS id;
  CREATE VIEW entries AS SELECT tag FROM lines;
  CREATE TRIGGER enter INSTEAD OF INSERT ON entries
    BEGIN INSERT INTO lines VALUES (last_insert_rowid(), new.tag); END;
  CREATE TABLE audited (a);
  CREATE TRIGGER audit AFTER INSERT ON audited
    BEGIN INSERT INTO other VALUES (last_insert_rowid()); END`;

const order = (tag: number) => `INSERT INTO orders (tag) VALUES (${tag})`;
const line = (tag: number) => `INSERT INTO lines VALUES (last_insert_rowid(), ${tag})`;
const upsert = (tag: number) => `${order(tag)} ON CONFLICT DO UPDATE SET n = 1`;
const transactions = { run: (tx, text: string) => void tx.run(text) } satisfies Transactions;

type Shop = Database<typeof transactions>;
type Call = (db: Shop, tag: number) => Promise<unknown>;

/** Three replicas, and a script. */
const all: Shop[] = [];
let shop: TestApp;
let script: App;

beforeAll(async () => {
  const setup = async (app: App) =>
    all.push(await openDatabase({ app, name: 'shop', migrations: [SCHEMA], transactions }));
  shop = await startTestApp({ replicas: 3, setup });
  await setup((script = await connectToCluster(shop.connectOptions)));
}, 90_000);

afterAll(async () => {
  await script?.close();
  await shop?.[Symbol.asyncDispose]();
});

beforeEach(() => all[0]!.exec('DELETE FROM orders; DELETE FROM lines; DELETE FROM other'));

/** Concurrent requests on each database object add orders with one line each. */
async function expectOwnOrders(requests: number, ...calls: Call[]): Promise<void> {
  let tags = 0;
  const serve = async (db: Shop): Promise<void> => {
    for (let round = 0; round < 3; round++) {
      const tag = tags++;
      for (const call of calls) await call(db, tag);
    }
  };
  await Promise.all(all.flatMap((db) => Array.from({ length: requests }, () => serve(db))));
  const matches = 'SELECT count(*) n FROM lines l JOIN orders o ON id = parent AND l.tag = o.tag';
  expect(await all[0]!.get(matches)).toEqual({ n: tags });
}

const addOrder: Call = (db, tag) => db.run(order(tag));
const addLine: Call = (db, tag) => db.run(line(tag));

describe("last_insert_rowid() is the caller's own", { timeout: 60_000 }, () => {
  it.each<[string, Call]>([
    ['a statement', addLine],
    ['a view of the database', (db, tag) => db.with({ timeoutMs: 50_000 }).run(line(tag))],
    ['a batch whose insert adds nothing', (db, tag) => db.batch([upsert(tag), line(tag)])],
    ['a script', (db, tag) => db.exec(`PRAGMA foreign_keys=OFF; BEGIN; ${line(tag)}; COMMIT`)],
    ['a transaction', (db, tag) => db.transaction((tx) => tx.run(line(tag)))],
    ['a named transaction', (db, tag) => db.transaction('run', line(tag))],
    ['a default', (db, tag) => db.run('INSERT INTO lines (tag) VALUES (?)', tag)],
    ['a view', (db, tag) => db.run('INSERT INTO lines SELECT id, ? FROM latest LIMIT 1', tag)],
    ['a trigger', (db, tag) => db.run('INSERT INTO entries VALUES (?)', tag)],
  ])('in %s', (_, call) => expectOwnOrders(3, addOrder, call));

  it.each<[string, Call]>([
    ['an upsert', (db, tag) => db.run(upsert(tag))],
    ['a script', (db, tag) => db.exec(order(tag))],
    ['a transaction', (db, tag) => db.transaction((tx) => tx.run(order(tag)))],
    ['a named transaction', (db, tag) => db.transaction('run', order(tag))],
  ])('after %s', (_, call) => expectOwnOrders(3, call, addLine));

  it.each<[string, Call]>([
    ['a query', (db) => db.get('SELECT 1')],
    ['an update', (db) => db.run('UPDATE orders SET n = 2')],
    ['an upsert that updates', (db, tag) => db.run(upsert(tag))],
    ['an insert without a rowid', (db, tag) => db.run('INSERT INTO keyed VALUES (?)', tag)],
    ['a failure', (db, tag) => db.run(order(tag)).catch(() => undefined)],
  ])('across %s', (_, call) => expectOwnOrders(3, addOrder, call, addLine));

  it('across other waits, for the only writer of a database object', () =>
    expectOwnOrders(1, addOrder, () => setImmediate(), addLine));

  it('if the insert is not awaited', () =>
    expectOwnOrders(3, (db, tag) => Promise.all([addOrder(db, tag), addLine(db, tag)])));

  it('with Kysely', () =>
    expectOwnOrders(3, async (db, tag) => {
      const kysely = new Kysely({ dialect: dialect(db) });
      for (const text of [order(tag), line(tag)]) await sql.raw(text).execute(kysely);
    }));

  it('with Knex', () =>
    expectOwnOrders(3, async (db, tag) => {
      const knex = createKnex({ client: client(db), useNullAsDefault: true });
      for (const text of [order(tag), line(tag)]) await knex.raw(text);
      await knex.destroy();
    }));
});

describe.each([
  ['a replica', 1],
  ['a script', 3],
])('on %s', { timeout: 60_000 }, (_, at) => {
  const interfere = () => all[0]!.run('INSERT INTO other VALUES (1)');

  it("counts only the caller's changes", async () => {
    const db = all[at]!;
    await db.run(`${order(1)}, (2), (3)`);
    await interfere();
    expect(await db.get('INSERT INTO other VALUES (changes()) RETURNING a')).toEqual({ a: 3 });
    const inside = await db.transaction(async (tx) => {
      await tx.run('DELETE FROM orders');
      return [
        await tx.get('SELECT * FROM latest'),
        await tx.get('SELECT changes(), total_changes()'),
      ];
    });
    expect(inside).toEqual([{ id: 2 }, { 'changes()': 3, 'total_changes()': 3 }]);
  });

  it.each<[string, (db: Shop, texts: string[]) => Promise<unknown>]>([
    ['calls', (db, texts) => Promise.all(texts.map((text) => db.run(text)))],
    ['a batch', (db, texts) => db.batch(texts)],
    ['a script', (db, texts) => db.exec(texts.join(';'))],
    [
      'a transaction',
      (db, texts) => db.transaction((tx) => Promise.all(texts.map((text) => tx.run(text)))),
    ],
  ])('gives changes() to an UPDATE that no replica has seen yet, in %s', async (name, run) => {
    await run(all[at]!, [
      `${order(1)}, (2)`,
      `UPDATE orders /* ${name} ${at} */ SET n = changes()`,
    ]);
    for (const db of all) expect(await db.get('SELECT n FROM orders')).toEqual({ n: 2 });
  });

  it("tells an upsert's rowid from another caller's, even if they are equal", async () => {
    const db = all[at]!;
    await db.run('INSERT INTO lines (rowid, parent) VALUES (77, 0)');
    await interfere();
    await db.run(upsert(1));
    await interfere();
    expect(await db.run(upsert(1))).toMatchObject({ lastInsertRowid: 1 });
  });

  it('numbers results and errors by the statements of the call', async () => {
    const statements = [line(1), 'SELECT * FROM missing'];
    expect(await all[at]!.batch([line(1)])).toMatchObject([{ changes: 1 }]);
    await expect(all[at]!.batch(statements)).rejects.toMatchObject({ statementIndex: 1 });
    await expect(all[at]!.exec(statements.join(';'))).rejects.toMatchObject({ statementIndex: 1 });
  });

  it.each(['SELECT total_changes()', 'SELECT * FROM latest'])('refuses a lone %s', (query) =>
    expect(all[at]!.get(query)).rejects.toThrow('in a query by itself'),
  );
});

it('refuses a counter after a write with an unknown outcome, unless a trigger sets it', async () => {
  const [db, stop] = [all[0]!, new AbortController()];
  const aborted = db.with({ signal: stop.signal }).run(order(1));
  stop.abort();
  await expect(aborted).rejects.toMatchObject({ indeterminate: true });
  await expect(db.run(line(1))).rejects.toThrow('whose outcome is not known');
  expect(await db.run('INSERT INTO audited VALUES (1)')).toMatchObject({ changes: 1 });
});
