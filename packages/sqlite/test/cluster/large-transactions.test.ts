import { randomBytes } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import type { Transaction } from '../../src/index.ts';
import { TRANSACTION_LIMITS } from '../../src/limits.ts';
import { countOf, NOTES, useHosts } from '../node/support.ts';

const newDatabase = useHosts(3);
const migrations = [NOTES];
const ADD = 'INSERT INTO notes (body) VALUES (?)';
const MIB = 1024 * 1024;

describe('a named transaction', { timeout: 120_000 }, () => {
  it('writes 80 MB', async () => {
    const bodyOf = (id: number): string => String(id).padEnd(10_000, '.');
    const fill = (tx: Transaction): void => {
      for (let id = 1; id <= 8000; id++) tx.run(ADD, bodyOf(id));
    };
    const [db, other] = await newDatabase().startAll({ migrations, transactions: { fill } });
    await db.transaction('fill');
    const intact = "notes WHERE length(body) = 10000 AND rtrim(body, '.') = CAST(id AS TEXT)";
    expect(await countOf(other, intact)).toBe(8000);
  });

  it('reads more than it can keep, and each query has its own random values', async () => {
    const key = 'x'.repeat(MIB);
    const read = (tx: Transaction): number => {
      const seen = new Set<unknown>();
      for (let bytes = 0; bytes < 2 * TRANSACTION_LIMITS.keptQueriesBytes; bytes += MIB) {
        seen.add(tx.get('SELECT random() AS n WHERE length(?) > 0', key)!['n']);
      }
      tx.run(ADD, 'read');
      return seen.size;
    };
    const [db, other] = await newDatabase().startAll({ migrations, transactions: { read } });
    expect(await db.transaction('read')).toBe(128);
    expect(await countOf(other)).toBe(1);
  });

  it('writes values that are larger than a log entry, alone or together', async () => {
    const [text, blob] = [`a${'é😀'.repeat(MIB)}`, randomBytes(5 * MIB + 1)];
    const many = Array.from({ length: 600 }, (_, at) => String(at).padEnd(10_000, '.'));
    const store = (tx: Transaction): unknown => {
      tx.run('INSERT INTO notes VALUES (7, 0), (8, 0)');
      const own = tx.get(
        `INSERT INTO notes VALUES (last_insert_rowid() + changes(), :text) RETURNING id, :n AS n`,
        { text, n: 3 },
      );
      expect(() => tx.run('INSERT INTO notes VALUES (7, ?)', text)).toThrow('UNIQUE');
      tx.run('CREATE TABLE files (body)');
      tx.run('INSERT INTO files VALUES (?)', blob);
      tx.run(`INSERT INTO notes (body) VALUES ${many.map(() => '(?)').join()}`, many);
      return own;
    };
    const [db, other] = await newDatabase().startAll({ migrations, transactions: { store } });
    expect(await db.transaction('store')).toEqual({ id: 10, n: 3 });
    const { rows } = await other.execute({ sql: 'SELECT body FROM notes WHERE id >= 10' });
    expect(rows.flat().join() === [text, ...many].join()).toBe(true);
    expect(blob.equals((await other.get<{ body: Buffer }>('SELECT body FROM files'))!.body)).toBe(
      true,
    );
  });
});

it('repeats a transaction whose values are in a file', { timeout: 120_000 }, async () => {
  const [db, other] = await newDatabase().startAll({ migrations });
  const count = TRANSACTION_LIMITS.keptWritesBytes / MIB + 4;
  const bodyOf = (at: number) => Buffer.alloc(MIB, 65 + at);
  await db.with({ transactionTimeoutMs: Infinity }).transaction(async (tx) => {
    for (let at = 0; at < count; at++) await tx.run(ADD, bodyOf(at));
    // This begins the rehearsal again.
    await tx.run('PRAGMA foreign_keys = OFF');
    await tx.run('CREATE INDEX by_start ON notes (substr(body, 1, 1))');
  });
  const intact = `notes WHERE length(body) = ${MIB} AND unicode(substr(body, -1)) = 64 + id`;
  expect(await countOf(other, intact)).toBe(count);
});
