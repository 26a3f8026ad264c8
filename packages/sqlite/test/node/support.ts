import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findFreePorts } from '@bellwether/testbed';
import { onTestFinished } from 'vitest';
import { openDatabase } from '../../src/index.ts';
import type { Database, DatabaseOptions, SqliteOptions, Transactions } from '../../src/index.ts';
import { openConnection, type Connection } from '../../src/sql/connection.ts';

/** For `expect.poll`. */
export const PATIENT = { timeout: 15_000, interval: 20 };

export function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-sqlite-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** Opens a database that is closed when the test ends. */
export async function open<T extends Transactions>(
  options: DatabaseOptions<T>,
): Promise<Database<T>> {
  const db = await openDatabase(options);
  onTestFinished(() => db.close());
  return db;
}

/** Runs `work` on a plain SQLite connection. */
export function withFile<T>(file: string, work: (connection: Connection) => T): T {
  const connection = openConnection(file);
  try {
    return work(connection);
  } finally {
    connection.close();
  }
}

export const queryFile = (file: string, sql: string) => withFile(file, (it) => it.query(sql));
export const execFile = (file: string, sql: string) => withFile(file, (it) => it.exec(sql));

export const fileIn = (dataDir: string): string =>
  join(dataDir, 'durable-state', 'default', 'database.sqlite');

/** Inserts `count` rows of about 1 kB into the columns `id` and `body`. */
export const fill = (table: string, count: number): string => `
  WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${count})
  INSERT INTO ${table} (body) SELECT printf('%d %.1000c', i, 'x') FROM n`;

export const NOTES = 'CREATE TABLE notes (id INTEGER PRIMARY KEY, body TEXT)';

type Extra<T extends Transactions> = SqliteOptions<T> & {
  readonly onEvent?: (text: string) => void;
  readonly onDivergence?: () => void;
  readonly retention?: { snapshotAfterBytes: number; entriesKept: number; segmentBytes: number };
};

/** The directories and ports of three replicas. */
export async function layOutThree() {
  const directory = temporaryDirectory();
  const ports = await findFreePorts(3);
  const peers = ports.map((port, at) => ({ id: at + 1, host: '127.0.0.1', port }));
  const dataDirOf = (id: number): string => join(directory, `node-${id}`);
  const start = <T extends Transactions>(id: number, extra: Extra<T> = {}) =>
    open<T>({ id, peers, dataDir: dataDirOf(id), onEvent: () => undefined, ...extra });
  const startAll = <T extends Transactions>(extra: Extra<T> = {}) =>
    Promise.all([start(1, extra), start(2, extra), start(3, extra)]);
  return { directory, peers, dataDirOf, start, startAll };
}

export async function countOf(db: Pick<Database, 'get'>, table = 'notes'): Promise<unknown> {
  return (await db.get(`SELECT count(*) AS n FROM ${table}`))?.['n'];
}
