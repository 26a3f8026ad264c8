import { expect, it } from 'vitest';
import type { Transaction } from '../../src/index.ts';
import { open, temporaryDirectory } from './support.ts';

const SCHEMA = `CREATE TABLE t (id INTEGER PRIMARY KEY, minutes INTEGER, price REAL);
  INSERT INTO t VALUES (1, 45, 7)`;
const run = (tx: Transaction, sql: string, ...params: number[]) => tx.run(sql, params).changes;

async function openLogged() {
  const lines: string[] = [];
  const db = await open({
    dataDir: temporaryDirectory(),
    migrations: [SCHEMA],
    transactions: { run },
    onEvent: (text) => void (/CAST|OR FAIL/.test(text) && lines.push(text)),
  });
  return { db, lines };
}

type Db = Awaited<ReturnType<typeof openLogged>>['db'];
type Call = (db: Db, sql: string, ...params: number[]) => Promise<unknown>;

const WRITES: [string, Call][] = [
  ['a write', (db, sql, ...params) => db.run(sql, params)],
  ['a transaction', (db, sql, ...params) => db.transaction((tx) => tx.run(sql, params))],
  ['a named transaction', (db, sql, ...params) => db.transaction('run', sql, ...params)],
];

it('warns once of a division by a whole number, and only if that drops the fraction', async () => {
  const { db, lines } = await openLogged();
  for (const expression of [
    'price / ?',
    'price * minutes / ?',
    'minutes * 1.0 / ?',
    '.5 / ?',
    'avg(minutes) / ?',
    'minutes / CAST(? AS INTEGER)',
    'minutes / CAST(? AS REAL)',
    'minutes / 60 + ?',
    "'/' || ?",
    '(SELECT minutes / ? FROM (SELECT price AS minutes FROM t))',
  ])
    await db.get(`SELECT ${expression} FROM t`, 60);
  await db.get('SELECT minutes / ? FROM t WHERE id = ?', 0.5, 1);
  await db.get('SELECT minutes / ? FROM t', 60n);
  expect(lines).toEqual([]);
  const sql = 'SELECT :id AS a, sum(t.minutes) * 2 / :hour AS b FROM t WHERE id = :id';
  expect(await db.get(sql, { id: 1, hour: 60 })).toEqual({ a: 1, b: 1 });
  await db.get('SELECT 7 / ?', 2);
  expect(lines).toEqual([expect.stringContaining(sql)]);
});

it.each(WRITES)('warns of a division and of OR FAIL in %s', async (_, call) => {
  const { db, lines } = await openLogged();
  const fails = (sql: string) => expect(call(db, sql)).rejects.toThrow('UNIQUE constraint');
  await call(db, 'INSERT OR FAIL INTO t (id) VALUES (2), (3)');
  await fails('INSERT OR FAIL INTO t (id) VALUES (1)');
  await fails('INSERT INTO t (id) VALUES (4), (1)');
  expect(lines).toEqual([]);
  await fails('INSERT OR FAIL INTO t (id) VALUES (4), (1)');
  await fails('INSERT OR FAIL INTO t (id) VALUES (5), (1)');
  await call(db, 'UPDATE t SET price = minutes / ?', 60);
  expect(lines).toEqual([
    expect.stringMatching(/changed nothing.*\(4\), \(1\)/),
    expect.stringContaining('minutes / ?'),
  ]);
  expect(await db.get('SELECT count(*) AS n FROM t')).toEqual({ n: 3 });
});
