import { closeSync, openSync, statSync, writeSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { isSqlError } from '../../src/errors.ts';
import { statementCommand, transactionCommand } from '../../src/sql/commands.ts';
import type { Transaction } from '../../src/types.ts';
import { codeOf, errorOf, Replica, temporaryFile } from './replica.ts';

const FAMILY = `
  CREATE TABLE parent (id INTEGER PRIMARY KEY);
  CREATE TABLE child (id INTEGER PRIMARY KEY, parent REFERENCES parent ON DELETE CASCADE);
  INSERT INTO parent VALUES (1); INSERT INTO child VALUES (1, 1);`;

describe('a failed statement', () => {
  const SCHEMA = `${FAMILY}
    CREATE TABLE t (id INTEGER PRIMARY KEY, u UNIQUE, n NOT NULL DEFAULT 0 CHECK (n >= 0));
    CREATE TABLE typed (a INTEGER) STRICT;
    CREATE TABLE late (parent REFERENCES parent DEFERRABLE INITIALLY DEFERRED);
    CREATE TRIGGER stop AFTER INSERT ON t WHEN new.u = 'stop'
      BEGIN SELECT RAISE(ROLLBACK, 'no'); END;
    CREATE VIRTUAL TABLE words USING fts5 (u, content = t);`;

  it.each([
    ['INSERT INTO t (u) VALUES (2), (1)', 'SQLITE_CONSTRAINT_UNIQUE'],
    ['INSERT OR FAIL INTO t (u) VALUES (2), (1)', 'SQL_REFUSED'],
    ['INSERT OR FAIL INTO t (u) VALUES (1), (2)', 'SQLITE_CONSTRAINT_UNIQUE'],
    ['INSERT OR ROLLBACK INTO t (u) VALUES (2), (1)', 'SQLITE_CONSTRAINT_UNIQUE'],
    ["INSERT INTO t (u) VALUES (2), ('stop')", 'SQLITE_CONSTRAINT_TRIGGER'],
    ["INSERT OR IGNORE INTO t (id) VALUES (5), ('x')", 'SQLITE_MISMATCH'],
    ['INSERT INTO t (id) VALUES (1) RETURNING id', 'SQLITE_CONSTRAINT_PRIMARYKEY'],
    ['UPDATE t SET n = NULL', 'SQLITE_CONSTRAINT_NOTNULL'],
    ['UPDATE t SET n = -1', 'SQLITE_CONSTRAINT_CHECK'],
    ["INSERT INTO typed VALUES ('x')", 'SQLITE_CONSTRAINT_DATATYPE'],
    ['INSERT INTO child VALUES (2, 9) RETURNING id', 'SQLITE_CONSTRAINT_FOREIGNKEY'],
    ['INSERT INTO late VALUES (9)', 'SQLITE_CONSTRAINT_FOREIGNKEY'],
    ["INSERT INTO words (words, rank) VALUES ('integrity-check', 1)", 'SQLITE_CORRUPT_VTAB'],
    ['INSERT INTO t (u) VALUES (zeroblob(2e9))', 'SQLITE_TOOBIG'],
    ['INSERT INTO t (u) VALUES ("text")', 'SQLITE_ERROR'],
    ['INSERT INTO missing VALUES (1)', 'SQLITE_ERROR'],
    ["INSERT INTO t VALUES ('unfinished", 'SQLITE_ERROR'],
    ['CREATE TRIGGER unfinished AFTER INSERT ON t BEGIN SELECT 1;', 'SQLITE_ERROR'],
  ])('changes nothing, and keeps the rest of its run: %s', (sql, code) => {
    const replica = new Replica().exec(SCHEMA);
    const { rows } = replica.run('INSERT INTO t (u, n) VALUES (1, abs(random())) RETURNING n');
    const error = errorOf(() => replica.run(sql));
    expect([error.code, isSqlError(error)]).toEqual([code, true]);
    replica.run('INSERT INTO t (u) VALUES (3)');
    expect(replica.values('SELECT id, u, n FROM t')).toEqual([1, 1, rows[0]![0], 2, 3, 0]);
    expect(replica.values('SELECT * FROM late')).toEqual([]);
  });

  it('does not fail again at its next use', () => {
    const replica = new Replica().exec('CREATE TABLE t (u NOT NULL)');
    const [write, query] = ['INSERT INTO t VALUES (?) RETURNING u', 'SELECT json(?) AS u'];
    errorOf(() => replica.run(write, null));
    errorOf(() => replica.reader.all(query, ['{']));
    expect(replica.run(write, 1).rows).toEqual([[1]]);
    expect(replica.reader.all(query, ['1'])).toEqual([{ u: '1' }]);
  });

  it('undoes its batch or script, and says where it failed', () => {
    const replica = new Replica().exec('CREATE TABLE t (u UNIQUE)');
    const statements = ['INSERT INTO t VALUES (1)', 'DROP TABLE t', 'INSERT INTO t VALUES (1)'];
    expect(errorOf(() => replica.batch(...statements)).statementIndex).toBe(2);
    expect(errorOf(() => replica.exec(statements.join(';'))).statementIndex).toBe(2);
    expect(errorOf(() => replica.batch(statements[0]!, statements[0]!)).statementIndex).toBe(1);
    expect(replica.values('SELECT * FROM t')).toEqual([]);
  });

  it("matches isSqlError's primary and extended codes", () => {
    const error = errorOf(() => new Replica().exec(`${FAMILY} INSERT INTO parent VALUES (1)`));
    expect(isSqlError(error, 'SQLITE_CONSTRAINT')).toBe(true);
    expect(isSqlError(error, 'SQL_REFUSED', 'SQLITE_CONSTRAINT_PRIMARYKEY')).toBe(true);
    expect(isSqlError(error, 'SQLITE_CONSTRAINT_UNIQUE')).toBe(false);
    expect(isSqlError(new Error('other'))).toBe(false);
  });
});

describe('the applied index', () => {
  it('is stored with the changes, also when a command commits early', () => {
    const replica = new Replica().exec('CREATE TABLE t (a)');
    replica.run('INSERT INTO t VALUES (2)');
    replica.run('CREATE TABLE u (a)');
    replica.run('INSERT INTO t VALUES (4)');
    replica.reopen();
    expect(replica.writer.appliedIndex).toBe(3);
    expect(replica.values('SELECT a FROM t')).toEqual([2]);
  });
});

describe('a local failure', () => {
  const FILL = 'INSERT INTO t VALUES (zeroblob(1e6))';
  const swallow = (tx: Transaction): string => errorOf(() => tx.run(FILL)) && 'went on';

  it.each([
    ['a statement', statementCommand({ sql: FILL })],
    ['a function that catches it', transactionCommand('swallow', [])],
  ])('is not the result of %s', (_, command) => {
    const replica = new Replica({ swallow }).exec('CREATE TABLE t (a)');
    replica.connection.exec('PRAGMA max_page_count = 20');
    const error = errorOf(() => replica.apply(command));
    expect([error.code, isSqlError(error)]).toEqual(['ENOSPC', false]);
    replica.reopen();
    expect(replica.index).toBe(1);
  });

  it('reports a damaged file as StateDamaged', () => {
    const file = temporaryFile();
    const replica = new Replica({}, file).exec('CREATE TABLE t (a); INSERT INTO t VALUES (1)');
    replica.reopen();
    const descriptor = openSync(file, 'r+');
    writeSync(descriptor, Buffer.alloc(4096, 0xff), 0, 4096, statSync(file).size - 4096);
    closeSync(descriptor);
    const command = statementCommand({ sql: 'UPDATE t SET a = 2' });
    expect(codeOf(() => replica.apply(command))).toBe('STATE_DAMAGED');
  });
});

describe('a transaction function', () => {
  const insert = 'INSERT INTO t VALUES (?)';
  const withFunction = (body: (tx: Transaction, ...args: never[]) => unknown): Replica =>
    new Replica({ body }).exec('CREATE TABLE t (u UNIQUE); INSERT INTO t VALUES (1)');

  it('reads its own writes, and gets its arguments with their types', () => {
    const replica = withFunction((tx, value: bigint, extra: unknown) => {
      tx.run(insert, value);
      return [tx.get('SELECT u FROM t ORDER BY u DESC'), tx.all('SELECT u FROM t').length, extra];
    });
    const extra = new Map([[new Date(5), Uint8Array.of(1)]]);
    expect(replica.call('body', 2n ** 60n, extra)).toEqual([{ u: 2n ** 60n }, 2, extra]);
    expect(codeOf(() => replica.call('body', () => 1))).toBe('SQL_BAD_ARGUMENT');
  });

  it('is rolled back if it throws, even an error that looks local', () => {
    const thrown = Object.assign(new Error('mine'), { code: 'ENOSPC' });
    const replica = withFunction((tx) => {
      tx.run(insert, 2);
      throw thrown;
    });
    expect(replica.apply(transactionCommand('body', []))).toEqual({ ok: false, error: thrown });
    expect(replica.values('SELECT u FROM t')).toEqual([1]);
  });

  it('continues after a statement that failed, which has changed nothing', () => {
    const replica = withFunction((tx) => {
      tx.run(insert, 2);
      const code = codeOf(() => tx.run('INSERT OR FAIL INTO t VALUES (3), (1)'));
      tx.run(insert, 4);
      return code;
    });
    expect(replica.call('body')).toBe('SQLITE_CONSTRAINT_UNIQUE');
    expect(replica.values('SELECT u FROM t')).toEqual([1, 2, 4]);
  });

  it('fails after OR ROLLBACK, even if it catches the error', () => {
    const replica = withFunction((tx) => {
      errorOf(() => tx.run('INSERT OR ROLLBACK INTO t VALUES (1)'));
      errorOf(() => tx.run(insert, 2));
    });
    expect(codeOf(() => replica.call('body'))).toBe('SQLITE_CONSTRAINT_UNIQUE');
    expect(replica.values('SELECT u FROM t')).toEqual([1]);
  });

  it('is refused and rolled back if it is asynchronous', async () => {
    let rest: Promise<unknown> | undefined;
    const replica = withFunction((tx) => {
      tx.run(insert, 2);
      return (rest = Promise.resolve().then(() => tx.run(insert, 3)));
    });
    expect(codeOf(() => replica.call('body'))).toBe('TRANSACTION_MISUSED');
    await expect(rest).rejects.toMatchObject({ code: 'TRANSACTION_MISUSED' });
    expect(replica.values('SELECT u FROM t')).toEqual([1]);
  });

  it('fails without stopping the replica if it recurses without end', () => {
    const descend = (tx: Transaction): number => tx.all('SELECT u FROM t').length + descend(tx);
    const outcome = withFunction(descend).apply(transactionCommand('body', []));
    expect(outcome).toEqual({ ok: false, error: expect.any(RangeError) });
  });

  it.each(['missing', 'constructor'])('stops a replica that does not have %s', (name) => {
    expect(() => new Replica().apply(transactionCommand(name, []))).toThrow(`function "${name}"`);
  });
});

describe('a migration', () => {
  const FIRST = "CREATE TABLE t (a DEFAULT 'x\ny');\nINSERT INTO t DEFAULT VALUES;";

  it('is applied once, whatever an editor does to its white space', () => {
    const replica = new Replica();
    expect(replica.migrate(1, FIRST)).toBe(true);
    replica.reopen();
    expect(replica.migrate(1, `\uFEFF-- note\n  ${FIRST.replaceAll('\n', '\r\n')}\n`)).toBe(false);
    expect(replica.values('SELECT count(*) FROM t')).toEqual([1]);
  });

  it('is refused if it has changed or is not the next one, and can be retried if it fails', () => {
    const replica = new Replica();
    replica.migrate(1, FIRST);
    expect(codeOf(() => replica.migrate(1, FIRST.replace('x', 'x ')))).toBe('MIGRATION_CHANGED');
    expect(codeOf(() => replica.migrate(3, 'DROP TABLE t'))).toBe('MIGRATION_OUT_OF_ORDER');
    expect(codeOf(() => replica.migrate(2, 'DROP TABLE t; DROP TABLE t'))).toBe('SQLITE_ERROR');
    expect(replica.migrate(2, 'DROP TABLE t')).toBe(true);
  });

  const rebuild = (condition: string): string => `
    PRAGMA defer_foreign_keys=ON; PRAGMA foreign_keys=OFF;--> statement-breakpoint
    CREATE TABLE \`__new\` (id INTEGER PRIMARY KEY, name TEXT);--> statement-breakpoint
    INSERT INTO \`__new\` (id) SELECT id FROM parent WHERE ${condition};
    DROP TABLE parent; ALTER TABLE \`__new\` RENAME TO parent;
    PRAGMA foreign_key_check; PRAGMA foreign_keys=ON; PRAGMA defer_foreign_keys=OFF;`;

  it('rebuilds a table without cascading, and checks the foreign keys at its end', () => {
    const replica = new Replica().exec(FAMILY);
    expect(() => replica.migrate(1, rebuild('false'))).toThrow('child has no parent in parent');
    replica.migrate(1, rebuild('true'));
    expect(replica.values('SELECT * FROM parent, child')).toEqual([1, null, 1, 1]);
    replica.run('DELETE FROM parent');
    expect(replica.values('SELECT * FROM child')).toEqual([]);
  });

  it('cannot hide a violation by switching defer_foreign_keys off', () => {
    const sql = `PRAGMA defer_foreign_keys = ON; INSERT INTO child VALUES (2, 9);
      PRAGMA defer_foreign_keys = OFF`;
    const replica = new Replica().exec(FAMILY);
    expect(codeOf(() => replica.migrate(1, sql))).toBe('SQLITE_CONSTRAINT_FOREIGNKEY');
  });
});

describe('the changed tables', () => {
  it.each([
    ['INSERT INTO PARENT VALUES (2)', ['parent']],
    ['DELETE FROM parent', ['Log', 'child', 'parent']],
    ['REPLACE INTO parent VALUES (1)', ['Log', 'child', 'parent']],
    ['INSERT INTO v VALUES (1)', ['Log', 'v']],
    ['WITH x (a) AS (SELECT 1) INSERT INTO main."log" SELECT a FROM x', ['Log']],
    ['ALTER TABLE log RENAME TO journal', ['Log', 'journal']],
    ['CREATE TABLE Other (a)', ['Other']],
    ['DROP TABLE parent', ['Log', 'child', 'parent']],
    ['CREATE TABLE IF NOT EXISTS parent (a)', []],
    ['DELETE FROM parent WHERE id = 9', []],
    ['INSERT INTO parent VALUES (2), (1)', []],
  ])('of %s', (sql, tables) => {
    const replica = new Replica().exec(`${FAMILY}
      CREATE TABLE Log (a); CREATE VIEW v AS SELECT a FROM log;
      CREATE TRIGGER c AFTER DELETE ON child BEGIN INSERT INTO log VALUES (old.id); END;
      CREATE TRIGGER i INSTEAD OF INSERT ON v BEGIN INSERT INTO log VALUES (new.a); END;`);
    replica.commit();
    replica.apply(statementCommand({ sql }));
    expect(replica.commit()).toEqual(tables);
    expect(replica.commit()).toEqual([]);
  });
});
