import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { restoreTable, type RestoreTableOptions } from '../../src/index.ts';
import { fill, NOTES, temporaryDirectory, useHosts } from '../node/support.ts';

const newDatabase = useHosts(1);

const SHOP = `
  CREATE TABLE t (id INTEGER PRIMARY KEY AUTOINCREMENT, code UNIQUE ON CONFLICT REPLACE, note,
    twice AS (2 * id), parent REFERENCES t);
  CREATE INDEX by_note ON t (note);
  CREATE TABLE child (id REFERENCES t ON DELETE CASCADE);
  CREATE TABLE log (id);
  INSERT INTO t VALUES (1, 'a', 'x', NULL), (2, 'b', 'y', 1), (9, 'z', 'z', NULL);
  DELETE FROM t WHERE id = 9;
  INSERT INTO child VALUES (1), (2);
  CREATE TRIGGER logged AFTER INSERT ON t BEGIN INSERT INTO log VALUES (new.id); END`;
const SCHEMA = 'SELECT sql FROM sqlite_schema ORDER BY name';

async function backedUp(script: string) {
  const [db, from] = [await newDatabase().start(1), join(temporaryDirectory(), 'before.db')];
  await db.exec(script);
  await db.backup(from);
  const restore = (options: Partial<RestoreTableOptions> = {}) =>
    restoreTable(db, { table: 't', from, ...options });
  const read = (...queries: string[]) =>
    Promise.all(queries.map(async (sql) => (await db.execute({ sql })).rows));
  const everything = () =>
    read(SCHEMA, ...['t', 'child', 'log', 'sqlite_sequence'].map((it) => `SELECT * FROM ${it}`));
  return { db, from, restore, read, everything };
}

describe('restoreTable', { timeout: 30_000 }, () => {
  it('creates a dropped table, and then restores the children that a cascade deleted', async () => {
    const { db, restore, everything } = await backedUp(SHOP);
    const before = await everything();
    await db.exec('DROP TABLE t');
    expect(await restore({ table: 'T' })).toEqual({ updated: 0, inserted: 2 });
    await restore({ table: 'child', only: 'deleted' });
    expect(await everything()).toEqual(before);
  });

  it('restores exchanged unique values with skipTriggers, and keeps the children', async () => {
    const { db, restore, everything } = await backedUp(SHOP);
    const before = await everything();
    await db.exec("UPDATE t SET code = id; UPDATE t SET code = iif(id = 1, 'b', 'a')");
    await expect(restore()).rejects.toThrow('--skip-triggers');
    expect(await restore({ skipTriggers: true })).toEqual({ updated: 2, inserted: 0 });
    expect(await everything()).toEqual(before);
  });

  it.each([
    ["UPDATE t SET code = id; INSERT INTO t (code) VALUES ('b')", 't', 'a newer row'],
    ['DELETE FROM t', 'child', 'the tables that it refers to'],
  ])('changes nothing if a constraint fails after %s', async (mistake, table, remedy) => {
    const { db, restore, everything } = await backedUp(SHOP);
    await db.exec(mistake);
    const before = await everything();
    await expect(restore({ table })).rejects.toThrow(remedy);
    await expect(restore({ table, skipTriggers: true })).rejects.toThrow(remedy);
    expect(await everything()).toEqual(before);
  });

  it('restores only the chosen rows and columns, and keeps a new column', async () => {
    const { db, restore, read } = await backedUp(SHOP);
    await db.exec(`ALTER TABLE t ADD added; DELETE FROM t WHERE id = 2;
      UPDATE t SET code = 'new', note = 'wrong', added = 5`);
    expect(await restore({ only: 'changed', columns: ['note'] })).toEqual({
      updated: 1,
      inserted: 0,
    });
    expect(await restore({ only: 'deleted' })).toEqual({ updated: 0, inserted: 1 });
    expect((await read('SELECT code, note, added FROM t')).flat(2)).toEqual([
      'new',
      'x',
      5,
      'b',
      'y',
      null,
    ]);
  });

  it.each([')', ', PRIMARY KEY (k))', ', PRIMARY KEY (k, "a b")) WITHOUT ROWID'])(
    'restores every value exactly in a table that ends with %s',
    async (end) => {
      const { db, restore, read } =
        await backedUp(`CREATE TABLE t (k, "a b", v COLLATE NOCASE ${end};
        INSERT INTO t SELECT column1, 0, column2 FROM (VALUES (1, 1.0), (2, 'a'), (3, ''), (4, x''),
          (5, CAST(x'61e90062' AS TEXT)), (6, 9007199254740993), (7, NULL), (8, 0.1 + 0.2))`);
      const query = 'SELECT k, v, typeof(v), hex(v) FROM t ORDER BY k';
      const before = await read(query);
      await db.exec("UPDATE t SET v = iif(k = 1, 1, 'A'); DELETE FROM t WHERE k > 4");
      expect(await restore()).toEqual({ updated: 4, inserted: 4 });
      expect(await read(query)).toEqual(before);
    },
  );

  it('restores more than one write holds, and removes the copy of an interrupted run', async () => {
    const { db, restore, read } = await backedUp(`${NOTES}; ${fill('notes', 5000)}`);
    const before = await read(SCHEMA, 'SELECT * FROM notes');
    await db.exec('UPDATE notes SET body = 0; CREATE TABLE "bellwether restores notes: 1" (a)');
    await restore({ table: 'notes' });
    expect(await read(SCHEMA, 'SELECT * FROM notes')).toEqual(before);
  });

  it('names a wrong table, column or file', async () => {
    const { restore, from } = await backedUp(SHOP);
    await expect(restore({ table: 'u' })).rejects.toThrow('no ordinary table "u"');
    await expect(restore({ columns: ['nope'] })).rejects.toThrow('"nope" is not a column');
    await expect(restore({ from: `${from}2` })).rejects.toThrow('as an SQLite file');
    writeFileSync(from, SHOP);
    await expect(restore()).rejects.toThrow('as an SQLite file');
  });
});
