import { setImmediate as nextTurn } from 'node:timers/promises';
import { type App, connectToCluster, isClusterError } from 'bellwether';
import {
  type Database,
  type InteractiveTransaction,
  isSqlError,
  openDatabase,
} from 'bellwether/sqlite';
import { startTestApp, type TestApp } from 'bellwether/testing';
import { type Operation, PlainSqlite, RandomSql, summaryOf } from '@bellwether/testbed';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';

const FAULTS = Number(process.env['BELLWETHER_KILLS'] ?? 2);
const [SEED] = (await fc.sample(fc.noBias(fc.nat()), { numRuns: 1 })) as [number];
const SCHEMA = 'CREATE TABLE serial (position INTEGER PRIMARY KEY, id); CREATE TABLE tally (n)';
const SHOP = { name: 'shop', migrations: [SCHEMA] };

let shop: TestApp<{ db: Database }>;
let script: App;
let remote: Database;

beforeAll(async () => {
  shop = await startTestApp({
    setup: async (app) => ({ db: await openDatabase({ app, ...SHOP }) }),
  });
  script = await connectToCluster({ ...shop.connectOptions, log: false, closeOnSignals: false });
  remote = await openDatabase({ app: script, ...SHOP });
});

afterAll(async () => {
  await script.close();
  await shop.stop();
});

it("gives a script's transactions and statements the same guarantees and limits", async () => {
  const count = async (tx: InteractiveTransaction) => {
    const { n } = (await tx.get<{ n: number }>('SELECT count(*) AS n FROM tally'))!;
    await tx.run('INSERT INTO tally VALUES (:n)', { n });
    return n;
  };
  const tx = await remote.begin();
  // More than may run on one connection.
  const writes = Array.from({ length: 300 }, () => remote.run('INSERT INTO tally VALUES (0)'));
  await tx.transaction(count);
  await tx.commit();
  await Promise.all(writes);
  expect(await Promise.all([remote.transaction(count), remote.transaction(count)])).toEqual([
    301, 302,
  ]);
  const hasty = remote.with({ transactionTimeoutMs: 50, statementTimeoutMs: 50 });
  const endless = 'SELECT sum(a.n) FROM tally a, tally b, tally c, tally d, tally e';
  const failures = await Promise.allSettled([
    hasty.transaction((it) => count(it).then(() => new Promise(() => undefined))),
    remote.transaction((it) => count(it).then(() => remote.run('DELETE FROM tally'))),
    hasty.get(endless),
    hasty.run(`INSERT INTO tally ${endless}`),
  ]);
  const codes = ['TRANSACTION_TIMED_OUT', 'TRANSACTION_MISUSED', 'SQL_TIMED_OUT', 'SQL_TIMED_OUT'];
  expect(failures).toMatchObject(codes.map((code) => ({ reason: { code } })));
  expect(await shop.node(1).db.run('DELETE FROM tally')).toMatchObject({ changes: 303 });
});

it("ends a script's transaction by default only once it has held up a write", async () => {
  const heldUp = { code: 'TRANSACTION_TIMED_OUT', message: expect.stringContaining('held up') };
  for (const [waiter, aloneMs] of [
    [remote, 6000],
    [shop.node(1).db, 0],
  ] as const) {
    const tx = await remote.begin();
    const endMs = performance.now() + aloneMs;
    while (performance.now() < endMs) await tx.get('SELECT 1');
    const waiting = waiter.run('DELETE FROM tally');
    const work = async (): Promise<never> => {
      for (;;) await tx.get('SELECT 1');
    };
    await expect(work()).rejects.toMatchObject(heldUp);
    await waiting;
  }
}, 60_000);

interface Attempt {
  readonly operation: Operation;
  readonly results: unknown[];
  verdict: 'committed' | 'failed' | 'unknown';
}

const TITLE = `transactions agree with plain SQLite through ${FAULTS} partitions and kills (seed ${SEED})`;

it(TITLE, { timeout: 60_000 + FAULTS * 20_000 }, async () => {
  const random = new RandomSql(SEED);
  const setup = random.setup();
  await remote.exec(setup.statements.map(({ sql }) => sql).join(';\n'));
  const attempts: Attempt[] = [];
  const load = { isOver: false, commits: 0 };

  /** @param beforeCommit runs while the transaction holds the lock */
  async function attempt(db: Database, beforeCommit: () => Promise<unknown>): Promise<void> {
    const statements = [random.operation(), random.operation()].flatMap((it) => it.statements);
    const own: Attempt = {
      operation: { kind: 'caught', statements },
      results: [],
      verdict: 'unknown',
    };
    const id = attempts.push(own) - 1;
    try {
      await db.transaction(async (tx) => {
        for (const statement of statements) {
          own.results.push(await tx.execute(statement).catch((error: unknown) => error));
        }
        // It sees no position, so that some transactions survive the loss of the lock.
        await tx.run('INSERT INTO ordered VALUES (?)', id);
        await beforeCommit();
      });
      own.verdict = 'committed';
      load.commits += 1;
    } catch (error) {
      if (!isSqlError(error) && !isClusterError(error)) throw error;
      if (isSqlError(error) || !error.indeterminate) own.verdict = 'failed';
    }
  }

  async function keepWriting(database: () => Database | undefined): Promise<void> {
    while (!load.isOver) await attempt(database() ?? remote, nextTurn);
  }

  async function progress(): Promise<void> {
    const before = load.commits;
    await expect.poll(() => load.commits, { timeout: 60_000 }).toBeGreaterThan(before + 15);
  }

  const ordered = `CREATE VIEW ordered AS SELECT id FROM serial; CREATE TRIGGER numbered
    INSTEAD OF INSERT ON ordered BEGIN INSERT INTO serial (id) VALUES (new.id); END`;
  await remote.exec(ordered);
  const callers = [0, 1, 1, 2, 2, 3, 3].map((id) =>
    keepWriting(() => shop.nodes.find((node) => node.id === id)?.db),
  );
  for (let fault = 0; fault < FAULTS; fault++) {
    await progress();
    const { leaderId } = shop.node(1).db.cluster.leadership;
    const leader = shop.nodes.find(({ db }) => db.cluster.id === leaderId);
    const victim = (random.below(2) === 0 && leader) || shop.node(1 + random.below(3));
    await new Promise((resolve, reject) => {
      let struck: Promise<unknown> | undefined;
      const strike = () =>
        (struck = (fault % 2 === 0 ? shop.partition(victim) : shop.kill(victim)).then(
          resolve,
          reject,
        ));
      callers.push(attempt(victim.db, strike).then(() => void (struck ?? strike())));
    });
    await progress();
    await (fault % 2 === 0 ? shop.heal() : shop.restart(victim.id));
  }
  load.isOver = true;
  await Promise.all(callers);

  const rows = await remote.all<{ id: number }>('SELECT id FROM serial ORDER BY position');
  const order = rows.map(({ id }) => id);
  for (const [id, { verdict }] of attempts.entries()) {
    const allowed = { committed: [1], failed: [0], unknown: [0, 1] }[verdict];
    expect(allowed, `${verdict} ${id}`).toContain(order.filter((it) => it === id).length);
  }
  const plain = new PlainSqlite(':memory:');
  plain.perform(setup);
  for (const { operation, results } of order.map((id) => attempts[id]!)) {
    const label = operation.statements.map(({ sql }) => sql).join('; ');
    expect(summaryOf({ ok: true, value: results }), label).toEqual(plain.perform(operation));
  }
  await remote.exec('DROP VIEW ordered; DROP TABLE serial; DROP TABLE tally');
  for (const sql of plain.contentQueries()) {
    for (const { db } of shop.nodes)
      expect((await db.execute({ sql })).rows, sql).toEqual(plain.rows(sql));
  }
  plain.close();
});
