/* The CPU time of writes that call a replaced built-in function for each row. */
import { join } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import type { Database } from '@bellwether/sqlite';
import { readCpuUs } from '../cpu.ts';
import { openPlain } from './reads.ts';

const SCHEMA = `
  CREATE TABLE events (id INTEGER PRIMARY KEY, at TEXT, seconds INTEGER, result);
  WITH RECURSIVE n(i) AS (SELECT 1600000000 UNION ALL SELECT i + 997 FROM n LIMIT 200000)
    INSERT INTO events (at, seconds) SELECT datetime(i, 'unixepoch'), i FROM n;
  CREATE TABLE visits (id INTEGER PRIMARY KEY, at TEXT);
  INSERT INTO visits SELECT id, at FROM events;
  CREATE INDEX by_day ON visits (date(at))`;

const EXPRESSIONS = [
  'at',
  'date(at)',
  "datetime(at, '+1 day')",
  "date(at, 'start of month', '+1 month')",
  "strftime('%Y-%m', at)",
  "datetime(seconds, 'unixepoch')",
  'unixepoch(at)',
  "julianday('now') - julianday(at)",
  "timediff('now', at)",
  'CURRENT_TIMESTAMP',
  'random()',
  'randomblob(16)',
  "date(at, '+1.5 days')",
];

const WRITES = [
  ...EXPRESSIONS.map((it) => [`\`${it}\``, `UPDATE events SET result = ${it}`] as const),
  [
    '`date(at)` only selects rows',
    "UPDATE events SET result = 1 WHERE date(at) = '2021-01-01'",
  ] as const,
  ['with an index on `date(at)`', "UPDATE visits SET at = datetime(at, '+1 day')"] as const,
];

const CONSTANTS = {
  date: '2020-01-01',
  datetime: '2020-01-01 00:00:00',
  current_timestamp: '2020-01-01 00:00:00',
  strftime: '2020-01',
  timediff: '+0000-00-00 00:00:00.000',
  unixepoch: 1_600_000_000n,
  julianday: 2_459_000.5,
  random: 2n ** 62n,
  randomblob: Buffer.alloc(16),
};

/** Includes the child process, in which a replica runs long statements. */
async function cpuMsOf(work: () => unknown): Promise<number> {
  const beforeUs = readCpuUs([process.pid])!;
  await work();
  return (readCpuUs([process.pid])! - beforeUs) / 1000;
}

/** The least that any replacement can cost. */
function replaceWithConstants(database: DatabaseSync): void {
  for (const [name, value] of Object.entries(CONSTANTS)) {
    database.function(
      name,
      { varargs: true, deterministic: !/^(?:random|current)/.test(name) },
      () => value,
    );
  }
}

/** Returns means, because the system counts CPU time in steps of 10 ms. */
export async function compareFunctions(db: Database, directory: string, rounds: number) {
  const plain = openPlain(join(directory, 'plain.db'));
  const stubbed = openPlain(join(directory, 'stubbed.db'));
  replaceWithConstants(stubbed);
  for (const it of [plain, stubbed]) it.exec(SCHEMA);
  await db.exec(SCHEMA);
  const results = WRITES.map(([name, sql]) => ({
    name,
    sql,
    plainMs: 0,
    stubbedMs: 0,
    replicaMs: 0,
  }));
  for (let round = 0; round < rounds; round += 1) {
    for (const result of results) {
      result.plainMs += (await cpuMsOf(() => plain.exec(result.sql))) / rounds;
      result.stubbedMs += (await cpuMsOf(() => stubbed.exec(result.sql))) / rounds;
      result.replicaMs += (await cpuMsOf(() => db.run(result.sql))) / rounds;
    }
  }
  return results;
}
