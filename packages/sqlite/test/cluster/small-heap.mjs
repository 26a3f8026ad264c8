// A program for bursts.test.ts. Prints the number of rows, or the error's code, of each call.
import { openDatabase } from '../../dist/index.js';

const db = await openDatabase({ dataDir: process.argv[2], migrations: ['CREATE TABLE t (a)'] });
const NUMBERS = 'WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n)';
const MANY = `${NUMBERS} SELECT i FROM n LIMIT 300000`;
const body = 'x'.repeat(2 ** 20);
const calls = [
  () => db.all(MANY),
  () => db.transaction((tx) => tx.all(MANY)),
  () => db.all(`${NUMBERS} SELECT i FROM n`),
  () => db.all(`${NUMBERS} SELECT hex(zeroblob(1e5)) FROM n`),
  () => Promise.all(Array.from({ length: 300 }, () => db.run('SELECT length(?)', body))),
];
const results = [];
for (const call of calls)
  results.push(
    await call().then(
      (rows) => rows.length,
      (error) => error.code,
    ),
  );
await db.close();
console.log(JSON.stringify(results));
