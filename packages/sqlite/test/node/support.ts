import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ClusterHost, type HostOptions } from '@bellwether/cluster';
import { findFreePorts } from '@bellwether/testbed';
import { afterAll, beforeAll, onTestFinished } from 'vitest';
import { openDatabase } from '../../src/index.ts';
import type { Database, DatabaseOptions, SqliteOptions, Transactions } from '../../src/index.ts';
import type { DatabaseMachine } from '../../src/machine/database-machine.ts';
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

/** The file of the only database in a data directory. */
export function fileIn(dataDir: string): string {
  const states = join(dataDir, 'durable-state');
  return join(states, readdirSync(states)[0]!, 'database.sqlite');
}

/** Inserts `count` rows of about 1 kB into the columns `id` and `body`, without a child process. */
export const fill = (table: string, count: number): string => `
  INSERT INTO ${table} (body) SELECT printf('%d %.1000c', key + 1, 'x')
  FROM json_each('[${new Array(count).fill(0).join()}]')`;

export const NOTES = 'CREATE TABLE notes (id INTEGER PRIMARY KEY, body TEXT)';

/** Releases the log early, so that a replica that is behind needs a snapshot. */
export const SHORT_LOG = { snapshotAfterBytes: 1, entriesKept: 0, segmentBytes: 64 * 1024 };

type Extra<T extends Transactions> = SqliteOptions<T> & {
  readonly start?: 'joins';
  readonly onEvent?: (text: string) => void;
  readonly requestTimeoutMs?: number;
  readonly onDivergence?: () => void;
  readonly retention?: typeof SHORT_LOG;
};

/** The directories and ports of three replicas. */
export async function layOutThree() {
  const directory = temporaryDirectory();
  const peers = await peersOf(3);
  const dataDirOf = (id: number): string => join(directory, `node-${id}`);
  const start = <T extends Transactions>(id: number, extra: Extra<T> = {}) =>
    open<T>({ id, peers, dataDir: dataDirOf(id), onEvent: () => undefined, ...extra });
  const startAll = <T extends Transactions>(extra: Extra<T> = {}) =>
    Promise.all([start(1, extra), start(2, extra), start(3, extra)]);
  return { directory, peers, dataDirOf, start, startAll };
}

/**
 * Runs hosts for the tests of a file, because a group starts much faster than a node.
 *
 * @returns a function that names a new database, and returns functions that open its replicas
 */
export function useHosts(count: number, options: Partial<HostOptions> = {}) {
  let directory: string;
  let hosts: ClusterHost[] = [];
  let databases = 0;
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'bellwether-sqlite-'));
    const peers = await peersOf(count);
    const start = ({ id }: { id: number }) =>
      ClusterHost.start({ ...options, id, peers, dataDir: join(directory, `node-${id}`) });
    hosts = await Promise.all(peers.map(start));
  });
  afterAll(async () => {
    await Promise.all(hosts.map((host) => host.stop()));
    rmSync(directory, { recursive: true, force: true });
  });
  return () => {
    const name = `database-${(databases += 1)}`;
    const start = <T extends Transactions>(id: number, extra: Extra<T> = {}) =>
      open<T>({ clusterHost: hosts[id - 1]!, name, ...extra });
    const startAll = <T extends Transactions>(extra: Extra<T> = {}) =>
      Promise.all([start(1, extra), start(2, extra), start(3, extra)]);
    const startMachine = (id: number, machine: DatabaseMachine) =>
      hosts[id - 1]!.group(name, machine);
    return {
      start,
      startAll,
      startMachine,
      dataDirOf: (id: number) => join(directory, `node-${id}`),
    };
  };
}

async function peersOf(count: number) {
  const ports = await findFreePorts(count);
  return ports.map((port, at) => ({ id: at + 1, host: '127.0.0.1', port }));
}

export async function countOf(db: Pick<Database, 'get'>, table = 'notes'): Promise<unknown> {
  return (await db.get(`SELECT count(*) AS n FROM ${table}`))?.['n'];
}
