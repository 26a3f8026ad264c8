import { cpSync, createReadStream, existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { databaseCodec, requiredVersion } from '../../src/machine/commands.ts';
import { DatabaseMachine } from '../../src/machine/database-machine.ts';
import {
  countOf,
  execFile,
  fileIn,
  fill,
  NOTES,
  open,
  queryFile,
  temporaryDirectory,
} from './support.ts';

const FORMAT = "FROM _bellwether_meta WHERE key = 'format'";
const META = 'CREATE TABLE _bellwether_meta (key TEXT PRIMARY KEY, value)';
const NEWER = "REPLACE INTO _bellwether_meta VALUES ('format', 2)";

const WITH_SIGNED_NAME = `CREATE TABLE notes (body); INSERT INTO notes VALUES ('kept');
  CREATE TABLE _bellwether_migrations (
    number INTEGER PRIMARY KEY, name TEXT NOT NULL, hash TEXT NOT NULL, applied_ms INTEGER NOT NULL
  ) WITHOUT ROWID;
  INSERT INTO _bellwether_migrations VALUES (1,
    'first sha256:f01fed80f0d0b07f14135bd22e0186281cc4fb4f8414f02b42672f4584a7e03f',
    '25cc295b6f0f9cbd78ec3b7284d005c4900841dd0a30b193e5799b191a15a881', 0)`;

describe('the format of the _bellwether_ tables', () => {
  it('stops a replica without a repair if it is newer, and is 1 if it has no number', async () => {
    const dataDir = temporaryDirectory();
    await (await open({ dataDir, migrations: [NOTES, fill('notes', 3)] })).close();
    execFile(fileIn(dataDir), NEWER);
    await expect(open({ dataDir })).rejects.toMatchObject({ code: 'newerFormat' });
    expect(existsSync(join(dataDir, 'damaged'))).toBe(false);
    execFile(fileIn(dataDir), `DELETE ${FORMAT}`);
    const db = await open({ dataDir });
    expect(await db.run(fill('notes', 1))).toMatchObject({ changes: 1, lastInsertRowid: 4 });
    expect(await countOf(db)).toBe(4);
    await db.close();
    expect(queryFile(fileIn(dataDir), `SELECT value ${FORMAT}`)).toEqual([[1]]);
  });

  it.each([
    [`${META}; ${NEWER}`, 'has format 2'],
    [
      'CREATE TABLE _bellwether_migrations (id, sql)',
      '_bellwether_migrations of an unknown format',
    ],
  ])('is checked in imports and snapshots: %s', async (sql, message) => {
    const importFrom = join(temporaryDirectory(), 'newer.db');
    execFile(importFrom, `${NOTES}; ${sql}`);
    await expect(open({ dataDir: temporaryDirectory(), importFrom })).rejects.toThrow(message);
    const [machine, directory] = [new DatabaseMachine({}), temporaryDirectory()];
    await machine.restore(createReadStream(importFrom), directory);
    await expect(machine.open(directory)).rejects.toMatchObject({ code: 'newerFormat' });
    await machine.close();
  });

  it("knows an ORM's migration by the hash in its name", async () => {
    const importFrom = join(temporaryDirectory(), 'backup.db');
    execFile(importFrom, WITH_SIGNED_NAME);
    const openWith = (sql: string) =>
      open({ dataDir: temporaryDirectory(), importFrom, migrations: [{ name: 'first', sql }] });
    expect(await countOf(await openWith('CREATE TABLE notes (body)'))).toBe(1);
    await expect(openWith('CREATE TABLE notes (text)')).rejects.toMatchObject({
      code: 'MIGRATION_CHANGED',
    });
  });

  it.each([
    ['\x80\0\0\0\x1f{"kind":"import","step":"load"}', { kind: 'import', step: 'load' }],
    ['\x80\0\0\0\x24{"kind":"condition","file":"intact"}', { kind: 'condition', file: 'intact' }],
  ])('reads command %# of version 2', (bytes, command) => {
    const decoded = databaseCodec.decode(Buffer.from(bytes, 'latin1'));
    expect(decoded).toEqual(command);
    expect(requiredVersion(decoded)).toBe(2);
  });

  it('refuses an unknown step in the log', () => {
    const bytes = databaseCodec.encode({ kind: 'import', step: 'pause' as 'cancel', attempt: 1 });
    expect(() => databaseCodec.decode(bytes)).toThrow('unknown kind');
  });
});

// Each fixture is a data directory without its database file. A statement, a batch and a transaction
// insert 2, 3 and 4 rows, and store last_insert_rowid() and changes(). Release 0.4.0 wrote version 2.
it.each([
  [2, ['2 0', '5 0', '9 0']],
  [3, ['2 2', '5 3', '9 4']],
])('replays a log of version %i as the release that wrote it does', async (version, values) => {
  const dataDir = temporaryDirectory();
  const fixture = new URL(`../testdata/log-version-${version}`, import.meta.url);
  cpSync(fixture, dataDir, { recursive: true });
  const db = await open({ dataDir });
  expect(await db.all('SELECT value FROM seen')).toEqual(values.map((value) => ({ value })));
});

// A statement, a batch and a transaction divide 1999 by parameters. Then follow OR FAIL, and
// last_insert_rowid() in two rows. Release 0.5.0 wrote version 3.
it.each([
  ['3-numbers', [19, 19, 3998, 19, 'rows 2'], -695095855],
  ['4', [19.99, 19, 3998, 19.99, 'rows 0'], -1990259439],
])('replays the numbers and outcomes in a log of version %s', async (version, values, hash) => {
  const dataDir = temporaryDirectory();
  const fixture = new URL(`../testdata/log-version-${version}`, import.meta.url);
  cpSync(fixture, dataDir, { recursive: true });
  const db = await open({ dataDir });
  expect(await db.all('SELECT value FROM seen')).toEqual(values.map((value) => ({ value })));
  await db.close();
  const stored = "SELECT value FROM _bellwether_meta WHERE key = 'outcome_hash'";
  expect(queryFile(fileIn(dataDir), stored)).toEqual([[hash]]);
});
