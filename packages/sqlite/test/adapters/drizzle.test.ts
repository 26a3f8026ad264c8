import { eq, relations, sql } from 'drizzle-orm';
import { blob, integer, sqliteTable, text } from 'drizzle-orm/sqlite-core';
import { describe, expect, expectTypeOf, it } from 'vitest';
import { drizzle, readMigrations } from '../../src/drizzle.ts';
import { newDataDir, open, sharedDatabase } from './open.ts';

const authors = sqliteTable('authors', { id: integer().primaryKey(), name: text().notNull() });
const books = sqliteTable('books', {
  id: integer().primaryKey(),
  author: integer(),
  title: text().notNull(),
});
const things = sqliteTable('things', {
  rawBytes: blob({ mode: 'buffer' }),
  flag: integer({ mode: 'boolean' }),
  big: blob({ mode: 'bigint' }),
  at: integer({ mode: 'timestamp_ms' }),
  json: text({ mode: 'json' }),
});
const schema = {
  authors,
  books,
  ofAuthors: relations(authors, ({ many }) => ({ books: many(books) })),
  ofBooks: relations(books, ({ one }) => ({
    writer: one(authors, { fields: [books.author], references: [authors.id] }),
  })),
};

/** Written by drizzle-kit 0.31. The second migration rebuilds `authors`. */
const MIGRATIONS = readMigrations(new URL('testdata/drizzle', import.meta.url));
const ROWS = "INSERT INTO authors VALUES (1, 'Austen'); INSERT INTO books VALUES (7, 1, 'Emma')";

const databaseWith = sharedDatabase();

async function start() {
  const database = await databaseWith(MIGRATIONS.map((migration) => migration.sql).join('') + ROWS);
  return { database, db: drizzle(database, { schema }) };
}

describe('the Drizzle driver', () => {
  it('inserts, updates and deletes, with counts and RETURNING', async () => {
    const { db } = await start();
    const inserted = await db.insert(authors).values({ name: 'Eliot' });
    expect(inserted).toEqual({ changes: 1, lastInsertRowid: 2, rows: [] });
    expectTypeOf(inserted.changes).toBeNumber();
    const update = db.update(authors).set({ name: 'Woolf' }).where(eq(authors.id, 2));
    expect(await update.returning()).toEqual([{ id: 2, name: 'Woolf' }]);
    expect(await db.delete(authors).where(eq(authors.id, 2))).toMatchObject({ changes: 1 });
    expect(await db.select().from(authors).get()).toEqual({ id: 1, name: 'Austen' });
    expect(await db.select().from(authors).where(eq(authors.id, 2)).get()).toBeUndefined();
    expect(await db.$count(authors)).toBe(1);
  });

  it('keeps columns of the same name apart in a join', async () => {
    const { db } = await start();
    await db.insert(authors).values({ name: 'Eliot' });
    const joined = db.select().from(authors).leftJoin(books, eq(books.author, authors.id));
    expect(await joined.orderBy(authors.id)).toEqual([
      { authors: { id: 1, name: 'Austen' }, books: { id: 7, author: 1, title: 'Emma' } },
      { authors: { id: 2, name: 'Eliot' }, books: null },
    ]);
  });

  it('answers relational and prepared queries', async () => {
    const { db } = await start();
    expect(await db.query.authors.findMany({ with: { books: true } })).toEqual([
      { id: 1, name: 'Austen', books: [{ id: 7, author: 1, title: 'Emma' }] },
    ]);
    const where = eq(books.id, sql.placeholder('id'));
    const byId = db.query.books.findFirst({ where, with: { writer: true } }).prepare();
    expect(await byId.execute({ id: 7 })).toMatchObject({ writer: { name: 'Austen' } });
    expect(await byId.execute({ id: 8 })).toBeUndefined();
  });

  it('stores blobs, booleans, bigints, dates and JSON, with `casing`', async () => {
    const database = await databaseWith('CREATE TABLE things (raw_bytes, flag, big, at, json)');
    const db = drizzle(database, { casing: 'snake_case' });
    const thing = {
      rawBytes: Buffer.from([0, 255]),
      flag: true,
      big: 2n ** 70n,
      at: new Date(1_700_000_000_123),
      json: { a: [1] },
    };
    await db.insert(things).values(thing);
    expect(await db.select().from(things)).toEqual([thing]);
    expect(await db.values(sql`SELECT ${2n ** 62n}`)).toEqual([[2n ** 62n]]);
  });

  it('returns the rows of raw queries as objects, also in a batch', async () => {
    const { db } = await start();
    const [some, none] = [sql`SELECT name FROM authors`, sql`SELECT 1 WHERE 0`];
    const queries = [db.all(some), db.get(some), db.get(none), db.values(some)] as const;
    const expected = [[{ name: 'Austen' }], { name: 'Austen' }, undefined, [['Austen']]];
    expect(await Promise.all(queries)).toEqual(expected);
    expect(await db.batch(queries)).toEqual(expected);
  });

  it('runs and logs a batch, which has no effect if one query fails', async () => {
    const { database } = await start();
    const logged: string[] = [];
    const db = drizzle(database, { schema, logger: { logQuery: (query) => logged.push(query) } });
    expect(
      await db.batch([
        db.insert(authors).values({ name: 'Eliot' }).returning({ id: authors.id }),
        db.update(books).set({ author: 2 }),
        db.query.books.findFirst({ with: { writer: true } }),
        db.query.books.findFirst({ where: eq(books.id, 0) }),
      ]),
    ).toMatchObject([[{ id: 2 }], { changes: 1 }, { writer: { name: 'Eliot' } }, undefined]);
    expect(logged).toHaveLength(4);
    await expect(
      db.batch([db.delete(books), db.insert(authors).values({ id: 1, name: 'Twin' })]),
    ).rejects.toMatchObject({ code: 'SQLITE_CONSTRAINT_PRIMARYKEY' });
    expect(await db.$count(books)).toBe(1);
  });

  it("has SQLite's code in the cause of an error", async () => {
    const { db } = await start();
    await expect(db.insert(books).values({ title: 'Emma' })).rejects.toMatchObject({
      cause: { code: 'SQLITE_CONSTRAINT_UNIQUE' },
    });
  });

  it('refuses a cache, and names the alternative', async () => {
    const { database } = await start();
    expect(() => drizzle(database, { cache: {} } as never)).toThrow('database.stale');
  });
});

it("Drizzle Kit's rebuild of a table keeps the rows that refer to it", async () => {
  const dataDir = newDataDir();
  const old = await open({ dataDir, migrations: MIGRATIONS.slice(0, 1) });
  await old.exec(ROWS);
  await old.close();

  const database = await open({ dataDir, migrations: MIGRATIONS });
  expect(await database.all('SELECT title FROM books')).toEqual([{ title: 'Emma' }]);
  expect(await database.get('INSERT INTO authors DEFAULT VALUES RETURNING name')).toEqual({
    name: 'unknown',
  });
  await database.run('DELETE FROM authors');
  expect(await database.all('SELECT title FROM books')).toEqual([]);
});
