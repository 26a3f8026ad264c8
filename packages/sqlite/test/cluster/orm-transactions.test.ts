import { once } from 'node:events';
import { sql as drizzleSql } from 'drizzle-orm';
import { integer, sqliteTable } from 'drizzle-orm/sqlite-core';
import createKnex from 'knex';
import { Kysely } from 'kysely';
import { describe, expect, it } from 'vitest';
import { drizzle } from '../../src/drizzle.ts';
import { client } from '../../src/knex.ts';
import { batch, dialect } from '../../src/kysely.ts';
import { adapter } from '../../src/prisma.ts';
import { sharedDatabase } from '../adapters/open.ts';

const databaseWith = sharedDatabase();
const MISUSED = { code: 'TRANSACTION_MISUSED' };
const UNIQUE = { code: 'SQLITE_CONSTRAINT_UNIQUE' };
const t = sqliteTable('t', { n: integer() });
type Tables = { t: { n: number } };

async function start() {
  const db = await databaseWith('CREATE TABLE t (n UNIQUE)');
  return {
    db,
    kysely: new Kysely<Tables>({ dialect: dialect(db) }),
    orm: drizzle(db, { schema: { t } }),
    knex: createKnex({ client: client(db) }),
    stored: async () => (await db.execute({ sql: 'SELECT n FROM t ORDER BY rowid' })).rows.flat(),
  };
}

describe('Kysely', () => {
  const insert = (into: Kysely<Tables>, n: number) => into.insertInto('t').values({ n });

  it('serializes transactions, which stream and batch their own writes', async () => {
    const { kysely, stored } = await start();
    const append = () =>
      kysely.transaction().execute(async (trx) => {
        let last = 0;
        for await (const { n } of trx.selectFrom('t').select('n').stream()) last = n;
        await batch(trx, [insert(trx, last + 1)]);
      });
    await Promise.all([append(), append(), append()]);
    expect(await stored()).toEqual([1, 2, 3]);
  });

  it('has controlled transactions with savepoints, which readers do not see', async () => {
    const { kysely, stored } = await start();
    const trx = await kysely.startTransaction().execute();
    await insert(trx, 1).execute();
    const saved = await trx.savepoint('a "b').execute();
    await insert(saved, 2).execute();
    await saved.rollbackToSavepoint('a "b').execute();
    expect(await stored()).toEqual([]);
    await trx.commit().execute();
    expect(await stored()).toEqual([1]);
  });

  it('refuses the outer instance in a transaction, and rolls back', async () => {
    const { kysely, stored } = await start();
    const misuse = kysely.transaction().execute(async (trx) => {
      await insert(trx, 1).execute();
      await insert(kysely, 2).execute();
    });
    await expect(misuse).rejects.toMatchObject(MISUSED);
    expect(await stored()).toEqual([]);
  });
});

describe('Drizzle', () => {
  it('commits, and rolls back a nested transaction or a caught error alone', async () => {
    const { orm, stored } = await start();
    const seen = await orm.transaction(async (tx) => {
      await tx.insert(t).values({ n: 1 });
      await expect(tx.insert(t).values({ n: 1 })).rejects.toMatchObject({ cause: UNIQUE });
      const nested = tx.transaction(async (inner) => {
        await inner.insert(t).values({ n: 2 });
        await tx.insert(t).values({ n: 3 });
        inner.rollback();
      });
      await expect(nested).rejects.toThrow('Rollback');
      return [await tx.query.t.findMany(), await tx.get('SELECT n FROM t'), await tx.$count(t)];
    });
    expect(seen).toEqual([[{ n: 1 }], { n: 1 }, 1]);
    await expect(orm.transaction(() => orm.delete(t))).rejects.toMatchObject({ cause: MISUSED });
    expect(await stored()).toEqual([1]);
  });

  type Tx = Parameters<Parameters<Awaited<ReturnType<typeof start>>['orm']['transaction']>[0]>[0];

  it('commits the writes of a synchronous callback in order', async () => {
    const { orm, stored } = await start();
    await orm.transaction(((tx: Tx) => {
      void tx.run(drizzleSql`INSERT INTO t VALUES (${1})`);
      void tx.insert(t).values({ n: 2 }).run();
      void tx.run('INSERT INTO t VALUES (3)');
    }) as never);
    expect(await stored()).toEqual([1, 2, 3]);
  });

  it.each<[string, (tx: Tx) => unknown, object]>([
    ['fails', (tx) => tx.insert(t).values({ n: 1 }).run(), { cause: UNIQUE }],
    ['reads', (tx) => tx.select().from(t).get(), MISUSED],
    ['counts changes', (tx) => Reflect.get(tx.delete(t).run(), 'changes'), MISUSED],
    ['nests', (tx) => tx.transaction((inner) => inner.insert(t).values({ n: 2 })), MISUSED],
  ])('rolls back a synchronous callback that %s', async (_what, call, error) => {
    const { orm, stored } = await start();
    const result = orm.transaction(((tx: Tx) => {
      void tx.insert(t).values({ n: 1 }).run();
      call(tx);
    }) as never);
    await expect(result).rejects.toMatchObject(error);
    expect(await stored()).toEqual([]);
  });

  it('warns of a raw statement that is never started', async () => {
    const { orm } = await start();
    void orm.run('DELETE FROM t');
    expect(String(await once(process, 'warning'))).toContain('has not been executed');
  });
});

describe('Knex', () => {
  it('converts values and results as its better-sqlite3 client does', async () => {
    const { knex, stored } = await start();
    expect(await knex('t').insert([{ n: new Date(1234) }, { n: true }, { n: 'a' }])).toEqual([3]);
    expect(await stored()).toEqual([1234, 1, 'a']);
    expect(await knex('t').where({ n: 1 }).update({ n: 2 }, ['n'])).toEqual([{ n: 2 }]);
    await expect(knex('t').insert({ n: 2 })).rejects.toMatchObject(UNIQUE);
    expect(await knex('t').whereNot({ n: 2 }).del()).toBe(2);
    expect(await knex('t').stream().toArray()).toEqual([{ n: 2 }]);
    expect(await knex.raw('DELETE FROM t')).toMatchObject({ changes: 1 });
    expect(await knex('t').first()).toBeUndefined();
    await knex.destroy();
    expect(await stored()).toEqual([]);
  });

  it('rejects a manual commit that has failed', async () => {
    const { db, stored } = await start();
    const controller = new AbortController();
    const trx = await createKnex({
      client: client(db.with({ signal: controller.signal })),
    }).transaction();
    await trx('t').insert({ n: 1 });
    controller.abort();
    await expect(trx.commit()).rejects.toMatchObject({ code: 'ABORTED' });
    expect(await stored()).toEqual([]);
  });

  it('has nested and manual transactions, and refuses calls that bypass them', async () => {
    const { knex, stored } = await start();
    await knex.transaction(async (trx) => {
      await knex('t').transacting(trx).insert({ n: 1 });
      const nested = trx.transaction(async (inner) => {
        await inner('t').insert({ n: 2 });
        await knex('t').insert({ n: 3 });
      });
      await expect(nested).rejects.toMatchObject(MISUSED);
      await expect(knex.transaction()).rejects.toMatchObject(MISUSED);
    });
    const trx = await knex.transaction();
    await trx('t').del();
    await trx.rollback();
    expect(await stored()).toEqual([1]);
    for (const sql of ['BEGIN', 'PRAGMA foreign_keys = OFF'])
      await expect(knex.raw(sql)).rejects.toMatchObject({ code: 'SQL_REFUSED' });
  });

  it.each([false, true])(
    'rebuilds a table without cascading; in a transaction: %s',
    async (isInside) => {
      const { db, knex } = await start();
      await db.exec(`CREATE TABLE p (id INTEGER PRIMARY KEY, a TEXT, b TEXT); INSERT INTO p VALUES (1, 'a', 'b');
      CREATE TABLE c (p REFERENCES p ON DELETE CASCADE); INSERT INTO c VALUES (1)`);
      const changes: ((table: createKnex.Knex.AlterTableBuilder) => unknown)[] = [
        (table) => table.dropColumn('b'),
        (table) => table.string('a').notNullable().alter(),
        (table) => table.setNullable('a'),
        (table) => table.integer('n').references('t.n'),
      ];
      for (const change of changes) {
        await (isInside
          ? knex.transaction((trx) => trx.schema.alterTable('p', change))
          : knex.schema.alterTable('p', change));
      }
      expect([await knex('p'), await knex('c')]).toEqual([
        [{ id: 1, a: 'a', n: null }],
        [{ p: 1 }],
      ]);
      await knex('p').del();
      expect(await knex('c')).toEqual([]);
    },
  );
});

it("a commit that comes too late has Prisma's code", async () => {
  const { db } = await start();
  const connection = await adapter(db.with({ transactionTimeoutMs: 100 })).connect();
  const tx = await connection.startTransaction();
  // This write waits for the timeout.
  await db.run('DELETE FROM t');
  await expect(tx.commit()).rejects.toMatchObject({ code: 'P2028' });
});
