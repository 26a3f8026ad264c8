/* Every way to call the database gives the results of node:sqlite, or refuses and changes nothing. */
import { DatabaseSync, type SQLInputValue } from 'node:sqlite';
import { sql as drizzleSql } from 'drizzle-orm';
import * as fc from 'fast-check';
import createKnex from 'knex';
import { Kysely, sql as kyselySql } from 'kysely';
import { describe, expect, it, onTestFinished } from 'vitest';
import { drizzle } from '../../src/drizzle.ts';
import { type Database, isSqlError, type SqlError, type Transaction } from '../../src/index.ts';
import { client } from '../../src/knex.ts';
import { dialect } from '../../src/kysely.ts';
import { adapter } from '../../src/prisma.ts';
import { newDataDir, open, sharedDatabase } from './open.ts';

type Value = null | number | bigint | string | Buffer;
type Call = (sql: string, params: Value[]) => Promise<unknown[]>;

const SCHEMA = `
  CREATE TABLE t (id INTEGER PRIMARY KEY, i INTEGER, r REAL, s TEXT, a, u UNIQUE);
  CREATE TABLE checked (a UNIQUE ON CONFLICT FAIL);
  CREATE TABLE links (id, a, PRIMARY KEY (id, a)) WITHOUT ROWID;
  CREATE TRIGGER odd AFTER UPDATE OF a ON t WHEN new.id % 3 = 0 BEGIN SELECT RAISE(FAIL, 'no'); END;
  INSERT INTO t (i, u) VALUES (1999, 1), (7, 2)`;

const CONTENTS = `SELECT id, quote(i) || quote(r) || typeof(s) || hex(s) || typeof(a) || hex(a) v, s FROM t
  UNION ALL SELECT rowid, typeof(a), a FROM checked UNION ALL SELECT id, typeof(a), a FROM links`;

const value: fc.Arbitrary<Value> = fc.oneof(
  { arbitrary: fc.integer({ min: -2, max: 9 }), weight: 4 },
  fc.bigInt(-2n, 9n),
  fc.constantFrom(null, 100, 0.5, 2 ** 40, '', '7', '7.0', 'a\0b', '\0', 'é', Buffer.of(0, 1)),
);

const expression = fc.constantFrom(
  ...'?|1999 / ?|? / 4|? % 4|? * 3|-?|typeof(?)|hex(?)|length(?)|json_array(? IS 7)'.split('|'),
  "? || 'x'",
  'CAST(? AS TEXT)',
  "substr('abcdef', ?)",
  "printf('%s', ?)",
);

const text = fc
  .record({
    e: expression,
    column: fc.constantFrom('i', 'r', 's', 'a', 'u'),
    or: fc.constantFrom('', 'OR FAIL', 'OR FAIL', 'OR IGNORE', 'OR REPLACE'),
  })
  .chain(({ e, column, or }) =>
    fc.constantFrom(
      `SELECT ${e} AS v`,
      `SELECT id, s, i / ? AS v FROM t WHERE ${column} >= ? ORDER BY id`,
      `INSERT ${or} INTO t (${column}) VALUES (${e}) RETURNING id, ${column}`,
      `INSERT ${or} INTO t (u) VALUES (?), (?), (?) RETURNING id`,
      `UPDATE ${or} t SET ${column} = ${e} WHERE id > ? RETURNING ${column}`,
      'UPDATE t SET r = i / ? RETURNING r',
      'INSERT INTO checked VALUES (?), (?)',
      'INSERT INTO t (a) VALUES (last_insert_rowid()), (?)',
      'INSERT INTO t (a) VALUES (?), (last_insert_rowid())',
      'INSERT INTO t (a) SELECT last_insert_rowid() FROM t WHERE id < 3',
      'INSERT OR IGNORE INTO links VALUES (last_insert_rowid(), 1), (last_insert_rowid(), ?)',
    ),
  );

const statement = text.chain((sql) => {
  const length = sql.split('?').length - 1;
  return fc
    .array(value, { minLength: length, maxLength: length })
    .map((params) => ({ sql, params }));
});

const templateOf = (sql: string) => Object.assign(sql.split('?'), { raw: sql.split('?') });
const all = (tx: Transaction, sql: string, params: Value[]) => tx.all(sql, params);

/** Kysely and Drizzle pass the database's error on, the latter sometimes as a cause. */
const isRefusal = (error: unknown): boolean =>
  isSqlError(error, 'SQL_REFUSED') || isSqlError((error as Error).cause, 'SQL_REFUSED');

const plainly = (rows: unknown[]) =>
  rows.map((row) =>
    Object.values(row as object).map((it) => (it instanceof Uint8Array ? [...it] : it)),
  );

describe('random statements', () => {
  const CALLERS: Record<string, (db: Database<{ all: typeof all }>) => Call> = {
    'the database': (db) => (sql, params) => db.all(sql, params),
    'a transaction': (db) => (sql, params) => db.transaction((tx) => tx.all(sql, params)),
    'a named transaction': (db) => (sql, params) => db.transaction('all', sql, params),
    Kysely(db) {
      const kysely = new Kysely({ dialect: dialect(db) });
      return async (sql, params) =>
        (await kyselySql(templateOf(sql), ...params).execute(kysely)).rows;
    },
    Drizzle(db) {
      const orm = drizzle(db);
      return async (sql, params) => orm.all(drizzleSql(templateOf(sql), ...params));
    },
    Knex(db) {
      // Knex cannot format a bigint for an error's message.
      const knex = createKnex({ client: client(db), compileSqlOnError: false });
      return async (sql, params) => {
        const response: unknown = await knex.raw(sql, params as string[]);
        return Array.isArray(response) ? response : [];
      };
    },
  };

  it.each(Object.keys(CALLERS))('have the results of node:sqlite through %s', async (name) => {
    const db = await open({ dataDir: newDataDir(), migrations: [SCHEMA], transactions: { all } });
    const call = CALLERS[name]!(db);
    const plain = new DatabaseSync(':memory:');
    onTestFinished(() => plain.close());
    plain.exec(SCHEMA);
    const seen = { done: 0, failed: 0, refused: 0 };
    for (const { sql, params } of await fc.sample(statement, { numRuns: 60 })) {
      // After a statement that is undone, SQLite reports a rowid that no row has.
      if (sql.includes('last_insert_rowid')) {
        plain.exec('INSERT INTO t (i) VALUES (5)');
        await call('INSERT INTO t (i) VALUES (5)', []);
      }
      const actual = await call(sql, params).then(plainly, (error: unknown) =>
        isRefusal(error) ? 'refused' : 'failed',
      );
      seen[typeof actual === 'string' ? (actual as 'failed') : 'done']++;
      if (actual !== 'refused') expect(actual, sql).toEqual(resultOf(plain, sql, params));
      expect(plainly(await db.all(CONTENTS)), sql).toEqual(resultOf(plain, CONTENTS, []));
    }
    expect(seen.done).toBeGreaterThan(seen.failed + seen.refused);
  });
});

function resultOf(plain: DatabaseSync, sql: string, params: SQLInputValue[]): unknown {
  try {
    return plainly(plain.prepare(sql).all(...params));
  } catch {
    return 'failed';
  }
}

describe('the database', () => {
  const databaseWith = sharedDatabase();

  it('keeps the fraction of a division by a number, and drops it for a bigint', async () => {
    const db = await databaseWith(SCHEMA);
    const share = 'UPDATE t SET r = i / ? WHERE id = 1 RETURNING r';
    expect([await db.get(share, 100), await db.get(share, 100n)]).toEqual([
      { r: 19.99 },
      { r: 19 },
    ]);
  });

  it.each([
    ['INSERT OR FAIL INTO t (u) VALUES (3), (1)', 'SQL_REFUSED'],
    ['INSERT INTO checked VALUES (1), (1)', 'SQL_REFUSED'],
    ['INSERT INTO logged VALUES (1)', 'SQL_REFUSED'],
    ['INSERT OR FAIL INTO t (u) VALUES (1), (3)', 'SQLITE_CONSTRAINT_UNIQUE'],
    ['INSERT INTO t (u) VALUES (3), (1)', 'SQLITE_CONSTRAINT_UNIQUE'],
  ])('refuses FAIL only where SQLite would keep rows: %s', async (sql, code) => {
    const db = await databaseWith(`${SCHEMA}; CREATE TABLE logged (a);
      CREATE TRIGGER log BEFORE INSERT ON logged
        BEGIN INSERT INTO checked VALUES (9); SELECT RAISE(FAIL, 'no'); END`);
    const before = await db.all(CONTENTS);
    await expect(db.run(sql)).rejects.toMatchObject({ code });
    await db.transaction((tx) => expect(tx.run(sql)).rejects.toMatchObject({ code }));
    expect(await db.all(CONTENTS)).toEqual(before);
  });

  it.each([
    ['INSERT INTO t (a) VALUES (0), (last_insert_rowid())', 'as a parameter'],
    ['INSERT INTO t (a) SELECT 0 UNION ALL SELECT last_insert_rowid()', 'as a parameter'],
    ['INSERT INTO t (a) SELECT latest.id FROM t, latest', 'as a parameter'],
    ['INSERT INTO parents VALUES (1)', 'the trigger twins'],
    ['INSERT INTO t (a) SELECT last_insert_rowid() FROM t LIMIT 1', undefined],
    ['INSERT INTO t (a) SELECT last_insert_rowid() WHERE EXISTS (SELECT 1 FROM t)', undefined],
    ['INSERT INTO links SELECT last_insert_rowid(), id FROM t', undefined],
    ['UPDATE t SET i = last_insert_rowid()', undefined],
  ])('refuses last_insert_rowid() only where it changes with each row: %s', async (sql, hint) => {
    const db = await databaseWith(`${SCHEMA}; CREATE TABLE parents (a);
      CREATE VIEW IF NOT EXISTS latest AS SELECT last_insert_rowid() AS id;
      CREATE TRIGGER twins AFTER INSERT ON parents
        BEGIN INSERT INTO t (a) VALUES (last_insert_rowid()), (last_insert_rowid()); END`);
    const calls = [
      () => db.run(sql),
      () => db.exec(sql),
      () => db.transaction((tx) => tx.run(sql)),
    ];
    for (const call of hint === undefined ? calls.slice(0, 1) : calls) {
      const failure = await call().then(
        () => undefined,
        ({ code, message }: SqlError) => `${code}: ${message}`,
      );
      expect(failure).toEqual(hint && expect.stringMatching(`^SQL_REFUSED.*${hint}`));
    }
  });

  it("binds Prisma's values as its own adapter for better-sqlite3 does", async () => {
    const prisma = await adapter(await databaseWith(SCHEMA)).connect();
    const args = { int: '2', float: '2', decimal: '2', bigint: '2', boolean: true };
    const { rows } = await prisma.queryRaw({
      sql: "SELECT (5 / ?) || '', (5 / ?) || '', (5 / ?) || '', (5 / ?) || '', typeof(?)",
      args: Object.values(args),
      argTypes: Object.keys(args).map((scalarType) => ({ scalarType })),
    });
    expect(rows).toEqual([['2.5', '2.5', '2.5', '2', 'real']]);
  });
});
