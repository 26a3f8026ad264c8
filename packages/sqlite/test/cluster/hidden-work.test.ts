/* Statements whose time does not follow from the number of rows that their text reads. */
import { expect, it } from 'vitest';
import { countOf, open, temporaryDirectory, useHosts } from '../node/support.ts';

const numbers = (count: number): string =>
  `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${count})`;
const rowsFrom = (first: number, rest = ''): string =>
  Array.from({ length: 9000 }, (_, at) => `(${first + at}${rest})`).join();

/** No index leads from users to events. */
const SCHEMA = `
  CREATE TABLE teams (id INTEGER PRIMARY KEY);
  CREATE TABLE users (id INTEGER PRIMARY KEY, team REFERENCES teams, note);
  CREATE TABLE events (id INTEGER PRIMARY KEY, user INTEGER REFERENCES users ON DELETE SET NULL, kind);
  CREATE INDEX kinds ON events (kind);
  CREATE TABLE exports (body); CREATE TABLE staging (n); CREATE TABLE totals (n); CREATE TABLE days (n);
  CREATE TRIGGER daily AFTER INSERT ON days BEGIN
    INSERT INTO totals SELECT sum(user) FROM events WHERE kind = 1; END;
  CREATE VIEW profiles AS SELECT id, (SELECT count(*) FROM events WHERE user = users.id) AS body FROM users;
  CREATE VIRTUAL TABLE search USING fts5 (body, content = 'profiles', content_rowid = id);
  ${numbers(19_000)} INSERT INTO users SELECT i, NULL, i FROM n;
  ${numbers(60_000)} INSERT INTO events SELECT i, 1, 1 FROM n;
  INSERT INTO exports VALUES (printf('%.2000000c', 'x'))`;

const SEARCH = "instr((SELECT body FROM exports), 'x' || note)";
const FRAME =
  'sum(id) OVER (ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING EXCLUDE TIES)';
const TIMED_OUT = { code: 'SQL_TIMED_OUT' };
const quiet = { migrations: [SCHEMA], onEvent: () => undefined };

const newDatabase = useHosts(3);

it('a write is stopped before the log, and the cluster goes on', async () => {
  const dbs = await newDatabase().startAll(quiet);
  const db = dbs[0].with({ statementTimeoutMs: 200 });
  const writes = [
    [`UPDATE users SET note = ${SEARCH}`],
    [`INSERT INTO totals SELECT ${FRAME} FROM users`],
    [`INSERT INTO days VALUES ${rowsFrom(1)}`],
    [`INSERT INTO users (id, team) VALUES (20000, 7), ${rowsFrom(20_001, ', NULL')}`],
    [
      'PRAGMA defer_foreign_keys = ON',
      'INSERT INTO events (user) VALUES (0)',
      `INSERT INTO users (id) VALUES ${rowsFrom(20_001)}`,
    ],
    ['DROP TABLE users'],
    ['DROP INDEX kinds', 'DROP TABLE users'],
    ["INSERT INTO search (search) VALUES ('rebuild')"],
  ];
  for (const batch of writes)
    await expect(db.batch(batch), batch.at(-1)!.slice(0, 60)).rejects.toMatchObject(TIMED_OUT);
  await db.exec('DROP TABLE events; DROP VIEW profiles; DROP TABLE users');
  for (const each of dbs) await each.run('INSERT INTO totals VALUES (1)');
  expect(await countOf(db, 'totals')).toBe(3);
}, 120_000);

it('a query with a limit is stopped', async () => {
  const db = await open({ ...quiet, dataDir: temporaryDirectory() });
  await db.exec(`CREATE VIRTUAL TABLE docs USING fts5 (body);
    INSERT INTO docs SELECT 'word' || id FROM users`);
  const queries = [
    `SELECT sum(${SEARCH}) FROM users`,
    `SELECT ${FRAME} FROM users`,
    'SELECT length(group_concat(hex(zeroblob(500))) OVER (ORDER BY id)) FROM users',
    `SELECT rowid FROM docs WHERE docs MATCH '${'word* OR '.repeat(2000)} word' ORDER BY rank`,
  ];
  for (const sql of queries) {
    const rows = db.with({ statementTimeoutMs: 100 }).all(sql);
    await expect(rows, sql.slice(0, 60)).rejects.toMatchObject(TIMED_OUT);
  }
}, 120_000);

it('a write is tried again if another replica has filled its table meanwhile', async () => {
  const [db, other] = await newDatabase().startAll(quiet);
  const tx = await other.begin();
  await tx.run(`INSERT INTO staging VALUES ${rowsFrom(1)}`);
  // The script needs a whole try, which does not wait for the write lock.
  const script = db
    .with({ statementTimeoutMs: 200 })
    .exec(
      'CREATE TABLE sums (n); INSERT INTO sums SELECT sum(a.n) FROM staging a, staging b, staging c',
    );
  const stopped = expect(script).rejects.toMatchObject(TIMED_OUT);
  for (let round = 0; round < 10; round++) await countOf(db, 'staging');
  await tx.commit();
  await stopped;
}, 120_000);

it('a signal ends the try of a write', async () => {
  const db = await open({ ...quiet, dataDir: temporaryDirectory(), statementTimeoutMs: 1e6 });
  const endless = 'INSERT INTO totals SELECT sum(a.id) FROM users a, users b, users c';
  const aborted = db.with({ signal: AbortSignal.timeout(300) }).run(endless);
  await expect(aborted).rejects.toMatchObject({ code: 'ABORTED', indeterminate: false });
  expect(await db.run('INSERT INTO totals VALUES (1)')).toMatchObject({ lastInsertRowid: 1 });
}, 120_000);

it('long queries leave a process to a short one that cannot be watched', async () => {
  const db = await open({ ...quiet, dataDir: temporaryDirectory() });
  const stop = new AbortController();
  const endless = 'SELECT sum(a.id) FROM users a, users b, users c';
  const reports = Array.from({ length: 6 }, () =>
    db.stale.with({ signal: stop.signal }).get(endless),
  );
  const short = 'SELECT group_concat(id) OVER (ORDER BY id) AS ids FROM users WHERE id < 3';
  expect(await db.stale.all(short)).toEqual([{ ids: '1' }, { ids: '1,2' }]);
  stop.abort();
  await Promise.allSettled(reports);
}, 120_000);
