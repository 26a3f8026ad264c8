// A program for temporary-files.test.ts. Prints SQLite's temporary directory, and the rows it finds.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { openDatabase, recoverDatabase } from '../../dist/index.js';
import { openConnection } from '../../dist/sql/connection.js';

const [volume, backup] = process.argv.slice(2);
const at = (name) => join(volume, name);

/** The keys of 1,000 rows exceed SQLite's cache. */
const WIDE = 'zeroblob(24000) || id';

const db = await openDatabase({
  dataDir: at("it's data"),
  migrations: [
    `CREATE TABLE notes (id INTEGER PRIMARY KEY, body TEXT NOT NULL UNIQUE);
     WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000)
     INSERT INTO notes (body) SELECT printf('%d %.500c', i, 'x') FROM n`,
  ],
});
const update = "UPDATE notes SET body = body || 'y'";
await db.batch([update, update]);
await db.backup(backup);

const rows = [];
async function countAndClose(database) {
  rows.push((await database.get("SELECT count(*) AS n FROM notes WHERE body LIKE '%yy'")).n);
  await database.close();
}
await countAndClose(await openDatabase({ dataDir: at('imported'), importFrom: backup }));
rmSync(at('imported'), { recursive: true });

await db.all(`SELECT id FROM notes ORDER BY ${WIDE}`);
await db.get(
  `WITH wide AS MATERIALIZED (SELECT ${WIDE} AS it FROM notes) SELECT max(it) FROM wide`,
);
await db.exec(`CREATE INDEX wide ON notes (${WIDE}); DROP INDEX wide`);
await db.get('PRAGMA integrity_check');
const directory = openConnection(':memory:').query('PRAGMA temp_store_directory')[0]?.[0] ?? '';
await countAndClose(db);

await recoverDatabase({ from: [at("it's data")], to: at('recovered') });
await countAndClose(await openDatabase({ dataDir: at('recovered') }));
console.log(JSON.stringify({ directory, rows }));
