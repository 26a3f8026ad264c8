import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import type { Database } from '@bellwether/sqlite';
import { mediansOf } from '../report.ts';

const SELECT = 'SELECT * FROM orders WHERE id = ?';
const ROUNDS = 15;
const ROUND_MS = 100;

/** Opens the file in WAL mode, like a replica. */
export function openPlain(file: string): DatabaseSync {
  const plain = new DatabaseSync(file);
  plain.exec('PRAGMA journal_mode = WAL');
  return plain;
}

/** The mean time of a read, in µs. Plain reads are not awaited. */
async function timeOf(read: (id: number) => unknown, rows: number): Promise<number> {
  const beganMs = performance.now();
  let reads = 0;
  while (performance.now() - beganMs < ROUND_MS) {
    for (const end = reads + 100; reads < end; reads += 1) {
      const answer = read(1 + ((reads * 7919) % rows));
      const row = answer instanceof Promise ? ((await answer) as unknown) : answer;
      if (row === undefined) throw new Error('a row is missing');
    }
  }
  return ((performance.now() - beganMs) * 1000) / reads;
}

/** Reads single rows, by turns from the replica and from a plain copy of its database. */
export async function compareReads(db: Database, directory: string) {
  const file = join(directory, 'plain.db');
  await db.backup(file);
  const statement = openPlain(file).prepare(SELECT);
  const { rows } = (await db.get<{ rows: number }>('SELECT max(id) AS rows FROM orders'))!;
  const readers = Object.entries({
    'plain SQLite, prepared': (id: number) => statement.get(id),
    stale: (id: number) => db.stale.get(SELECT, id),
    linearizable: (id: number) => db.get(SELECT, id),
  });
  const rounds: number[][] = [];
  while (rounds.length < ROUNDS) {
    const times: number[] = [];
    for (const [, read] of readers) times.push(await timeOf(read, rows));
    rounds.push(times);
  }
  return mediansOf(rounds).map((us, at) => ({ name: readers[at]![0], us }));
}
