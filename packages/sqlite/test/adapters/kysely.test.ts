import {
  CamelCasePlugin,
  CompiledQuery,
  DummyDriver,
  type Generated,
  Kysely,
  sql,
  SqliteDialect,
} from 'kysely';
import { jsonArrayFrom } from 'kysely/helpers/sqlite';
import type { Migration } from 'kysely/migration';
import { describe, expect, expectTypeOf, it } from 'vitest';
import { batch, compileMigrations, dialect } from '../../src/kysely.ts';
import { newDataDir, open, sharedDatabase } from './open.ts';

interface Tables {
  authors: { id: Generated<number>; name: string };
  books: { id: Generated<number>; author_id: number; name: string };
  things: { value: unknown };
}

const SCHEMA = `
  CREATE TABLE authors (id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE);
  CREATE TABLE books (id INTEGER PRIMARY KEY, author_id INTEGER REFERENCES authors, name TEXT);
  CREATE TABLE things (value);
  INSERT INTO authors VALUES (1, 'Austen');
  INSERT INTO books VALUES (7, 1, 'Emma');`;

const databaseWith = sharedDatabase();

async function start() {
  const database = await databaseWith(SCHEMA);
  return { database, kysely: new Kysely<Tables>({ dialect: dialect(database) }) };
}

const namesIn = async (kysely: Kysely<Tables>): Promise<string[]> =>
  (await kysely.selectFrom('authors').select('name').orderBy('id').execute()).map((r) => r.name);

describe('the Kysely dialect', () => {
  it('inserts, updates and deletes, with counts and RETURNING', async () => {
    const { kysely } = await start();
    const insert = kysely.insertInto('authors').values({ name: 'Eliot' });
    expect(await insert.executeTakeFirst()).toEqual({ insertId: 2n, numInsertedOrUpdatedRows: 1n });
    expect(await insert.orIgnore().executeTakeFirst()).toEqual({ numInsertedOrUpdatedRows: 0n });
    const update = kysely.updateTable('authors').set({ name: 'Woolf' }).where('id', '=', 2);
    expect(await update.executeTakeFirst()).toEqual({ numUpdatedRows: 1n });
    expect(await update.returningAll().execute()).toEqual([{ id: 2, name: 'Woolf' }]);
    const remove = kysely.deleteFrom('authors').where('id', '>', 1);
    expect(await remove.executeTakeFirst()).toEqual({ numDeletedRows: 1n });
    expect(await namesIn(kysely)).toEqual(['Austen']);
  });

  it('joins tables with columns of the same name, and nests rows as JSON', async () => {
    const { kysely } = await start();
    const joined = kysely.selectFrom('authors').innerJoin('books', 'author_id', 'authors.id');
    expect(await joined.select(['authors.name as author', 'books.name']).execute()).toEqual([
      { author: 'Austen', name: 'Emma' },
    ]);
    expect(await joined.selectAll().execute()).toEqual([{ id: 7, author_id: 1, name: 'Emma' }]);
    const books = jsonArrayFrom(kysely.selectFrom('books').select('name')).as('books');
    expect(await kysely.selectNoFrom(books).execute()).toEqual([{ books: '[{"name":"Emma"}]' }]);
  });

  it('stores blobs, booleans, bigints and null', async () => {
    const { kysely } = await start();
    const values = [Buffer.from([0, 255]), true, 2n ** 62n + 1n, 1.5, null];
    await kysely
      .insertInto('things')
      .values(values.map((value) => ({ value })))
      .execute();
    const [blob, ...others] = await kysely.selectFrom('things').select('value').execute();
    expect([...(blob!.value as Uint8Array)]).toEqual([0, 255]);
    expect(others.map(({ value }) => value)).toEqual([1, 2n ** 62n + 1n, 1.5, null]);
  });

  it("rejects with SQLite's code", async () => {
    const { kysely } = await start();
    await expect(
      kysely.insertInto('authors').values({ name: 'Austen' }).execute(),
    ).rejects.toMatchObject({ code: 'SQLITE_CONSTRAINT_UNIQUE' });
  });

  it("has the caller in an error's stack", async () => {
    const { kysely } = await start();
    async function caller() {
      await sql`DELETE FROM missing`.execute(kysely);
    }
    await expect(caller()).rejects.toHaveProperty('stack', expect.stringContaining('caller'));
  });

  it("builds a schema, and introspects only the user's tables", async () => {
    const { kysely } = await start();
    await kysely.schema
      .createTable('tags')
      .addColumn('id', 'integer', (column) => column.primaryKey().autoIncrement())
      .addColumn('made', 'text', (column) => column.notNull().defaultTo(sql`CURRENT_TIMESTAMP`))
      .execute();
    await kysely.schema.createIndex('by_time').on('tags').column('made').execute();
    await kysely.schema.dropTable('things').execute();
    const tables = await kysely.introspection.getTables();
    expect(tables.map(({ name }) => name)).toEqual(['authors', 'books', 'tags']);
    expect(tables[2]!.columns).toMatchObject([
      { name: 'id', isAutoIncrementing: true },
      { name: 'made', isNullable: false, hasDefaultValue: true },
    ]);
  });

  it('leaves the database open when Kysely is destroyed', async () => {
    const { database, kysely } = await start();
    await namesIn(kysely);
    await kysely.destroy();
    expect(await database.get('SELECT 1 AS one')).toEqual({ one: 1 });
  });
});

describe('a Kysely batch', () => {
  it('returns typed results, which pass through the plugins', async () => {
    const { database } = await start();
    const kysely = new Kysely<{ books: { authorId: number; name: string } }>({
      dialect: dialect(database),
      plugins: [new CamelCasePlugin()],
    });
    const [inserted, selected] = await batch(kysely, [
      kysely.insertInto('books').values({ authorId: 1, name: 'Persuasion' }),
      kysely.selectFrom('books').select('authorId').compile(),
    ]);
    expect(inserted).toMatchObject({ insertId: 8n, numAffectedRows: 1n });
    expect(selected.rows).toEqual([{ authorId: 1 }, { authorId: 1 }]);
    expectTypeOf(selected.rows).toEqualTypeOf<{ authorId: number }[]>();
    expect(await batch(kysely, [])).toEqual([]);
  });

  it('has no effect if one query fails', async () => {
    const { kysely } = await start();
    const inserts = ['Eliot', 'Austen'].map((name) =>
      kysely.insertInto('authors').values({ name }),
    );
    await expect(batch(kysely, inserts)).rejects.toMatchObject({
      code: 'SQLITE_CONSTRAINT_UNIQUE',
    });
    expect(await namesIn(kysely)).toEqual(['Austen']);
  });

  it('refuses another dialect, which would not make it atomic', async () => {
    const other = new SqliteDialect({ database: undefined as never });
    other.createDriver = () => new DummyDriver();
    await expect(batch(new Kysely({ dialect: other }), [])).rejects.toThrow('needs a Kysely');
  });
});

describe("Kysely's migrations", () => {
  const VALUES = ["it's; -- ?", -1, 0.5, 2n ** 62n, null];
  const first: Migration = {
    up: (kysely) => kysely.schema.createTable('things').addColumn('value', 'blob').execute(),
  };
  const second: Migration = {
    async up(kysely) {
      const values = [...VALUES, true, Uint8Array.of(65)];
      await kysely
        .insertInto('things')
        .values(values.map((value) => ({ value })))
        .execute();
      await sql`INSERT INTO things VALUES (1-${-1}) -- two`.execute(kysely);
      await sql`UPDATE things SET value = hex(value) WHERE typeof(value) = ${'blob'}`.execute(
        kysely,
      );
    },
  };

  it('are applied once each, by name, with their values', async () => {
    const dataDir = newDataDir();
    const older = await compileMigrations({ '001': first });
    await (await open({ dataDir, migrations: older })).close();
    const migrations = await compileMigrations({ '002': second, '001': first });
    const rows = await (await open({ dataDir, migrations })).all('SELECT value FROM things');
    expect(rows.map(({ value }) => value)).toEqual([...VALUES, 1, '41', 2]);
  });

  it.each<[string, Migration['up']]>([
    ['reads the result', async (k) => void (await k.selectFrom('t').selectAll().execute())],
    ['reads the result', async (k) => void (await sql`SELECT 1`.execute(k)).rows],
    ['precompiled', async (k) => void (await k.executeQuery(CompiledQuery.raw('SELECT ?', [1])))],
    ['cannot store', async (k) => void (await sql`SELECT ${new Date()}`.execute(k))],
  ])('are refused with "%s"', async (message, up) => {
    await expect(compileMigrations({ bad: { up } })).rejects.toThrow(message);
  });
});
