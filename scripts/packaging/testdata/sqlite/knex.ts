// A user's program for sqlite.test.ts. It is not bundled, because Knex requires all its drivers.
import { mkdtempSync } from 'node:fs';
import { openDatabase } from 'bellwether/sqlite';
import { client } from 'bellwether/sqlite/knex';
import { adapter } from 'bellwether/sqlite/prisma';
import createKnex from 'knex';

async function main(): Promise<void> {
  const db = await openDatabase({ dataDir: mkdtempSync('data-'), migrations: ['CREATE TABLE t (n)'] });
  const knex = createKnex({ client: client(db) });
  const [id] = await knex.transaction((trx) => trx('t').insert({ n: 1 }));
  console.log(await knex.migrate.currentVersion(), id, adapter(db).provider);
  await db.close();
}
void main();
