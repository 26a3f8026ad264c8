import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type App, connectToCluster } from 'bellwether';
import { type Database, openDatabase } from 'bellwether/sqlite';
import { adapter } from 'bellwether/sqlite/prisma';
import { startTestApp, type TestApp } from 'bellwether/testing';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';

const COMMAND = fileURLToPath(new URL('../../../dist/cli/main.js', import.meta.url));
const SLOW = { timeout: 90_000 };

const directory = mkdtempSync(join(tmpdir(), 'bellwether-sql-files-'));
let shop: TestApp<{ db: Database }>;
let db: Database;

const asDump = (body: string): string =>
  `PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\n${body}\nCOMMIT;\n`;

function sql(input: string | Buffer, ...args: string[]) {
  const { discovery, secret } = shop.connectOptions;
  const env = {
    BELLWETHER_DISCOVERY: String(discovery),
    BELLWETHER_SECRET: String(secret),
    TMPDIR: directory,
  };
  return new Promise<{ code: unknown; out: string; errors: string }>((resolve) => {
    execFile(process.execPath, [COMMAND, 'sql', ...args], { env }, (error, out, errors) =>
      resolve({ code: error?.code ?? 0, out, errors }),
    ).stdin!.end(input);
  });
}

beforeAll(async () => {
  const setup = async (app: App) => ({ db: (db = await openDatabase({ app, name: 'shop' })) });
  shop = await startTestApp({ setup });
}, SLOW.timeout);

afterAll(async () => {
  await shop?.[Symbol.asyncDispose]();
  rmSync(directory, { recursive: true });
});

describe('bellwether sql', SLOW, () => {
  it('imports dumps of any size, completely or not at all', async () => {
    const first = asDump(`CREATE TABLE old (at DEFAULT (datetime('now','localtime')));
      INSERT INTO old(rowid,at) VALUES(7,'then');`);
    expect(await sql(first)).toMatchObject({
      code: 0,
      errors: expect.stringContaining('localtime'),
    });
    const large = asDump(`CREATE TABLE big (a);\nINSERT INTO big VALUES(X'${'ab'.repeat(22e5)}');`);
    const errors = expect.stringContaining('nothing was loaded: line 2: BEGIN has no COMMIT');
    expect(await sql(large.slice(0, 100), '--as-dump')).toMatchObject({ code: 1, errors });
    await db.run("UPDATE old SET at = 'kept'");
    const file = join(directory, 'large.sql');
    writeFileSync(file, large);
    expect(await sql('', '--file', file)).toMatchObject({
      code: 0,
      errors: expect.stringContaining('sent 100%'),
    });
    const found = await db.all('SELECT old.rowid, at, length(a) AS n FROM old, big');
    expect(found).toEqual([{ rowid: 7, at: 'kept', n: 22e5 }]);
    expect(readdirSync(directory).join()).not.toContain('load');
  });

  it('lets the transactions of all replicas wait for a load', async () => {
    await db.run('CREATE TABLE waited (n)');
    const done = new AbortController();
    const writers = shop.nodes.map(async ({ db: own }) => {
      let count = 0;
      const ADD = 'INSERT INTO waited VALUES (1)';
      for (; !done.signal.aborted; count++) await own.transaction((tx) => tx.run(ADD));
      return count;
    });
    expect(await sql('CREATE TABLE loaded (a)', '--as-dump')).toMatchObject({ code: 0 });
    done.abort();
    const total = (await Promise.all(writers)).reduce((sum, count) => sum + count);
    expect(await db.get('SELECT count(*) AS n FROM waited')).toEqual({ n: total });
  });

  it('prints the rows of a script that has foreign keys off', async () => {
    const script = `CREATE TABLE parent (id INTEGER PRIMARY KEY); INSERT INTO parent VALUES (1);
      CREATE TABLE child (id REFERENCES parent); INSERT INTO child VALUES (1);
      PRAGMA foreign_keys = OFF; INSERT INTO parent VALUES (2) RETURNING 'added';
      DELETE FROM parent; INSERT INTO parent VALUES (1); PRAGMA foreign_keys = ON; SELECT 'done'`;
    expect(await sql(script)).toMatchObject({
      code: 0,
      out: expect.stringMatching(/added.*done/s),
    });
  });

  it('runs a migration with a rebuild, a TEMP table and savepoints', async () => {
    const script = `CREATE TABLE p (id INTEGER PRIMARY KEY); CREATE TABLE c (p REFERENCES p);
      BEGIN; INSERT INTO p VALUES (1); SAVEPOINT s; INSERT INTO p VALUES (2); ROLLBACK TO s;
      INSERT INTO c SELECT id FROM p; COMMIT;
      PRAGMA foreign_keys = OFF; CREATE TABLE n (id INTEGER PRIMARY KEY, more); DROP TABLE p;
      CREATE TEMP TABLE t AS SELECT p FROM c; BEGIN; DELETE FROM t; ROLLBACK;
      INSERT INTO n SELECT p, 'new' FROM t; ALTER TABLE n RENAME TO p`;
    expect(await sql(script)).toMatchObject({ code: 0, errors: '' });
    expect(await db.all('SELECT * FROM p')).toEqual([{ id: 1, more: 'new' }]);
  });

  it('sends a transaction that exceeds a batch, with its savepoints and lines', async () => {
    await db.run('CREATE TABLE bulk (n UNIQUE)');
    const inserts = (from: number, count: number): string =>
      Array.from({ length: count }, (_, at) => `INSERT INTO bulk VALUES (${from + at});\n`).join(
        '',
      );
    const script = `BEGIN; ${inserts(0, 10_000)} SAVEPOINT wide; ${inserts(20_000, 150)}
      SAVEPOINT a; ${inserts(30_000, 1)} RELEASE a; ROLLBACK TO wide;
      SAVEPOINT b; ${inserts(10_000, 1)} SAVEPOINT c; ${inserts(40_000, 1)} ROLLBACK TO c; RELEASE b; COMMIT;`;
    const { code, out } = await sql(script);
    expect([code, out.split('1 row changed').length - 1]).toEqual([0, 10_153]);
    for (const verb of ['INSERT', 'INSERT OR ROLLBACK']) {
      const failing = `BEGIN; SAVEPOINT s;\n${inserts(50_000, 150)}${verb} INTO bulk VALUES (0);\nSELECT 1; COMMIT;`;
      expect((await sql(failing)).errors).toContain('line 152: UNIQUE');
    }
    expect(await db.get('SELECT count(*) AS n, max(n) AS last FROM bulk')).toEqual({
      n: 10_001,
      last: 10_000,
    });
  });

  it('keeps its own last_insert_rowid() and changes() among other writers', async () => {
    await db.exec('CREATE TABLE o (a); CREATE TABLE l (id, n); CREATE TABLE other (a)');
    const done = new AbortController();
    const others = (async () => {
      while (!done.signal.aborted) await db.run('INSERT INTO other VALUES (1)');
    })();
    const script = `INSERT INTO o (rowid) VALUES (-8), (-9); UPDATE o SET a = 1;
      SELECT last_insert_rowid(), changes(); INSERT OR IGNORE INTO o (rowid) VALUES (-8);
      BEGIN; SAVEPOINT s; INSERT INTO l VALUES (last_insert_rowid(), changes()); COMMIT;
      INSERT INTO l VALUES (last_insert_rowid(), changes());
      PRAGMA foreign_keys = OFF; INSERT INTO o VALUES (1); SELECT last_insert_rowid()`;
    const { out, errors } = await sql(script, '--json').finally(() => done.abort());
    await others;
    expect(out).toContain('[{"last_insert_rowid()":-9,"changes()":2}]');
    expect(errors).toContain('line 5: last_insert_rowid() is unknown');
    expect(await db.all('SELECT * FROM l')).toEqual([
      { id: -9, n: 0 },
      { id: 1, n: 1 },
    ]);
    await expect(db.get('SELECT changes()')).rejects.toMatchObject({ code: 'SQL_REFUSED' });
  });

  it('gives triggers its own changes()', async () => {
    await db.exec(`CREATE TABLE w (a); CREATE TABLE counted (n);
      CREATE TRIGGER counts BEFORE DELETE ON w BEGIN INSERT INTO counted VALUES (changes()); END`);
    await sql('INSERT INTO w VALUES (1), (2); DELETE FROM w WHERE a = 1');
    expect(await db.all('SELECT n FROM counted')).toEqual([{ n: 2 }]);
  });

  it('refuses Windows-1252 with its line, except in a comment', async () => {
    const script = '-- caf\xe9\nSELECT 1;\n';
    expect(await sql(Buffer.from(script, 'latin1'))).toMatchObject({ code: 0, errors: '' });
    expect(await sql(Buffer.from(`${script}SELECT 'caf\xe9';`, 'latin1'))).toMatchObject({
      code: 1,
      out: '',
      errors: expect.stringContaining('line 3 is not valid UTF-8'),
    });
  });

  it('leaves no outdated sample behind a load, on a replica or in a script', async () => {
    const app = await connectToCluster(shop.connectOptions);
    onTestFinished(() => app.close());
    const databases = [db, await openDatabase({ app, name: 'shop' })];
    const clients = await Promise.all(databases.map((it) => adapter(it).connect()));
    const query = {
      sql: 'SELECT count(*) FROM sessions WHERE expires < ?',
      args: [new Date(2000)],
      argTypes: [{ scalarType: 'datetime' }],
    };
    const expired = () => Promise.all(clients.map(async (it) => (await it.queryRaw(query)).rows));
    await db.exec(`CREATE TABLE sessions (expires DATETIME); CREATE TABLE dropped (a);
      CREATE TABLE many AS WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 9999)
      SELECT i FROM n`);
    expect(await expired()).toEqual([[[0]], [[0]]]);
    const slow = 'DELETE FROM many WHERE i = (SELECT count(*) FROM many a, many b, many c)';
    const limited = db.with({ statementTimeoutMs: 1000 });
    await expect(limited.run(slow)).rejects.toMatchObject({ code: 'SQL_TIMED_OUT' });
    const changed: string[] = [];
    db.on('change', ({ tables }) => changed.push(...tables));
    const dump = `INSERT INTO sessions VALUES (1000), (3000);
      DROP TABLE dropped; DELETE FROM many WHERE i > 70`;
    expect(await sql(dump, '--as-dump')).toMatchObject({ code: 0 });
    expect(await expired()).toEqual([[[1]], [[1]]]);
    expect(await limited.run(slow)).toMatchObject({ changes: 0 });
    expect(changed).toContain('dropped');
  });

  it('prints the results and errors of a transaction that it rolls back', async () => {
    await db.exec('CREATE TABLE r (a); INSERT INTO r VALUES (1)');
    const script = `BEGIN; DELETE FROM r; SELECT count(*) n FROM r; ROLLBACK; SELECT a FROM r; BEGIN;
      DELETE FROM missing;
      ROLLBACK`;
    expect(await sql(script, '--json')).toEqual({
      code: 1,
      out: '{"changes":1,"lastInsertRowid":0}\n[{"n":0}]\n[{"a":1}]\n',
      errors: expect.stringContaining('line 2: no such table'),
    });
  });

  it('withdraws a waiting write whose script has gone', async () => {
    await db.run('CREATE TABLE withdrawn (n)');
    const script = await connectToCluster(shop.connectOptions);
    const remote = await openDatabase({ app: script, name: 'shop' });
    const blocking = await db.with({ transactionTimeoutMs: Infinity }).begin();
    await remote.get('SELECT 1');
    const stop = new AbortController();
    const write = remote.with({ signal: stop.signal }).run('INSERT INTO withdrawn VALUES (1)');
    await remote.stale.get('SELECT 1');
    stop.abort();
    await expect(write).rejects.toMatchObject({ code: 'ABORTED' });
    await script.close();
    expect(await sql('SELECT 1')).toMatchObject({ code: 0 });
    await blocking.commit();
    for (const node of shop.nodes) await node.db.run('INSERT INTO withdrawn VALUES (2)');
    expect(await db.all('SELECT DISTINCT n FROM withdrawn')).toEqual([{ n: 2 }]);
  });

  it('ends a statement after --statement-timeout', async () => {
    const endless = `WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 9999)
      SELECT count(*) FROM n a, n b, n c`;
    const errors = expect.stringMatching(/200 ms.* --statement-timeout /);
    expect(await sql(endless, '--statement-timeout', '200')).toMatchObject({ code: 1, errors });
  });
});
