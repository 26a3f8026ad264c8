// One replica of the SQLite benchmark. It runs the tasks that its parent sends. Its arguments are
// a Placement and the published package's `bundle/`, of which it loads only what it needs.
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Sqlite from '@bellwether/sqlite';
import type * as App from 'bellwether';
import type { MemberPlace } from '@bellwether/testbed';
import { serveTasks } from '@bellwether/testbed/tasks';
import { LatencyHistogram } from '../histogram.ts';
import { watchBlocks, type Blocks } from './blocks.ts';
import type { Placement } from './replicas.ts';

const SCHEMA = `
  CREATE TABLE orders (id INTEGER PRIMARY KEY, customer INTEGER NOT NULL, item TEXT NOT NULL);
  CREATE TABLE documents (id INTEGER PRIMARY KEY, body BLOB NOT NULL)`;
const INSERT = 'INSERT INTO orders (customer, item) VALUES (?, ?)';
const DOCUMENT_BYTES = 2_000;
const DOCUMENTS_PER_BATCH = 250;

const importBundled = <Module>(file: string): Promise<Module> =>
  import(pathToFileURL(join(process.argv[3]!, file)).href);

let db: Sqlite.Database;
const writing = { endMs: 0 };
let takeBlocks: (() => Blocks) | undefined;

async function nodeOf(place: MemberPlace, placement: Placement) {
  if (placement === 'standalone') return place;
  const { id, peers, dataDir } = place;
  const { joinCluster } = await importBundled<typeof App>('app-on-demand.js');
  const discovery = peers.map(({ host, port }) => `${host}:${port}`);
  const app = await joinCluster({ discovery, port: peers[id - 1]!.port, dataDir, log: 'error' });
  return { app, name: 'shop' };
}

const TASKS = {
  async open(place: MemberPlace): Promise<void> {
    const placement = process.argv[2] as Placement;
    const node = await nodeOf(place, placement);
    if (placement === 'no database') return;
    const { openDatabase } = await importBundled<typeof Sqlite>('sqlite.js');
    db = await openDatabase({ ...node, migrations: [SCHEMA], slowStatementMs: 60_000 });
  },

  /** Resolves once this replica has every acknowledged write. */
  async isLeader(): Promise<boolean> {
    do await db.get('SELECT max(id) FROM orders');
    while (db.cluster.leadership.leaderId === 0);
    return db.cluster.leadership.leaderId === db.cluster.id;
  },

  async orders(): Promise<number> {
    return (await db.get<{ count: number }>('SELECT count(*) AS count FROM orders'))!.count;
  },

  /** Each writer inserts its next row when the previous one is done, for `ms` or until `stop`. */
  async insert({ writers, ms }: { writers: number; ms?: number }) {
    const histogram = new LatencyHistogram();
    const beganMs = performance.now();
    writing.endMs = beganMs + (ms ?? Infinity);
    let [inserts, failures, lastMs, pauseMs] = [0, 0, beganMs, 0];
    const write = async (): Promise<void> => {
      for (let sinceMs = beganMs; sinceMs < writing.endMs; sinceMs = lastMs) {
        try {
          await db.run(INSERT, inserts % 100_000, 'a cup of coffee, and a slice of cake');
          inserts += 1;
        } catch {
          failures += 1;
        }
        const nowMs = performance.now();
        histogram.record((nowMs - sinceMs) * 1000);
        pauseMs = Math.max(pauseMs, nowMs - lastMs);
        lastMs = nowMs;
      }
    };
    await Promise.all(Array.from({ length: writers }, write));
    const rate = (inserts * 1000) / (performance.now() - beganMs);
    const [p50Ms, p99Ms] = [0.5, 0.99].map((share) => histogram.percentileUs(share) / 1000);
    return { inserts, failures, rate, pauseMs, p50Ms: p50Ms!, p99Ms: p99Ms! };
  },

  async createAccounts(count: number): Promise<void> {
    await db.run('CREATE TABLE accounts (id INTEGER PRIMARY KEY, balance INTEGER NOT NULL)');
    await db.batch(
      Array.from({ length: count }, (_, id) => `INSERT INTO accounts VALUES (${id}, 0)`),
    );
  },

  async balance(): Promise<number> {
    return (await db.get<{ sum: number }>('SELECT sum(balance) AS sum FROM accounts'))!.sum;
  },

  /** One caller for each of the accounts reads it and adds 1. Returns the number of commits. */
  async deposit(accounts: number[], ms: number): Promise<number> {
    const endMs = performance.now() + ms;
    let commits = 0;
    const call = async (id: number): Promise<void> => {
      for (; performance.now() < endMs; commits += 1) {
        await db.transaction(async (tx) => {
          const row = await tx.get<{ balance: number }>(
            'SELECT balance FROM accounts WHERE id = ?',
            id,
          );
          await tx.run('UPDATE accounts SET balance = ? WHERE id = ?', row!.balance + 1, id);
        });
      }
    };
    await Promise.all(accounts.map(call));
    return commits;
  },

  stop(): Promise<void> {
    writing.endMs = 0;
    return Promise.resolve();
  },

  /** Adds this many bytes of incompressible rows, through the log. */
  async load(bytes: number): Promise<void> {
    const body = randomBytes(DOCUMENT_BYTES);
    const row = { sql: 'INSERT INTO documents (body) VALUES (?)', params: [body] };
    const batch = Array.from({ length: DOCUMENTS_PER_BATCH }, () => row);
    let left = bytes;
    const write = async (): Promise<void> => {
      while (left > 0) {
        left -= DOCUMENTS_PER_BATCH * DOCUMENT_BYTES;
        await db.batch(batch);
      }
    };
    await Promise.all([write(), write()]);
  },

  backup: async (file: string): Promise<number> => (await db.backup(file)).bytes,

  reads: async (directory: string) => (await import('./reads.ts')).compareReads(db, directory),

  functions: async (directory: string, rounds: number) =>
    (await import('./functions.ts')).compareFunctions(db, directory, rounds),

  /** The longest blocks since the previous call. The first call starts the measurement. */
  blocks: (): Promise<Blocks> => Promise.resolve((takeBlocks ??= watchBlocks())()),
};

export type Tasks = typeof TASKS;

serveTasks(TASKS);
