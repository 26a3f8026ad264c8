// Runs the same calls through Prisma's better-sqlite3 adapter and ours, for packages/sqlite/test/orms.
import { join } from 'node:path';
import { inspect } from 'node:util';
import { openDatabase } from '@bellwether/sqlite';
import { adapter, migrate, readMigrations } from '@bellwether/sqlite/prisma';
import { serveTasks } from '@bellwether/testbed/tasks';
import { PrismaBetterSqlite3 } from '@prisma/adapter-better-sqlite3';
import { Prisma, PrismaClient } from '@prisma/client';
import { joinCluster } from 'bellwether';

const MIGRATIONS = new URL('prisma/migrations', import.meta.url);
const BOOK = {
  published: new Date('2020-02-03T04:05:06.789Z'),
  inPrint: true,
  sold: 2n ** 62n + 1n,
  rating: 4,
  price: new Prisma.Decimal('12.34'),
  cover: Uint8Array.of(0, 255),
  details: { tags: ['a'] },
};
const add = (prisma, name) => prisma.author.create({ data: { name } });

const CALLS = {
  existing: (p) => p.author.findMany({ include: { books: true } }),
  nestedWrite: (p) =>
    p.author.create({
      data: { name: 'b', books: { create: [BOOK, {}] } },
      include: { books: true },
    }),
  json: (p) =>
    p.book.createManyAndReturn({
      data: [5, 'x', true, Prisma.JsonNull].map((details) => ({ authorId: 1, details })),
    }),
  byDate: (p) => p.book.count({ where: { published: BOOK.published } }),
  byValues: (p) =>
    p.book.count({ where: { ...BOOK, details: { path: '$.tags[0]', equals: 'a' } } }),
  aggregate: (p) =>
    p.book.aggregate({
      _avg: { rating: true },
      _max: { published: true, sold: true, inPrint: true },
      _sum: { price: true },
    }),
  groups: (p) => p.book.groupBy({ by: ['inPrint'], _count: true }),
  divide: (p) => p.book.update({ where: { id: 1 }, data: { rating: { divide: 8 }, price: 5 } }),
  divideDecimal: (p) => p.book.update({ where: { id: 1 }, data: { price: { divide: 2 } } }),
  upsert: (p) =>
    p.author.upsert({ where: { name: 'b' }, create: { name: 'b' }, update: { name: 'c' } }),
  many: (p) => p.book.createMany({ data: Array.from({ length: 1500 }, () => ({ authorId: 2 })) }),
  raw: (p) => p.$queryRaw`SELECT * FROM Book WHERE published = ${BOOK.published}`,
  rawInTransaction: (p) =>
    p.$transaction([p.$queryRaw`SELECT *, 2.0 AS two FROM Book WHERE id = 1`]),
  rawExpressions: (p) =>
    p.$queryRaw`SELECT count(*), avg(rating), 1.5, 'a', NULL FROM Book WHERE id = 2`,
  rawWrite: (p) => p.$executeRaw`UPDATE Book SET inPrint = ${false} WHERE id < ${3}`,
  unique: (p) => add(p, 'a'),
  foreignKey: (p) => p.book.create({ data: { authorId: 99 } }),
  notNull: (p) => p.$executeRaw`INSERT INTO Author (name) VALUES (NULL)`,
  noTable: (p) => p.$queryRaw`SELECT * FROM missing`,
  noColumn: (p) => p.$queryRaw`SELECT missing FROM Book`,
  failedBatch: (p) => p.$transaction([add(p, 'd'), add(p, 'a')]),
  savepoint: (p) =>
    p.$transaction(
      async (tx) => {
        await add(tx, 'e');
        await tx
          .$transaction(async (inner) => [await add(inner, 'f'), await add(inner, 'a')])
          .catch(() => undefined);
        return tx.author.count();
      },
      { isolationLevel: 'Serializable' },
    ),
  concurrent: (p) =>
    Promise.all(
      [1, 2, 3].map(() =>
        p.$transaction(async (tx) => void (await add(tx, `n${await tx.author.count()}`))),
      ),
    ),
  cascade: (p) => p.author.delete({ where: { id: 2 } }),
  stored: (p) =>
    p.$queryRaw`SELECT quote(published), quote(price), quote(details), quote(sold) FROM Book`,
  authors: (p) => p.author.findMany(),
};

async function resultsOf(prisma) {
  const results = {};
  for (const [name, call] of Object.entries(CALLS)) {
    const result = await call(prisma).catch(({ code, meta, message }) =>
      code ? { code, cause: meta?.driverAdapterError?.cause } : message,
    );
    results[name] = inspect(result, { depth: null, sorted: true });
  }
  await prisma.$disconnect();
  return results;
}

serveTasks({
  /** Returns the items that arrive, and the error of a put outside a transaction. */
  async putInTransactions(dataDir) {
    const app = await joinCluster({ dataDir, log: false });
    const db = await openDatabase({ app, name: 'books' });
    const queue = app.queue('mail');
    await db.transaction((transaction) => queue.put('before', { transaction }));
    await migrate(db, MIGRATIONS);
    const prisma = new PrismaClient({ adapter: adapter(db) });
    const signUp = (item) =>
      prisma.$transaction(async (transaction) => {
        await queue.put(item, { transaction });
        await add(transaction, 'unique');
      });
    await signUp('kept');
    await signUp('undone').catch(() => undefined);
    const refusal = await queue.put('outside', { transaction: prisma }).catch(String);
    const items = [];
    while ((await queue.size()) > 0) await queue.use(({ value }) => items.push(value));
    await app.close();
    return { items, refusal };
  },

  /** Deletes the first 10 of 100 books, which were loaded after the client's first query. */
  async deleteAfterLoad(dataDir) {
    const db = await openDatabase({ dataDir, migrations: readMigrations(MIGRATIONS) });
    const prisma = new PrismaClient({ adapter: adapter(db) });
    const early = { where: { published: { lt: new Date(10_000) } } };
    await prisma.book.deleteMany(early);
    const books = Array.from({ length: 100 }, (_, at) => `(1, ${at * 1000})`);
    await db.exec(`INSERT INTO Author VALUES (1, 'a');
      INSERT INTO Book (authorId, published) VALUES ${books.join()}`);
    const { count } = await prisma.book.deleteMany(early);
    await db.close();
    return count;
  },

  async burst(dataDir) {
    const db = await openDatabase({ dataDir, migrations: readMigrations(MIGRATIONS) });
    const prisma = new PrismaClient({ adapter: adapter(db) });
    const calls = [
      (name) => prisma.author.create({ data: { name, books: { create: BOOK } } }),
      (name) => prisma.$transaction([add(prisma, name)]),
      (name) => prisma.$transaction((tx) => add(tx, name)),
    ];
    await Promise.all(Array.from({ length: 2100 }, (_, at) => calls[at % 3](`n${at}`)));
    const count = await prisma.author.count();
    await db.close();
    return count;
  },

  /** Ours imports the file after the first migration, and is not told the format of its dates. */
  async compare(directory, timestampFormat) {
    const [first, second] = readMigrations(MIGRATIONS);
    const url = join(directory, 'plain.db');
    const reference = new PrismaBetterSqlite3({ url }, { timestampFormat });
    const file = await reference.connect();
    await file.executeScript(`${first.sql}; CREATE TABLE _prisma_migrations (${first.history.columns});
      INSERT INTO _prisma_migrations (id, checksum, migration_name, finished_at) VALUES ('', '', '1_init', 1)`);
    const plain = new PrismaClient({ adapter: reference });
    await plain.author.create({ data: { name: 'a', books: { create: BOOK } } });

    const db = await openDatabase({ dataDir: join(directory, 'data'), importFrom: url });
    await migrate(db, MIGRATIONS);
    await file.executeScript(second.sql);
    await file.dispose();
    const ours = await resultsOf(new PrismaClient({ adapter: adapter(db) }));
    await db.close();
    return { ours, theirs: await resultsOf(plain) };
  },
});
