import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { withThread } from '../../src/files/sql-thread.ts';
import { DumpReader } from '../../src/import/dump-reader.ts';
import { asDump, CONTENTS, dumpOf, EXPECTED, NEXT_NOTE, SHELLS } from '../dumps.ts';
import { countOf, NOTES, queryFile, temporaryDirectory, useHosts } from '../node/support.ts';

const newDatabase = useHosts(1);

function fileWith(contents: string | Buffer): string {
  const file = join(temporaryDirectory(), "anna's data");
  writeFileSync(file, contents);
  return file;
}

/** Creates a database, and then puts into its schema what this SQLite would not accept. */
async function databaseWith(sql: string, edits: Record<string, string>): Promise<string> {
  const file = fileWith('');
  const updates = Object.entries(edits).map(
    ([from, to]) => `UPDATE sqlite_schema SET sql = replace(sql, '${from}', '${to}')`,
  );
  const settings = `PRAGMA foreign_keys = OFF; PRAGMA synchronous = OFF; PRAGMA writable_schema = ON`;
  await withThread(file, 'write', (it) => it.execEach([settings, sql, ...updates]));
  return file;
}

async function imported(importFrom: string, migrations: string[] = []) {
  const events: string[] = [];
  const onEvent = (text: string): void => void events.push(text);
  const db = await newDatabase().start(1, { importFrom, migrations, onEvent });
  return { db, events: events.join('\n') };
}

describe('importFrom with a dump', () => {
  it.each<[string, string | Buffer]>([
    ...SHELLS.map((shell): [string, string] => [`sqlite3 ${shell}`, dumpOf(shell)]),
    ['PowerShell', Buffer.from(`\uFEFF${dumpOf('3.53').replaceAll('\n', '\r\n')}`, 'utf16le')],
  ])('loads that of %s', async (_, dump) => {
    const { db, events } = await imported(fileWith(dump), [NEXT_NOTE]);
    expect((await db.execute({ sql: CONTENTS })).rows).toEqual([EXPECTED]);
    expect(events).toMatch(/^.*read 100%.*\n.*verifying it\n.*sent 100%/);
  });

  it('finds the same statements wherever the chunks end', () => {
    const bytes = Buffer.from(`${dumpOf('3.53')} /*/;**/ SELECT 4/2-1 [;], ";"`);
    const [whole, single] = [[bytes], [...bytes].map((byte) => Buffer.of(byte))].map((chunks) => {
      const reader = new DumpReader();
      return [...chunks.flatMap((chunk) => reader.add(chunk)), ...reader.end()];
    });
    expect(single).toEqual(whole);
    expect(whole!.at(-1)!.sql).toBe('SELECT 4/2-1 [;], ";"');
  });

  it('keeps large rows, any bytes of text, and strings in double quotes', async () => {
    const dump = asDump(`CREATE TABLE t (a, b CHECK (b <> "bad"));
      INSERT INTO t VALUES(X'${'ab'.repeat(5e6)}','caf\xe9');
      DELETE FROM sqlite_sequence;`);
    const { db, events } = await imported(fileWith(Buffer.from(dump, 'latin1')));
    expect(await db.get('SELECT length(a) a, hex(b) b FROM t')).toEqual({ a: 5e6, b: '636166E9' });
    await expect(db.run("UPDATE t SET b = 'bad'")).rejects.toThrow('CHECK');
    expect(events).toContain('line 4 is the first with text that is not UTF-8');
  });

  it('refuses an incomplete one with its line, and then accepts another', async () => {
    const [{ start }, dump] = [newDatabase(), asDump(`${NOTES};\n${NEXT_NOTE};`)];
    for (const [text, reason] of [
      [dump.slice(0, -14), 'line 2: BEGIN has no COMMIT'],
      [dump.replace('COMMIT;', 'ROLLBACK; -- due to errors'), 'line 5: the dump ends with ROLL'],
      [dump.replace('INTO notes', 'INTO other'), 'line 4: no such table'],
      [`${dump}ATTACH ':memory:' AS other`, 'line 6 has ATTACH'],
    ]) {
      await expect(start(1, { importFrom: fileWith(text!) })).rejects.toThrow(reason);
    }
    expect(await countOf(await start(1, { importFrom: fileWith(dump) }))).toBe(1);
  });
});

describe('the findings of an import', () => {
  it('are all reported, and such a database has compact backups that restore', async () => {
    const file = await databaseWith(
      `CREATE TABLE stamped (at DEFAULT (datetime('now', 'localtime')), id DEFAULT (uuid()));
      CREATE TABLE words (word COLLATE RTRIM, n CHECK (n <> 111), m CHECK (m < 222));
      CREATE TABLE plain (a); CREATE TABLE hashed (a); CREATE INDEX by_hash ON hashed (hex(a));
      CREATE TABLE gone (id INTEGER PRIMARY KEY AUTOINCREMENT); DROP TABLE gone;
      ${NOTES}; CREATE TABLE orphans (note REFERENCES notes); INSERT INTO orphans VALUES (1), (2);
      CREATE TABLE mismatched (a REFERENCES plain (a)); CREATE TABLE lost (a REFERENCES gone);
      INSERT INTO plain (rowid, a) VALUES (5, 'a' || char(0)), (6, 'a secret'), (9, 1);
      INSERT INTO words VALUES ('a', 1, 5); INSERT INTO hashed VALUES (1);
      CREATE TRIGGER slugs AFTER INSERT ON notes BEGIN SELECT slug(1), 1 REGEXP 2; END;
      CREATE TRIGGER quoted AFTER UPDATE OF body ON notes BEGIN SELECT "changed"; END;
      CREATE TRIGGER fine AFTER INSERT ON notes BEGIN SELECT 1; END;
      CREATE VIEW stale AS SELECT * FROM gone;
      CREATE VIEW fine_view AS SELECT date('now', 'localtime'), sqlite_version();
      CREATE VIRTUAL TABLE vectors USING rtree (id, a, b);
      CREATE VIRTUAL TABLE search USING fts5 (a, tokenize = porter); INSERT INTO search VALUES (1);
      DELETE FROM plain WHERE rowid = 6`,
      { RTRIM: 'german', 111: '"bad"', 222: '2', 'hex(': 'md5(', rtree: 'vec0', porter: 'icu' },
    );
    const { db, events } = await imported(file, ['DROP TRIGGER slugs', NEXT_NOTE]);
    for (const finding of [
      `table "stamped" uses the modifier 'localtime'`,
      'table "stamped" calls uuid()',
      'table "words" uses the collation german',
      'table "words" has rows that violate a CHECK',
      'index "by_hash" calls md5()',
      'table "orphans" has 2 rows whose foreign key',
      'table "mismatched" has a foreign key mismatch',
      'table "lost" has a foreign key to the missing table "gone"',
      'trigger "slugs" calls slug()',
      'trigger "slugs" calls regexp()',
      'trigger "quoted" has "changed"',
      'view "stale" cannot be used (no such table',
      'no such module: vec0',
      'no such tokenizer: icu',
    ]) {
      expect(events).toContain(finding);
    }
    expect(events).not.toContain('"fine');
    const backup = fileWith('');
    await db.backup(backup);
    expect(readFileSync(backup).includes('a secret')).toBe(false);
    expect(queryFile(backup, 'SELECT rowid FROM plain').flat()).toEqual([5, 9]);
    const sql = "SELECT rowid, sql FROM sqlite_schema WHERE name <> '_bellwether_meta'";
    expect(queryFile(backup, sql)).toEqual((await db.execute({ sql })).rows);
    expect(await countOf((await imported(backup)).db)).toBe(1);
  });

  it('refuse it if replicas could diverge, and then list the others too', async () => {
    const file = await databaseWith(
      `CREATE TABLE t (a DEFAULT (total_changes()), b DEFAULT (sqlite_version()));
      INSERT INTO t (rowid) VALUES (9223372036854775807);
      CREATE TABLE u (a COLLATE RTRIM UNIQUE); CREATE TABLE v (rowid, _rowid_, oid)`,
      { RTRIM: 'german' },
    );
    await expect(imported(file)).rejects.toThrow(
      /total_changes.*rowid 9223372036854775807.*german.*rename one.*not prevent.*sqlite_version/s,
    );
  });

  it('can be corrected by a migration', async () => {
    const dump = asDump("CREATE TABLE t (at DEFAULT (datetime('now','localtime')));");
    const fix = "UPDATE sqlite_schema SET sql = replace(sql, ',''localtime''', '')";
    const { db } = await imported(fileWith(dump), [fix, 'INSERT INTO t DEFAULT VALUES']);
    expect(await countOf(db, 't')).toBe(1);
  });

  it("leave out a table's strings in double quotes, which are corrected", async () => {
    const sql = 'CREATE TABLE t (a CHECK ("a" != 777), b); CREATE INDEX i ON t (b) WHERE a = 888';
    const { db } = await imported(await databaseWith(sql, { 777: '"x"', 888: '"y"' }));
    await db.run('ALTER TABLE t RENAME b TO c');
    await expect(db.run("INSERT INTO t VALUES ('x', 1)")).rejects.toThrow('CHECK');
  });

  it('include an index that had to be rebuilt', async () => {
    const sql = 'CREATE TABLE t (a, b); CREATE INDEX i ON t (a); INSERT INTO t VALUES (1, 2)';
    const { db, events } = await imported(await databaseWith(sql, { '(a)': '(b)' }));
    expect(events).toContain('table "t" had a damaged index');
    expect(await db.all('SELECT a FROM t WHERE b = 2')).toEqual([{ a: 1 }]);
  });
});

it('warns if the former program still writes to an imported file', async () => {
  const [importFrom, events] = [await databaseWith(NOTES, {}), [] as string[]];
  await newDatabase().start(1, { importFrom, onEvent: (text) => void events.push(text) });
  await withThread(importFrom, 'write', (it) => it.execEach([NEXT_NOTE]));
  const warnings = () => events.filter((it) => it.includes('has changed since it was imported'));
  await expect.poll(warnings, { timeout: 30_000 }).toHaveLength(1);
});
