// A user's program for sqlite.test.ts. It is compiled as an ES module and as CommonJS.
import { mkdtempSync } from 'node:fs';
import { isSqlError, openDatabase, type Transaction } from 'bellwether/sqlite';
import { drizzle } from 'bellwether/sqlite/drizzle';
import { batch, compileMigrations, dialect } from 'bellwether/sqlite/kysely';
import { eq } from 'drizzle-orm';
import { integer, sqliteTable } from 'drizzle-orm/sqlite-core';
import { Kysely } from 'kysely';

const numbers = sqliteTable('numbers', { n: integer().notNull() });

async function main(): Promise<void> {
  const db = await openDatabase({
    dataDir: mkdtempSync('data-'),
    migrations: await compileMigrations({
      first: {
        up: ({ schema }) =>
          schema
            .createTable('numbers')
            .addColumn('n', 'integer', (column) => column.unique())
            .execute(),
      },
    }),
    transactions: {
      add: (tx: Transaction, n: number) => tx.run('INSERT INTO numbers VALUES (?)', n).changes,
    },
  });
  const changes: number = await db.transaction('add', 1);

  const kysely = new Kysely<{ numbers: { n: number } }>({ dialect: dialect(db) });
  const insert = (n: number) => kysely.insertInto('numbers').values({ n }).returning('n');
  const [second] = await batch(kysely, [insert(2), insert(3)]);
  const error: unknown = await insert(3).execute().catch((thrown: unknown) => thrown);
  const tables = await kysely.introspection.getTables();

  const orm = drizzle(db, { schema: { numbers } });
  const [third] = await orm.batch([orm.select().from(numbers).where(eq(numbers.n, 3))]);

  const found: (number | undefined)[] = [changes, second.rows[0]?.n, third[0]?.n];
  console.log(found.join(), isSqlError(error) && error.code, tables.map(({ name }) => name).join());
  const backup = `${mkdtempSync('backup-')}/numbers.db`;
  await db.backup(backup);
  await db.close();
  await useThreadsAndProcess(backup);
}

async function useThreadsAndProcess(importFrom: string): Promise<void> {
  const events: string[] = [];
  const onEvent = (text: string): void => void events.push(text);
  const db = await openDatabase({ dataDir: mkdtempSync('data-'), importFrom, onEvent });
  await db.exec('VACUUM');
  const row = await db.transaction((tx) => tx.get<{ n: number }>('SELECT sum(n) n FROM numbers'));
  const endless = `WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i FROM r LIMIT 1e15)
    SELECT count(*) FROM r`;
  const limited = db.with({ statementTimeoutMs: 50 });
  const error: unknown = await limited.get(endless).catch((thrown: unknown) => thrown);
  await db.close();
  const isCompacted = events.some((text) => text.startsWith('compacted'));
  console.log(`${row?.n} ${isCompacted} ${isSqlError(error) && error.code}`);
}
void main();
