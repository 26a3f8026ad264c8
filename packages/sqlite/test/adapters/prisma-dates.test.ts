import { expect, it, onTestFinished, vi } from 'vitest';
import type { Queries } from '../../src/index.ts';
import { adapter } from '../../src/prisma.ts';
import { sharedDatabase } from './open.ts';

const withContents = sharedDatabase();

const TABLES = 'CREATE TABLE sessions (expires DATETIME); CREATE TABLE visits (at DATETIME);';
const NUMBERS = 'INSERT INTO sessions VALUES (1000), (3000), (4000);';
const TEXT = "'1970-01-01T00:00:05.000+00:00'";
const EXPIRE = 'DELETE FROM `main`.`sessions` WHERE `main`.`sessions`.`expires` < ?';

/** A statement with one date, as Prisma's client sends it. */
const withDate = (sql: string) => ({
  sql,
  args: [new Date(2000)],
  argTypes: [{ scalarType: 'datetime' }],
});

async function connect(db: Queries) {
  const connection = await adapter(db).connect();
  return (sql: string) => connection.executeRaw(withDate(sql));
}

it.each([
  ['no rows', TABLES],
  ['the other format', `${TABLES} INSERT INTO sessions VALUES (${TEXT})`],
  ['other columns', 'CREATE TABLE sessions (expires, began DATETIME); CREATE TABLE visits (at)'],
])('follows the dates that are loaded into tables with %s', async (_, before) => {
  const db = await withContents(before);
  const run = await connect(db);
  expect(await run(EXPIRE)).toBe(0);
  await withContents(TABLES + NUMBERS);
  await run('INSERT INTO visits VALUES (?)');
  expect(await run(EXPIRE)).toBe(1);
  expect(await db.all('SELECT at FROM visits')).toEqual([{ at: 2000 }]);
});

it.each([
  'INSERT INTO sessions VALUES (1800000000)',
  'CREATE TABLE knex_migrations (at DATETIME); INSERT INTO knex_migrations VALUES (1800000000000)',
])('takes no format from the dates of another program: %s', async (other) => {
  const db = await withContents(TABLES + other);
  const run = await connect(db);
  await run('INSERT INTO visits VALUES (?)');
  expect(await db.get('SELECT typeof(at) AS type FROM visits')).toEqual({ type: 'text' });
});

it('repeats a statement with one more read, and notices a load with that', async () => {
  const db = await withContents(`${TABLES} INSERT INTO sessions VALUES (${TEXT})`);
  const execute = vi.fn<Queries['execute']>(db.execute);
  const counted: Queries = { ...db, execute, with: () => counted };
  const run = await connect(counted);
  const insert = 'INSERT INTO sessions VALUES (?)';
  await run(insert);
  execute.mockClear();
  await run(insert);
  expect(execute).toHaveBeenCalledTimes(2);
  await withContents(TABLES + NUMBERS);
  await run(insert);
  expect(await db.get('SELECT sum(expires) AS sum FROM sessions')).toEqual({ sum: 10_000 });
});

it.each(['sessions', 'visits'])(
  'sends a query together with its sample if %s has dates, and repeats it after a load',
  async (table) => {
    const db = await withContents(`${TABLES} INSERT INTO ${table} VALUES (${TEXT})`);
    const events: string[] = [];
    const execute: Queries['execute'] = (statement) => {
      events.push('sent');
      return db.execute(statement).finally(() => events.push('answered'));
    };
    const connection = await adapter({ ...db, execute }).connect();
    const query = withDate('SELECT 1 FROM sessions WHERE expires < ?');
    await connection.queryRaw(query);
    events.length = 0;
    expect((await connection.queryRaw(query)).rows).toHaveLength(0);
    expect(events.lastIndexOf('sent')).toBeLessThan(events.indexOf('answered'));
    await withContents(TABLES + NUMBERS);
    expect((await connection.queryRaw(query)).rows).toHaveLength(1);
  },
);

it('follows a load for which the write has to wait', async () => {
  const db = await withContents(TABLES);
  const [run, load] = [await connect(db), await db.begin()];
  await load.exec(NUMBERS);
  const deleted = run(EXPIRE);
  // This takes as many reads as the sample of the write.
  await (
    await connect(db)
  )('SELECT 1 FROM sessions WHERE expires < ?');
  await load.commit();
  expect(await deleted).toBe(1);
});

it('reports tables with different formats once, and uses the format of each', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  const db = await withContents(TABLES);
  const run = await connect(db);
  for (let count = 0; count < 5; count++) await run('INSERT INTO visits VALUES (?)');
  await db.exec(NUMBERS);
  expect([await run(EXPIRE), await run('DELETE FROM visits WHERE at <= ?')]).toEqual([1, 5]);
  const text = expect.stringMatching(/numbers \(in "sessions"."expires".*text \(in "visits"."at"/);
  expect(warn.mock.calls).toEqual([[text, 'DatabaseWarning']]);
});

it('refuses to delete by a column with both formats, and says how to convert it', async () => {
  const texts = Array.from({ length: 2000 }, () => `(${TEXT})`).join();
  const db = await withContents(`${TABLES} INSERT INTO sessions VALUES ${texts}; ${NUMBERS}`);
  const run = await connect(db);
  const message = String(await run(EXPIRE).catch(String));
  expect(message).toContain('would change the wrong rows');
  await db.exec(message.slice(message.indexOf('UPDATE')));
  expect(await run(EXPIRE)).toBe(1);
});
