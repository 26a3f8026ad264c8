import { copyFileSync, existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { countOf, execFile, fileIn, fill, NOTES, open } from './support.ts';
import { queryFile, temporaryDirectory, useHosts, withFile } from './support.ts';

function sourceWith(sql: string): string {
  const file = join(temporaryDirectory(), 'my data.db');
  execFile(file, sql);
  return file;
}

const contentsOf = (directory: string) =>
  readdirSync(directory).map((name) => [name, readFileSync(join(directory, name), 'base64')]);

const RICH = `
  PRAGMA user_version = 42;
  CREATE TABLE notes (id INTEGER PRIMARY KEY AUTOINCREMENT, body TEXT);
  CREATE TABLE plain (word);
  CREATE VIRTUAL TABLE search USING fts5(body);
  CREATE TRIGGER indexed AFTER INSERT ON notes BEGIN INSERT INTO search VALUES (new.body); END;
  INSERT INTO notes VALUES (1, 'grüße 日本'), (90, 'deleted');
  DELETE FROM notes WHERE id = 90;
  INSERT INTO plain (rowid, word) VALUES (77, 'kept');`;

const newDatabase = useHosts(1);

describe('importFrom', () => {
  it.each([
    'PRAGMA page_size = 512',
    "PRAGMA page_size = 65536; PRAGMA encoding = 'UTF-16be'",
    "PRAGMA auto_vacuum = FULL; PRAGMA encoding = 'UTF-16le'; PRAGMA journal_mode = WAL",
  ])('keeps everything in a file with %s, and so does a backup', async (settings) => {
    const [importFrom, directory] = [sourceWith(`${settings}; ${RICH}`), temporaryDirectory()];
    const db = await newDatabase().start(1, { importFrom });
    const inserted = await db.run("INSERT INTO notes (body) VALUES ('grüße again')");
    expect(inserted.lastInsertRowid).toBe(91);
    const found = await db.all("SELECT body FROM search WHERE search MATCH 'grüße' ORDER BY rowid");
    expect(found).toEqual([{ body: 'grüße 日本' }, { body: 'grüße again' }]);
    const backup = join(directory, 'backup.db');
    await db.backup(backup);
    const sql = 'SELECT plain.rowid, user_version FROM plain, pragma_user_version';
    expect(queryFile(backup, sql)).toEqual([[77, 42]]);
  });

  it('includes the WAL beside the file, also through a link, and changes neither', async () => {
    const [live, directory] = [sourceWith(NOTES), temporaryDirectory()];
    const file = join(directory, 'crashed.db');
    withFile(live, (connection) => {
      connection.exec(`PRAGMA journal_mode = WAL; ${fill('notes', 5)}`);
      for (const suffix of ['', '-wal']) copyFileSync(live + suffix, file + suffix);
    });
    const [before, importFrom] = [contentsOf(directory), join(temporaryDirectory(), 'link.db')];
    symlinkSync(file, importFrom);
    expect(await countOf(await newDatabase().start(1, { importFrom }))).toBe(5);
    expect(contentsOf(directory)).toEqual(before);
  });

  it('refuses a bad file with the reason, and then accepts a good one', async () => {
    const [{ start, dataDirOf }, good] = [
      newDatabase(),
      sourceWith(`${NOTES}; ${fill('notes', 50)}`),
    ];
    const importFrom = join(dirname(good), 'bad.db');
    const refuses = (reason: string, file = importFrom) =>
      expect(start(1, { importFrom: file, migrations: [NOTES] })).rejects.toMatchObject({
        code: 'BAD_OPTIONS',
        message: expect.stringContaining(`importFrom: ${file} ${reason}`),
      });
    const missing = open({ dataDir: temporaryDirectory(), importFrom });
    await expect(missing).rejects.toThrow(`importFrom: ${importFrom} does not exist`);
    await refuses('cannot be imported: it is not a regular file', dirname(good));
    writeFileSync(importFrom, 'id,body\n1,a\n');
    await refuses('cannot be imported: it is not an SQLite database');
    writeFileSync(importFrom, readFileSync(good).fill(7, 3 * 4096, 4 * 4096));
    await refuses('is damaged');
    truncateSync(importFrom, 8192);
    await refuses('is damaged');
    expect(await countOf(await start(1, { importFrom: good }))).toBe(50);
    expect(readdirSync(dataDirOf(1), { recursive: true }).join()).not.toContain('import');
  });

  it('never replaces tables', async () => {
    const { start } = newDatabase();
    await (await start(1, { migrations: [NOTES] })).close();
    const late = start(1, { importFrom: sourceWith(RICH) });
    await expect(late).rejects.toThrow('this database already has tables');
  });
});

describe('importFrom on three replicas', { timeout: 60_000 }, () => {
  const newReplicas = useHosts(3);

  it('runs once, before the migrations, although not every replica has the file', async () => {
    const { start } = newReplicas();
    const importFrom = sourceWith(`${NOTES}; ${fill('notes', 3000)}`);
    const events: string[] = [];
    const onEvent = (text: string): void => void events.push(text);
    const options = { importFrom, onEvent, migrations: ['DELETE FROM notes WHERE id > 2500'] };
    const lacking = { ...options, importFrom: `${importFrom}.absent` };
    const dbs = await Promise.all([start(1, options), start(2, options), start(3, lacking)]);
    expect(await Promise.all(dbs.map((db) => countOf(db)))).toEqual([2500, 2500, 2500]);
    expect(events.filter((text) => text.includes('sent 100%'))).toHaveLength(1);
    rmSync(importFrom);
    await dbs[0].close();
    expect(await countOf(await start(1, options))).toBe(2500);
  });

  it('is taken over when the replica that sends the file stops', async () => {
    const { start } = newReplicas();
    const importFrom = sourceWith(`${NOTES}; ${fill('notes', 5000)}`);
    const [later, stop] = [`${importFrom}.later`, new AbortController()];
    const onEvent = (text: string): void => {
      if (!text.includes('sent 60%')) return;
      copyFileSync(importFrom, later);
      stop.abort();
    };
    const others = Promise.all([start(2, { importFrom: later }), start(3, { importFrom: later })]);
    const first = start(1, { importFrom, onEvent, signal: stop.signal });
    await expect(first).rejects.toMatchObject({ code: 'ABORTED' });
    const dbs = [...(await others), await start(1)];
    expect(await Promise.all(dbs.map((db) => countOf(db)))).toEqual([5000, 5000, 5000]);
  });
});

describe('backup', () => {
  it('writes one private file, which starts a new cluster with the same migrations', async () => {
    const [directory, migrations] = [temporaryDirectory(), [NOTES, fill('notes', 500)]];
    const transactions = { nothing: () => 0 };
    const db = await newDatabase().start(1, { migrations, transactions });
    const file = join(directory, 'backup.db');
    writeFileSync(file, '', { mode: 0o644 });
    await db.backup(file);
    await db.run(fill('notes', 1));
    const [written] = await Promise.all([db.backup(file), db.run('SELECT 1')]);
    const { size, mode } = statSync(file);
    expect(written).toEqual({ index: expect.any(Number), bytes: size });
    expect([readdirSync(directory), mode & 0o777]).toEqual([['backup.db'], 0o600]);
    expect(queryFile(file, 'PRAGMA journal_mode')).toEqual([['delete']]);
    const tables = queryFile(
      file,
      "SELECT name FROM sqlite_schema WHERE type = 'table' ORDER BY 1",
    );
    expect(tables.flat()).toEqual(['_bellwether_migrations', 'notes']);
    migrations.push(fill('notes', 10));
    const copy = await newDatabase().start(1, { importFrom: file, migrations });
    expect(await countOf(copy)).toBe(511);
  });

  it('refuses dangerous targets, and leaves nothing behind when it fails', async () => {
    const [directory, dataDir] = [temporaryDirectory(), temporaryDirectory()];
    const db = await open({ dataDir, migrations: [NOTES] });
    const file = join(directory, 'backup.db');
    symlinkSync(dataDir, join(directory, 'link'));
    await expect(db.backup(fileIn(dataDir))).rejects.toThrow('it is in the data directory');
    await expect(db.backup(join(directory, 'link', 'a.db'))).rejects.toThrow('data directory');
    await expect(db.backup(directory)).rejects.toThrow('it is not a regular file');
    await expect(db.backup('')).rejects.toThrow('must be a path');
    await expect(db.backup(file, { signal: AbortSignal.abort() })).rejects.toThrow('aborted');
    writeFileSync(`${file}-wal`, 'frames');
    await expect(db.backup(file)).rejects.toThrow(`SQLite would apply ${file}-wal`);
    const under = db.backup(join(`${file}-wal`, 'a.db'));
    await expect(under).rejects.toMatchObject({ code: 'BACKUP_FAILED' });
    expect(existsSync(file)).toBe(false);
    expect(await countOf(db)).toBe(0);
  });
});

it('a backup keeps the file of another history, and replaces its own', async () => {
  const directory = temporaryDirectory();
  const file = join(directory, 'last.db');
  const lost = await newDatabase().start(1, { migrations: [NOTES, fill('notes', 3)] });
  const empty = await newDatabase().start(1, { migrations: [NOTES] });
  for (const db of [lost, lost, empty, empty]) await db.backup(file);
  const sql = 'SELECT count(*), (SELECT * FROM pragma_integrity_check) FROM notes';
  const found = readdirSync(directory).flatMap((name) => queryFile(join(directory, name), sql));
  expect(found).toEqual([
    [0, 'ok'],
    [3, 'ok'],
  ]);
});
