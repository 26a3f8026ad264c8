import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { App } from 'bellwether';
import { type Database, openDatabase } from 'bellwether/sqlite';
import { startTestApp, type TestApp } from 'bellwether/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

const COMMAND = fileURLToPath(new URL('../../../dist/cli/main.js', import.meta.url));
const SLOW = { timeout: 90_000 };

const directory = mkdtempSync(join(tmpdir(), 'bellwether-sql-files-'));
let shop: TestApp<{ db: Database }>;
let db: Database;

const asDump = (body: string): string =>
  `PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\n${body}\nCOMMIT;\n`;

function sql(input: string, ...args: string[]) {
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

  it('ends a statement after --statement-timeout', async () => {
    const endless = `WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 9999)
      SELECT count(*) FROM n a, n b, n c`;
    const errors = expect.stringContaining('200 ms');
    expect(await sql(endless, '--statement-timeout', '200')).toMatchObject({ code: 1, errors });
  });
});
