import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { countOf, NOTES, open, temporaryDirectory } from '../node/support.ts';

const burst = <T>(length: number, call: (at: number) => Promise<T>): Promise<T[]> =>
  Promise.all(Array.from({ length }, (_, at) => call(at)));

it('more calls than the cluster takes at once wait, and keep their order', async () => {
  const db = await open({ dataDir: temporaryDirectory(), migrations: [NOTES] });
  const add = async (body: string) =>
    (await db.run('INSERT INTO notes (body) VALUES (?)', body)).lastInsertRowid;
  const ids = await burst(70_000, () => add(''));
  expect(ids.findIndex((id, at) => id !== at + 1)).toBe(-1);
  const rows = await burst(70_000, (at) => db.get('SELECT id FROM notes WHERE id = ?', at + 1));
  expect(rows.at(-1)).toEqual({ id: 70_000 });
  await burst(80, () => add('x'.repeat(2 ** 20)));
  expect(await countOf(db)).toBe(70_080);
}, 120_000);

it('a burst of queries gives the event loop its turns, and heeds a signal', async () => {
  const db = await open({ dataDir: temporaryDirectory(), migrations: [NOTES] });
  await db.exec(`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 10000)
    INSERT INTO notes SELECT i, i FROM n`);
  const stop = new AbortController();
  const sum = () => db.stale.with({ signal: stop.signal }).get('SELECT sum(body) FROM notes');
  const settled = Promise.allSettled(Array.from({ length: 5000 }, sum));
  setImmediate(() => stop.abort());
  expect((await settled).at(-1)).toMatchObject({ reason: { code: 'ABORTED' } });
});

it('results and waiting writes are limited by the heap', async () => {
  const program = fileURLToPath(new URL('small-heap.mjs', import.meta.url));
  const args = ['--no-warnings', '--max-old-space-size=200', program, temporaryDirectory()];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  expect(JSON.parse(stdout)).toEqual([
    300_000,
    300_000,
    'SQL_TOO_LARGE',
    'SQL_TOO_LARGE',
    'OVERLOADED',
  ]);
}, 120_000);
