import { randomUUID } from 'node:crypto';
import { inspect } from 'node:util';
import { describe, expect, it } from 'vitest';
import type { Database, InteractiveTransaction, Transaction } from '../../src/index.ts';
import { countOf, layOutThree, NOTES, useHosts } from '../node/support.ts';

const newDatabase = useHosts(3);
const migrations = [NOTES, 'CREATE TABLE counter (n); INSERT INTO counter VALUES (0)'];
const ADD = 'INSERT INTO notes (body) VALUES (?)';
const code = (value: string) => ({ code: value });

async function increment(tx: InteractiveTransaction): Promise<number> {
  const { n } = (await tx.get<{ n: number }>('SELECT n FROM counter'))!;
  await tx.run('UPDATE counter SET n = ?', n + 1);
  return n;
}

const bodiesOf = async (db: Pick<Database, 'all'>) =>
  (await db.all('SELECT body FROM notes ORDER BY id')).map((row) => row['body']);

/** Takes the lock from a replica, as the end of its lease does. */
function evict(by: Database, holder: Database): Promise<unknown> {
  const cluster = by.cluster as unknown as { propose(command: object): Promise<unknown> };
  return cluster.propose({ kind: 'lock', action: 'evict', value: holder.cluster.id });
}

/** Commits a write while a transaction of `holder` is open. */
async function overtake(by: Database, holder: Database, sql: string): Promise<void> {
  const timer = setInterval(() => void evict(by, holder), 10);
  await by.transaction((it) => it.run(sql)).finally(() => clearInterval(timer));
}

describe('an interactive transaction', () => {
  it('runs once and loses no update, while plain writes keep their order', async () => {
    const dbs = await newDatabase().startAll({ migrations });
    const numbers = Array.from({ length: 150 }, (_, at) => at);
    const seen: number[] = [];
    const plain: Promise<unknown>[] = [];
    const caller = async (db: Database): Promise<void> => {
      for (let round = 0; round < 10; round++) {
        plain.push(dbs[2].run(ADD, String(plain.length)));
        await db.transaction(async (tx) => seen.push(await increment(tx)));
      }
    };
    await Promise.all(numbers.slice(0, 15).map((at) => caller(dbs[at % 2]!)));
    await Promise.all(plain);
    expect(seen).toEqual(numbers);
    for (const db of dbs) expect(await bodiesOf(db)).toEqual(numbers.map(String));
  });

  it('commits the rows that it saw, and hides them until then without delaying readers', async () => {
    const dbs = await newDatabase().startAll({ migrations });
    const tx = await dbs[0].begin();
    await tx.get("SELECT random(), sqlite_version(), datetime('now', 'localtime')");
    await tx.run("INSERT INTO notes (body) VALUES (hex(randomblob(8)) || datetime('subsec'))");
    await expect(tx.run('INSERT OR FAIL INTO notes VALUES (7, 0), (1, 0)')).rejects.toMatchObject(
      code('SQL_REFUSED'),
    );
    await tx.run('INSERT INTO notes (body) VALUES (last_insert_rowid()), (?)', Buffer.alloc(0));
    const seen = await bodiesOf(tx);
    const waiting = dbs[1].run(ADD, 'later');
    for (const db of dbs) expect([await countOf(db), await countOf(db.stale)]).toEqual([0, 0]);
    await tx.commit();
    await waiting;
    for (const db of dbs) expect(await bodiesOf(db)).toEqual([...seen, 'later']);
  });

  it('rolls back a callback, a savepoint or a batch that fails', async () => {
    const [db, other] = await newDatabase().startAll({ migrations });
    const failing = async (tx: InteractiveTransaction): Promise<never> => {
      await tx.exec("INSERT INTO notes (body) VALUES ('lost'); CREATE TABLE lost (a)");
      throw new Error('no');
    };
    await expect(db.transaction(failing)).rejects.toThrow('no');
    await db.transaction(async (tx) => {
      await tx.run(ADD, 'a');
      await expect(tx.transaction(failing)).rejects.toThrow('no');
      const batch = tx.batch(['DELETE FROM notes', 'SELECT * FROM lost']);
      await expect(batch).rejects.toMatchObject({ statementIndex: 1 });
      await tx.run('savepoint Mine');
      await tx.run(ADD, 'lost');
      await tx.run('rollback to savepoint `mine`;');
      await tx.transaction((inner) => inner.run(ADD, 'b'));
      void tx.run(ADD, 'c');
    });
    const ended = db.transaction(async (tx) => {
      await tx.run(ADD, 'lost');
      await tx.run('INSERT OR ROLLBACK INTO notes VALUES (1, 0)').catch(() => undefined);
    });
    await expect(ended).rejects.toMatchObject(code('SQLITE_CONSTRAINT_PRIMARYKEY'));
    expect(await bodiesOf(other)).toEqual(['a', 'b', 'c']);
  });

  it('keeps a long batch atomic, and its rows when a costly statement follows', async () => {
    const dbs = await newDatabase().startAll({ migrations });
    const inserts = Array<string>(250).fill('INSERT INTO notes (body) VALUES (hex(random()))');
    const patient = dbs[0].with({ transactionTimeoutMs: Infinity });
    const seen = await patient.transaction(async (tx) => {
      const failing = tx.batch([...inserts, 'SELECT * FROM lost', ...inserts]);
      await expect(failing).rejects.toMatchObject({ statementIndex: 250 });
      expect(await tx.batch(inserts)).toHaveLength(250);
      const bodies = await bodiesOf(tx);
      await tx.run('UPDATE counter SET n = (SELECT sum(a.id > 0) FROM notes a, notes b)');
      expect(await bodiesOf(tx)).toEqual(bodies);
      return bodies;
    });
    expect(await dbs[1].get('SELECT n FROM counter')).toEqual({ n: 250 ** 2 });
    for (const db of dbs) expect(await bodiesOf(db)).toEqual(seen);
  });

  it('keeps concurrent calls out of a savepoint, and fails with a call that was not awaited', async () => {
    const [db] = await newDatabase().startAll({ migrations });
    await db.transaction(async (tx) => {
      const failing = tx.transaction(async () => {
        await tx.run(ADD, 'lost');
        await tx.transaction((inner) => inner.run(ADD, 'lost'));
        throw new Error('no');
      });
      const others = [
        tx.run(ADD, 'a'),
        tx.transaction((inner) => inner.run(ADD.replace('?', '$b'), { $b: 'b' })),
      ];
      await Promise.all([expect(failing).rejects.toThrow('no'), ...others]);
    });
    for (const sql of ['INSERT INTO notes VALUES (1, 0)', ADD]) {
      const hasty = db.transaction((tx) => {
        void tx.run(ADD, 'lost');
        tx.run(sql).catch(() => undefined);
      });
      await expect(hasty).rejects.toMatchObject({ name: 'SqlError' });
    }
    expect(await bodiesOf(db)).toEqual(['a', 'b']);
  });

  it('refuses db inside it, and tx after it', async () => {
    const [db] = await newDatabase().startAll({ migrations });
    const misused = code('TRANSACTION_MISUSED');
    const kept = await db.transaction(async (tx) => {
      await tx.run(ADD, 'a');
      for (const call of [() => db.run(ADD, 'b'), () => countOf(db), () => db.with({}).begin()]) {
        await expect(call()).rejects.toMatchObject(misused);
      }
      await expect(tx.run('COMMIT')).rejects.toMatchObject(code('SQL_REFUSED'));
      expect(await countOf(db.stale)).toBe(0);
      return tx;
    });
    await expect(kept.run(ADD, 'c')).rejects.toMatchObject(misused);
  });

  it('ends when it hangs or is aborted, and lets the other writers go on', async () => {
    const [db, other] = await newDatabase().startAll({ migrations });
    const hang = async (tx: InteractiveTransaction): Promise<void> => {
      await tx.run(ADD, 'lost');
      await new Promise(() => undefined);
    };
    const hung = db.with({ transactionTimeoutMs: 50 }).transaction(hang);
    await expect(hung).rejects.toMatchObject(code('TRANSACTION_TIMED_OUT'));
    const controller = new AbortController();
    const tx = await db.with({ signal: controller.signal }).begin();
    await tx.run(ADD, 'lost');
    const impatient = db.with({ timeoutMs: 10 }).run(ADD, 'lost');
    await expect(impatient).rejects.toMatchObject({ code: 'TIMED_OUT', indeterminate: false });
    controller.abort();
    await other.run(ADD, 'a');
    await expect(tx.commit()).rejects.toMatchObject(code('ABORTED'));
    expect(await bodiesOf(db)).toEqual(['a']);
  });

  it('survives the loss of the lock only if its results still hold', async () => {
    const [db, other] = await newDatabase().startAll({ migrations });
    const interrupted = async (sql: string) => {
      const tx = await db.begin();
      await increment(tx);
      await overtake(other, db, sql);
      return tx;
    };
    await (await interrupted("INSERT INTO notes (body) VALUES ('a')")).commit();
    for (const end of ['commit', 'rollback'] as const) {
      const tx = await interrupted('UPDATE counter SET n = n + 10');
      await expect(tx[end]()).rejects.toMatchObject(code('TRANSACTION_CONFLICT'));
    }
    expect(await other.get('SELECT n FROM counter')).toEqual({ n: 21 });
  });

  it('survives a change of a rowid unless the program has read it', async () => {
    const [db, other] = await newDatabase().startAll({ migrations });
    const RIVAL = "INSERT INTO notes (body) VALUES ('rival')";
    const tx = await db.begin();
    const unread = await tx.run(ADD, 'unread');
    await tx.run('UPDATE counter SET n = last_insert_rowid()');
    await overtake(other, db, RIVAL);
    await tx.commit();
    expect(unread).toEqual({ changes: 1, lastInsertRowid: 2, rows: [] });
    expect(inspect(unread)).toContain('lastInsertRowid: 2');
    expect(await db.get('SELECT n FROM counter')).toEqual({ n: 2 });
    const uses: ((it: InteractiveTransaction) => Promise<unknown>)[] = [
      async (it) => (await it.run(ADD, 'read')).lastInsertRowid,
      async (it) => ({ ...(await it.execute({ sql: ADD, params: ['copied'] })) }),
      (it) => it.get(`${ADD} RETURNING id`, 'returned'),
      (it) => it.run(ADD, 'selected').then(() => it.get('SELECT last_insert_rowid()')),
    ];
    for (const use of uses) {
      const failing = await db.begin();
      await use(failing);
      await overtake(other, db, RIVAL);
      await expect(failing.commit()).rejects.toMatchObject(code('TRANSACTION_CONFLICT'));
    }
  });

  it('checks deferred foreign keys, and rebuilds a table without cascading', async () => {
    const [db, other] = await newDatabase().startAll({ migrations });
    await db.exec(`INSERT INTO notes VALUES (1, 'a'); CREATE TABLE tags
      (note REFERENCES notes ON DELETE CASCADE DEFERRABLE INITIALLY DEFERRED)`);
    const tag = (id: number) => db.transaction((tx) => tx.run('INSERT INTO tags VALUES (?)', id));
    expect(await Promise.allSettled([tag(9), tag(1)])).toMatchObject([
      { reason: code('SQLITE_CONSTRAINT_FOREIGNKEY') },
      { value: { lastInsertRowid: 1 } },
    ]);
    await db.transaction(async (tx) => {
      await tx.exec('CREATE TABLE next (id INTEGER PRIMARY KEY); INSERT INTO next VALUES (1)');
      await tx.run('PRAGMA foreign_keys = OFF');
      await tx.exec('DROP TABLE notes; ALTER TABLE next RENAME TO notes');
      expect(await countOf(tx, 'tags')).toBe(1);
    });
    expect(await countOf(other, 'tags')).toBe(1);
    await db.run('DELETE FROM notes');
    expect(await countOf(db, 'tags')).toBe(0);
  });

  it('may be larger than a log entry', async () => {
    const [db, other] = await newDatabase().startAll({ migrations });
    await db.with({ transactionTimeoutMs: Infinity }).transaction(async (tx) => {
      for (let row = 0; row < 12; row++) await tx.run(ADD, Buffer.alloc(400_000, row));
    });
    expect(await other.get('SELECT sum(length(body)) AS n FROM notes')).toEqual({ n: 4_800_000 });
    expect(await countOf(other, "_bellwether_meta WHERE key GLOB 'part*'")).toBe(0);
  });

  it('carries values that are larger than a log entry, also for a lone write or a batch', async () => {
    const [db, other] = await newDatabase().startAll({ migrations });
    const blob = Buffer.alloc(5e6, 'blob');
    const text = 'é'.repeat(3e6);
    const rows = Array.from({ length: 1000 }, (_, at) => String(at).padEnd(5000));
    const patient = db.with({ transactionTimeoutMs: Infinity });
    await patient.transaction((tx) => tx.run(ADD, blob));
    expect(await patient.get(`${ADD} RETURNING id`, text)).toEqual({ id: 2 });
    const many = `INSERT INTO notes (body) VALUES ${rows.map(() => '(?)').join()}`;
    expect(await patient.run(many, rows)).toMatchObject({ changes: 1000, lastInsertRowid: 1002 });
    const again = {
      sql: 'INSERT INTO notes (id, body) VALUES (:id, :blob)',
      params: { id: 1, blob },
    };
    await expect(patient.batch([{ sql: ADD, params: [blob] }, again])).rejects.toMatchObject({
      code: 'SQLITE_CONSTRAINT_PRIMARYKEY',
      statementIndex: 1,
    });
    const stored = await other.all<{ body: string | Buffer }>('SELECT body FROM notes ORDER BY id');
    expect(blob.equals(stored[0]!.body as Buffer)).toBe(true);
    expect(
      stored
        .slice(1)
        .map(({ body }) => body)
        .join() === [text, ...rows].join(),
    ).toBe(true);
  });

  it('works while a member is down, and outlives its leader and a dead holder', async () => {
    const { start, startAll } = await layOutThree();
    const options = { migrations, transactionTimeoutMs: Infinity };
    const [first, second, away] = await startAll(options);
    await away.close();
    const dbs = [first, second] as const;
    await dbs[0].transaction(increment);
    const third = await start(3, options);
    const tx = await third.begin();
    await increment(tx);
    const leader = dbs.find((db) => db.cluster.leadership.role === 'leader') ?? dbs[0];
    await leader.close();
    await tx.commit();
    const restarted = await start(leader.cluster.id, options);
    await increment(await third.begin());
    await third.close();
    expect(await restarted.transaction(increment)).toBe(2);
  });
});

describe('a named transaction', () => {
  it('refuses a write on db, which would escape its rollback', async () => {
    let escaped: Promise<unknown> | undefined;
    const escape = (): void => void (escaped = db.run(ADD, 'a').catch((error: unknown) => error));
    const [db] = await newDatabase().startAll({ migrations, transactions: { escape } });
    await db.transaction('escape');
    expect(await escaped).toMatchObject(code('TRANSACTION_MISUSED'));
  });

  it('runs only where it is called, so it may be random, edited or missing elsewhere', async () => {
    const { start } = newDatabase();
    const adding = (prefix: string) => ({
      add: (tx: Transaction) =>
        tx.get(`${ADD} RETURNING body`, `${prefix} ${randomUUID()} ${Date.now()}`)!['body'],
    });
    const dbs = await Promise.all([
      start(1, { migrations, transactions: adding('first') }),
      start(2, { migrations, transactions: adding('edited') }),
      start(3, { migrations }),
    ]);
    const added = [await dbs[0].transaction('add'), await dbs[1].transaction('add')];
    for (const db of dbs) expect(await bodiesOf(db)).toEqual(added);
  });
});
