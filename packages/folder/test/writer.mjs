// Writes as fast as it can, and reports each number when its database and files have it.
import { openSync, renameSync, writeFileSync, writeSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';

const [folder, settings] = process.argv.slice(2);
const database = new DatabaseSync(`${folder}/app.db`);
const log = settings.includes('files') && openSync(`${folder}/log`, 'a');
database.exec(`PRAGMA synchronous = OFF; ${settings}`);
database.exec('CREATE TABLE t (id INTEGER PRIMARY KEY, v, pad)');
// Each commit changes another page, so that a lost one shows.
for (let number = 1; ; number++) {
  database.exec(`INSERT OR REPLACE INTO t VALUES (${number % 211}, ${number}, zeroblob(3000))`);
  if (settings.includes('truncates') && number % 50 === 0)
    database.exec('PRAGMA wal_checkpoint(TRUNCATE)');
  if (log) {
    writeSync(log, `${number}`.padEnd(1_000));
    writeFileSync(`${folder}/new`, `${number}`);
    renameSync(`${folder}/new`, `${folder}/last`);
  }
  writeFileSync(`${folder}/../reported`, `${number}`.padEnd(12), { flag: number > 1 ? 'r+' : 'w' });
}
