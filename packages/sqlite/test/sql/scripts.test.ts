import { describe, expect, it } from 'vitest';
import { scriptCommand, sqlVersionOf, statementCommand } from '../../src/sql/commands.ts';
import { forProposal } from '../../src/sql/script.ts';
import { asDump, CONTENTS, dumpOf, EXPECTED, NEXT_NOTE, SHELLS } from '../dumps.ts';
import { codeOf, errorOf, Replica } from './replica.ts';

const FAMILY = `CREATE TABLE p (id INTEGER PRIMARY KEY, name TEXT UNIQUE);
  CREATE TABLE c (p REFERENCES p ON DELETE CASCADE, note);
  INSERT INTO p VALUES (1, 'a'), (2, 'b'); INSERT INTO c (p) VALUES (1), (2)`;

const REBUILD = `CREATE TABLE n (id INTEGER PRIMARY KEY); INSERT INTO n SELECT id FROM p;
  DROP TABLE p; ALTER TABLE n RENAME TO p`;

describe('transactions in a script', () => {
  it('keep and undo what they would in SQLite', () => {
    const replica = new Replica().exec(`
      BEGIN IMMEDIATE; CREATE TABLE t (a); INSERT INTO t VALUES (1); END TRANSACTION;
      BEGIN; INSERT INTO t VALUES (2); DROP TABLE t; ROLLBACK;
      SAVEPOINT s; INSERT INTO t VALUES (3); ROLLBACK TO s; INSERT INTO t VALUES (4); RELEASE s`);
    expect(replica.values('SELECT a FROM t')).toEqual([1, 4]);
  });

  it("may leave a migrator's transaction to switch foreign keys off", () => {
    const replica = new Replica().exec(FAMILY).exec(`COMMIT; PRAGMA foreign_keys = OFF; BEGIN;
      ${REBUILD}; COMMIT; PRAGMA foreign_keys = ON; BEGIN`);
    expect(replica.values('SELECT p FROM c')).toEqual([1, 2]);
  });

  it('cascade a DELETE before foreign keys are switched off', () => {
    const replica = new Replica().exec(FAMILY);
    replica.exec(`DELETE FROM p WHERE id = 1; PRAGMA foreign_keys = OFF; BEGIN; ${REBUILD}; END`);
    expect(replica.values('SELECT p FROM c')).toEqual([2]);
  });

  it.each([
    ['BEGIN; DELETE FROM c; COMMIT; DELETE FROM missing', 'no such table', 3],
    ['SELECT 1; BEGIN; DELETE FROM c', 'has no COMMIT', 1],
    ['DELETE FROM c; ROLLBACK', 'has no BEGIN', 1],
    [asDump('DELETE FROM c;').replace('COMMIT', 'ROLLBACK'), '.recover', 3],
  ])('change nothing if the script fails: %j', (sql, text, statementIndex) => {
    const replica = new Replica().exec(FAMILY);
    const message = expect.stringContaining(text);
    expect(errorOf(() => replica.exec(sql))).toMatchObject({ message, statementIndex });
    expect(replica.values('SELECT p FROM c')).toEqual([1, 2]);
  });
});

describe('a DELETE outside foreign_keys = OFF', () => {
  it('cascades only in a marked script, so that the log of version 1 keeps its results', () => {
    const old = scriptCommand(`PRAGMA foreign_keys = OFF; PRAGMA foreign_keys = ON;
      DELETE FROM p WHERE id = 2; INSERT INTO p (name) VALUES ('new')`);
    const results = [old, { ...old, sql: forProposal(old.sql) }].map((command) => {
      const replica = new Replica().exec(FAMILY);
      replica.apply(command);
      return [sqlVersionOf(command), replica.values('SELECT p FROM c')];
    });
    expect(results).toEqual([
      [1, [1, 2]],
      [2, [1]],
    ]);
  });
});

describe('a dump as a script', () => {
  it.each(SHELLS)('loads that of sqlite3 %s', (shell) => {
    const replica = new Replica().exec(dumpOf(shell) + NEXT_NOTE);
    expect(replica.values(CONTENTS)).toEqual(EXPECTED);
    expect(codeOf(() => replica.run('DELETE FROM search_data'))).toBe('SQL_REFUSED');
    replica.reopen();
    expect(replica.values('PRAGMA integrity_check')).toEqual(['ok']);
  });

  it('lowers no AUTOINCREMENT counter, unlike a script that empties its tables', () => {
    const table = (name: string, id: number): string =>
      `CREATE TABLE ${name} (id INTEGER PRIMARY KEY AUTOINCREMENT); INSERT INTO ${name} VALUES(${id});`;
    const replica = new Replica().exec(table('a', 500) + table('b', 600));
    replica.exec(
      asDump(`${table('c', 1)} DELETE FROM sqlite_sequence;
      INSERT INTO sqlite_sequence VALUES('b',2); INSERT INTO sqlite_sequence VALUES('c',7);`),
    );
    expect(replica.values('SELECT seq FROM sqlite_sequence ORDER BY name')).toEqual([500, 600, 7]);
    replica.exec(asDump('DELETE FROM a; DELETE FROM sqlite_sequence;'));
    expect(replica.values('SELECT seq FROM sqlite_sequence')).toEqual([]);
  });

  it("leaves out Bellwether's own tables", () => {
    const own = "CREATE TABLE _bellwether_meta (k, v); INSERT INTO _bellwether_meta VALUES('x',1);";
    const replica = new Replica().exec(asDump(own));
    expect(replica.writer.getMeta('x')).toBeUndefined();
  });
});

describe('TEMP objects', () => {
  it('last for one script, and their effects are reported', () => {
    const replica = new Replica().exec(FAMILY);
    replica.commit();
    const script = `CREATE TEMP TABLE t (a); CREATE INDEX i ON t (a);
      CREATE TEMP VIEW v AS SELECT a FROM t;
      CREATE TRIGGER r AFTER INSERT ON t BEGIN INSERT INTO c (p) SELECT a FROM v; END;
      INSERT INTO temp.t VALUES (2); SELECT * FROM temp.t`;
    expect(replica.exec(script).exec(script).commit()).toEqual(['c']);
    expect(replica.values('SELECT p FROM c')).toEqual([1, 2, 2, 2]);
    expect(() => replica.run('INSERT INTO t VALUES (1)')).toThrow('no such table');
    expect(() => replica.run('CREATE TEMP TABLE t (a)')).toThrow('exec()');
  });

  it.each([
    'CREATE TEMP TABLE p (a)',
    'CREATE TEMP TABLE t (a INTEGER PRIMARY KEY AUTOINCREMENT)',
    'CREATE TEMP TABLE t (a); INSERT INTO t (rowid) VALUES (9223372036854775807)',
  ])('cannot make replicas differ: %s', (sql) => {
    expect(codeOf(() => new Replica().exec(FAMILY).exec(sql))).toBe('SQL_REFUSED');
  });
});

describe('a write to sqlite_schema', () => {
  const edit = (from: string, to: string): string =>
    `UPDATE SQLITE_MASTER SET sql = replace(sql, '${from}', '${to}')`;

  it('changes constraints and defaults', () => {
    const replica = new Replica().exec(FAMILY).exec(`PRAGMA writable_schema = TRUE;
      ${edit('note', 'note DEFAULT 2 REFERENCES p')}; PRAGMA writable_schema = RESET`);
    expect(replica.run('INSERT INTO c (p) VALUES (1) RETURNING note').rows).toEqual([[2]]);
    expect(() => replica.run('INSERT INTO c VALUES (1, 9)')).toThrow('FOREIGN KEY');
  });

  it.each([
    edit('note', 'note NOT NULL'),
    edit('note', 'note ('),
    edit(' UNIQUE', ''),
    edit('id INTEGER', 'id INT'),
    edit('TABLE c', 'TABLE d'),
    edit('TABLE c', 'TABLE main.c'),
    edit('value', 'value DEFAULT 1'),
    'UPDATE sqlite_schema SET rootpage = 2',
    "UPDATE sqlite_schema SET sql = NULL WHERE name = 'c'",
    "INSERT INTO sqlite_schema VALUES ('table', 'f', 'f', 0, 'CREATE TABLE f (a)')",
    "INSERT INTO sqlite_schema VALUES ('table', 'f', 'f', 0, 'CREATE VIRTUAL TABLE f USING fts5(a)')",
    'DELETE FROM sqlite_schema',
  ])('cannot damage the database: %s', (sql) => {
    const replica = new Replica().exec(FAMILY);
    expect(errorOf(() => replica.exec(sql)).name).toBe('SqlError');
    expect(replica.run('INSERT INTO c (p) VALUES (1)').changes).toBe(1);
    expect(replica.values('PRAGMA integrity_check')).toEqual(['ok']);
  });
});

describe('what version 1 refuses', () => {
  it.each(['PRAGMA journal_mode = DELETE', 'PRAGMA cache_size = -2', 'PRAGMA optimize', 'VACUUM'])(
    'needs version 2, and stays refused in a logged function: %s',
    (sql) => {
      expect([scriptCommand(sql), statementCommand({ sql })].map(sqlVersionOf)).toEqual([2, 2]);
      const replica = new Replica({ old: (tx) => tx.run(sql) }).exec(sql);
      expect(replica.values('PRAGMA journal_mode')).toEqual(['wal']);
      expect(codeOf(() => replica.call('old'))).toBe('SQL_REFUSED');
    },
  );

  it('includes transactions and TEMP, but not a rebuild', () => {
    const scripts = ['BEGIN; END', 'CREATE TEMP TABLE t (a)', `PRAGMA foreign_keys=0; ${REBUILD}`];
    expect(scripts.map((sql) => sqlVersionOf(scriptCommand(sql)))).toEqual([2, 2, 1]);
  });
});
