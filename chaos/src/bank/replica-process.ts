// One replica of the bank. Its parent sends the calls, so that they are not affected by partitions.
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import type * as Library from '@bellwether/cluster';
import type * as Sqlite from '@bellwether/sqlite';
import { serveTasks } from '@bellwether/testbed/tasks';
import { ACCOUNTS, INITIAL_BALANCE, type Balances, type Transfer } from './model.ts';

export interface ReplicaSettings extends Pick<Library.ClusterOptions, 'id' | 'peers' | 'dataDir'> {
  /** A file in a project that has installed the package. */
  readonly project: string;
  readonly isGroup: boolean;
}

const { project, isGroup, ...node } = JSON.parse(process.argv[2]!) as ReplicaSettings;
const load = (name: string): Promise<unknown> =>
  import(pathToFileURL(createRequire(project).resolve(name)).href);
const { ClusterHost } = (await load('bellwether')) as typeof Library;
const { isSqlError, openDatabase } = (await load('bellwether/sqlite')) as typeof Sqlite;

const CALL = { timeoutMs: 4_000 };
const SCHEMA = `
  CREATE TABLE accounts (
    bank INTEGER, id INTEGER, balance INTEGER NOT NULL CHECK (balance >= 0), PRIMARY KEY (bank, id)
  );
  CREATE TABLE transfers (
    bank INTEGER, number INTEGER, id INTEGER NOT NULL,
    receipt BLOB DEFAULT (randomblob(32)), at TEXT DEFAULT CURRENT_TIMESTAMP,
    PRIMARY KEY (bank, number)
  )`;
const MOVE = 'UPDATE accounts SET balance = balance + ? WHERE bank = ? AND id = ?';
const COUNT = 'SELECT coalesce(max(number), 0) FROM transfers WHERE bank = :bank';
const RECORD = `INSERT INTO transfers (bank, number, id) VALUES (:bank, (${COUNT}) + 1, :id)
  RETURNING number`;
const BALANCES = `SELECT balance, (${COUNT}) AS count FROM accounts WHERE bank = :bank ORDER BY id`;

const transactions = {
  transfer(tx: Sqlite.Transaction, bank: number, { id, from, to, amount }: Transfer) {
    const sql = 'SELECT balance FROM accounts WHERE bank = ? AND id = ?';
    if (tx.get<{ balance: number }>(sql, bank, from)!.balance < amount) return null;
    tx.run(MOVE, amount, bank, to);
    tx.run(MOVE, -amount, bank, from);
    return tx.get<{ number: number }>(RECORD, { bank, id })!.number;
  },
};

const log = (text: string): void => console.log(`${new Date().toISOString()} ${text}`);
const options = {
  ...node,
  secret: 'the secret of the bank proof',
  retention: { snapshotAfterBytes: 32_768, entriesKept: 100, segmentBytes: 65_536 },
  onEvent: log,
};
process.on('disconnect', () => process.exit());
const clusterHost = isGroup ? await ClusterHost.start(options) : undefined;
const place = clusterHost === undefined ? options : { clusterHost, name: 'bank' };
const db = await openDatabase({ ...place, migrations: [SCHEMA], transactions });
db.cluster.on('divergence', ({ index }) => {
  log(`diverged at index ${index}`);
  process.exit(1);
});

/** The credit comes first, so a debit that fails must undo it. */
async function transferInBatch(bank: number, { id, from, to, amount }: Transfer) {
  try {
    const results = await db.with(CALL).batch([
      { sql: MOVE, params: [amount, bank, to] },
      { sql: MOVE, params: [-amount, bank, from] },
      { sql: RECORD, params: { bank, id } },
    ]);
    return results[2]!.rows[0]!['number'] as number;
  } catch (error) {
    if ((error as { code?: string }).code === 'SQLITE_CONSTRAINT_CHECK') return null;
    throw error;
  }
}

class Overdrawn extends Error {}

/** Writes the values that it has computed, so that a lost update would show. */
async function transferInCallback(bank: number, { id, from, to, amount }: Transfer) {
  const add = async (tx: Sqlite.InteractiveTransaction, account: number, change: number) => {
    const where = 'WHERE bank = ? AND id = ?';
    const row = await tx.get<{ balance: number }>(
      `SELECT balance FROM accounts ${where}`,
      bank,
      account,
    );
    if (row!.balance + change < 0) throw new Overdrawn();
    await tx.run(`UPDATE accounts SET balance = ? ${where}`, row!.balance + change, bank, account);
  };
  let runs = 0;
  return db.with(CALL).transaction(async (tx) => {
    if (++runs > 1) throw new Error('a callback ran twice');
    try {
      await tx.transaction(async (inner) => {
        await add(inner, to, amount);
        // Faults must also strike while a transaction is open.
        if (id % 4 === 0) await sleep(id % 20);
        await add(inner, from, -amount);
      });
    } catch (error) {
      if (error instanceof Overdrawn) return null;
      throw error;
    }
    return (await tx.get<{ number: number }>(RECORD, { bank, id }))!.number;
  });
}

function transferSomehow(bank: number, transfer: Transfer): Promise<number | null> {
  if (transfer.id % 3 === 0) return transferInBatch(bank, transfer);
  if (transfer.id % 3 === 1) return transferInCallback(bank, transfer);
  return db.with(CALL).transaction('transfer', bank, transfer);
}

const TASKS = {
  leaderId: () => Promise.resolve(db.cluster.leadership.leaderId),

  /** Idempotent. Also a write that follows all earlier ones of this replica. */
  async openBank(bank: number): Promise<void> {
    const sql = 'INSERT OR IGNORE INTO accounts VALUES (?, ?, ?)';
    const ids = Array.from({ length: ACCOUNTS }, (_, id) => id);
    await db.with(CALL).batch(ids.map((id) => ({ sql, params: [bank, id, INITIAL_BALANCE] })));
  },

  /**
   * Returns the transfer's number, or null if the account lacks the amount. It repeats a transaction
   * that reports a rollback, so a wrong report would execute the transfer twice.
   */
  async transfer(bank: number, transfer: Transfer): Promise<number | null> {
    try {
      return await transferSomehow(bank, transfer);
    } catch (error) {
      if (!isSqlError(error, 'TRANSACTION_CONFLICT', 'TRANSACTION_TIMED_OUT')) throw error;
      log(`repeating transfer ${transfer.id} after ${error.code}`);
      return transferInBatch(bank, transfer);
    }
  },

  async balances(bank: number, consistency: Library.ReadConsistency): Promise<Balances> {
    const queries = db.with({ ...CALL, consistency });
    const rows = await queries.all<{ balance: number; count: number }>(BALANCES, { bank });
    return { balances: rows.map(({ balance }) => balance), count: rows[0]?.count ?? 0 };
  },

  transfers(bank: number) {
    const sql = 'SELECT number, id, hex(receipt) AS receipt, at FROM transfers WHERE bank = ?';
    return db.with(CALL).all<{ number: number; id: number }>(`${sql} ORDER BY number`, bank);
  },
};

export type Tasks = typeof TASKS;

process.on('SIGTERM', () => {
  void db.close().then(async () => {
    await clusterHost?.stop();
    process.exit();
  });
});
serveTasks(TASKS);
