import { statSync } from 'node:fs';
import { SmallDisk, titled, whyNoMounts } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Database, Transaction } from '../../src/index.ts';
import { openConnection } from '../../src/sql/connection.ts';
import {
  countOf,
  fileIn,
  layOutThree,
  open,
  temporaryDirectory,
  useHosts,
} from '../node/support.ts';

const newDatabase = useHosts(3);
const SALES = `CREATE TABLE sale (id INTEGER PRIMARY KEY, amount); CREATE TABLE total (sum);
  WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 30000)
  INSERT INTO sale SELECT i, i % 100 FROM n`;
const ENDLESS =
  "SELECT sum(a.amount + b.amount + c.amount) || 'secret' FROM sale a, sale b, sale c";
const RUNAWAY = `INSERT INTO total ${ENDLESS}`;
const TIMED_OUT = { code: 'SQL_TIMED_OUT' };

function logged() {
  const lines: string[] = [];
  const find = (pattern: RegExp) => lines.find((line) => pattern.test(line));
  return { find, onEvent: (line: string) => void lines.push(line) };
}

describe('a burst of costly writes', () => {
  it('answers its first callers early, and keeps the last ones out of the log', async () => {
    const [db, other] = await newDatabase().startAll({ migrations: [SALES] });
    const sql = 'INSERT INTO total SELECT count(DISTINCT hex(id)) FROM sale';
    const stop = new AbortController();
    const calls = Array.from({ length: 250 }, () => db.with({ signal: stop.signal }).run(sql));
    const settled = Promise.allSettled(calls);
    await calls[0];
    stop.abort();
    expect((await settled).at(-1)).toMatchObject({ reason: { indeterminate: false } });
    await db.run(sql);
    expect(await countOf(other, 'total')).toBeLessThan(250);
  });
});

describe('requestTimeoutMs without a majority', () => {
  it('ends a backup, and is named by a write that has waited in several steps', async () => {
    const [db, ...others] = await (await layOutThree()).startAll({ requestTimeoutMs: 300 });
    const tx = await db.with({ timeoutMs: Infinity }).begin();
    await Promise.all(others.map((it) => it.close()));
    const calls = [db.run('CREATE TABLE t (a)'), db.backup(`${temporaryDirectory()}/copy.db`)];
    const failed = calls.map((call) => expect(call).rejects.toThrow('after 300 ms'));
    await Promise.all([tx.rollback(), ...failed]);
  });
});

describe('a statement that would not end', () => {
  it('is stopped in every kind of call, and the cluster goes on', async () => {
    const { find, onEvent } = logged();
    const transactions = { sum: (tx: Transaction) => tx.run(RUNAWAY) };
    const dbs = await newDatabase().startAll({ migrations: [SALES], transactions, onEvent });
    await dbs[0].exec(`CREATE TABLE day (n); CREATE VIEW report AS ${ENDLESS};
      CREATE TRIGGER sums AFTER INSERT ON day BEGIN ${RUNAWAY}; END`);
    const db = dbs[0].with({ statementTimeoutMs: 100 });
    const calls = [
      () => db.run(RUNAWAY),
      () => db.run(RUNAWAY),
      () => db.batch(['INSERT INTO total VALUES (1)', 'INSERT INTO day VALUES (1)']),
      () => db.exec('CREATE TABLE fresh (sum); INSERT INTO fresh SELECT * FROM report'),
      () => db.transaction('sum'),
      () => db.transaction((tx) => tx.get(ENDLESS)),
      () => db.get(ENDLESS),
    ];
    for (const call of calls) await expect(call(), String(call)).rejects.toMatchObject(TIMED_OUT);
    const aborted = dbs[1].stale.with({ signal: AbortSignal.timeout(10) }).get(ENDLESS);
    await expect(aborted).rejects.toMatchObject({ code: 'ABORTED' });
    for (const each of dbs) await each.run('INSERT INTO total VALUES (1)');
    expect(await countOf(db, 'total')).toBe(3);
    expect(
      find(/stopped a statement after 100 ms: INSERT INTO total .* '\.\.\.' FROM/),
    ).toBeDefined();
    expect(find(/secret/)).toBeUndefined();
  });

  it('leaves the event loop without a chosen limit, also in a recursion', async () => {
    const cycle =
      'WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i FROM r) SELECT count(*) FROM r';
    const db = await open({
      dataDir: temporaryDirectory(),
      migrations: [`CREATE VIEW cycle AS ${cycle}`],
    });
    for (const sql of [cycle, 'SELECT * FROM cycle']) {
      const inside = db.with({ transactionTimeoutMs: 50 }).transaction((tx) => tx.get(`${sql} a`));
      await expect(inside).rejects.toMatchObject({ code: 'TRANSACTION_TIMED_OUT' });
      const alone = db.stale.with({ signal: AbortSignal.timeout(10) }).get(sql);
      await expect(alone).rejects.toMatchObject({ code: 'ABORTED' });
    }
  });

  const noMounts = whyNoMounts();

  it.skipIf(noMounts)(
    titled('is stopped before it fills the disk, which it frees', noMounts),
    async () => {
      const dataDir = temporaryDirectory();
      const disk = new SmallDisk(dataDir, 200 * 2 ** 20);
      onTestFinished(() => disk.remove());
      const db = await open({ dataDir, migrations: [SALES], retention: { segmentBytes: 2 ** 20 } });
      const filling = db
        .with({ statementTimeoutMs: 60_000 })
        .run('UPDATE sale SET amount = (SELECT zeroblob(1e6) FROM sale b WHERE b.id >= sale.id)');
      await expect(filling).rejects.toMatchObject({ code: 'SQLITE_FULL' });
      expect(await db.run('INSERT INTO total VALUES (1)')).toMatchObject({ lastInsertRowid: 1 });
      expect(statSync(`${fileIn(dataDir)}-wal`).size).toBeLessThan(2 ** 20);
    },
  );

  it('is named if it was committed, and skipEntries gets past it', async () => {
    const { find, onEvent } = logged();
    const options = { dataDir: temporaryDirectory(), migrations: [SALES], onEvent };
    const db = await open({ ...options, statementTimeoutMs: 100 });
    const stuck = Promise.allSettled([
      db.with({ statementTimeoutMs: Infinity }).run(RUNAWAY),
      db.run('INSERT INTO total VALUES (7)'),
    ]);
    const named = /INSERT INTO total.*skipEntries: \['(.*)'\]/;
    await expect.poll(() => find(named)).toBeDefined();
    expect(await countOf(db.stale.with({ statementTimeoutMs: Infinity }), 'sale')).toBe(30_000);
    await db.close();
    expect((await stuck)[0]).toMatchObject({ reason: { code: 'STOPPED', indeterminate: true } });
    const again = await open({ ...options, skipEntries: [named.exec(find(named)!)![1]!] });
    expect(await again.all('SELECT sum FROM total')).toEqual([{ sum: 7 }]);
  });
});

describe('a costly statement', () => {
  it('has its usual results, events and guards beside cheap ones, and is logged', async () => {
    const { find, onEvent } = logged();
    const dbs = await newDatabase().startAll({ migrations: [SALES], onEvent, slowStatementMs: 1 });
    const [db] = dbs;
    const changed = new Set<string>();
    db.on('change', ({ tables }) => tables.forEach((table) => changed.add(table)));
    await db.exec('UPDATE sale SET amount = amount + 1; ALTER TABLE sale RENAME TO sold');
    await db.exec('DROP TABLE total; CREATE TABLE total (id INTEGER PRIMARY KEY, sum)');
    const results = await Promise.allSettled([
      db.run("INSERT INTO total (sum) VALUES (x'01')"),
      db.run('UPDATE sold SET amount = random() WHERE amount = 1'),
      db.run('CREATE UNIQUE INDEX amounts ON sold (amount)'),
      db.get('UPDATE total SET id = last_insert_rowid() + 1 RETURNING *'),
      db.transaction(async (tx) => {
        await tx.run('DELETE FROM sold WHERE amount = 2');
        return countOf(tx, 'sold');
      }),
    ]);
    expect(results).toMatchObject([
      { value: { lastInsertRowid: 1 } },
      { value: { changes: 300 } },
      { reason: { code: 'SQLITE_CONSTRAINT_UNIQUE' } },
      { value: { id: 2, sum: Buffer.of(1) } },
      { value: 29_700 },
    ]);
    await expect(db.run('INSERT INTO sold VALUES (?, 1)', 2n ** 63n - 1n)).rejects.toThrow(/rowid/);
    const sample = (it: Database) => it.all('SELECT * FROM sold WHERE id < 300');
    for (const other of dbs) expect(await sample(other)).toEqual(await sample(db));
    await expect.poll(() => changed).toContain('sold');
    expect(find(/slow write at index \d+ \(\d+ ms\): UPDATE sale/)).toBeDefined();
    await db.all('SELECT amount, count(*) FROM sold GROUP BY 1');
    expect(find(/slow query \(\d+ ms\): SELECT amount/)).toBeDefined();
  });
});

it('a write with a function that a later SQLite might have stays out of the log', async () => {
  const db = await open({ dataDir: temporaryDirectory(), migrations: ['CREATE TABLE t (a)'] });
  await db.run('INSERT INTO t VALUES (abs(1))');
  const propose = vi.spyOn(db.cluster as unknown as { propose(): unknown }, 'propose');
  const batch = db.batch(['DELETE FROM t', 'INSERT INTO t VALUES (later(1))']);
  await expect(batch).rejects.toMatchObject({ code: 'SQLITE_ERROR', statementIndex: 1 });
  expect(propose).not.toHaveBeenCalled();
});

describe("another program's write lock", () => {
  it('is reported and waited for, and does not prevent a stop', async () => {
    const { find, onEvent } = logged();
    const dataDir = temporaryDirectory();
    const db = await open({ dataDir, onEvent, migrations: ['CREATE TABLE total (sum)'] });
    const shell = openConnection(fileIn(dataDir));
    onTestFinished(() => shell.close());
    shell.exec('BEGIN IMMEDIATE');
    const add = 'INSERT INTO total VALUES (1)';
    const writes = Promise.all([db.run(add), db.transaction((tx) => tx.run(add))]);
    await expect.poll(() => find(/another program has locked/)).toBeDefined();
    expect(await countOf(db.stale, 'total')).toBe(0);
    shell.exec('ROLLBACK');
    expect(await writes).toMatchObject([{ lastInsertRowid: 1 }, { lastInsertRowid: 2 }]);
    expect(find(/unlocked again/)).toBeDefined();
    shell.exec('BEGIN IMMEDIATE');
    await expect(db.with({ timeoutMs: 50 }).run(add)).rejects.toMatchObject({ code: 'TIMED_OUT' });
    await db.close();
  });
});
