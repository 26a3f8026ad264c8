import { describe, expect, it } from 'vitest';
import { SQL_LIMITS } from '../../src/limits.ts';
import { classify } from '../../src/sql/classify.ts';
import { openConnection } from '../../src/sql/connection.ts';
import { RecursionLimit } from '../../src/sql/recursion.ts';
import { Watch } from '../../src/sql/watch.ts';
import { codeOf, errorOf, Replica } from './replica.ts';

const SCHEMA = 'CREATE TABLE t (a); CREATE VIRTUAL TABLE f USING fts5 (x)';
const trigger = (body: string): string => `CREATE TRIGGER r AFTER INSERT ON t BEGIN ${body}; END`;

describe('refusals', () => {
  it.each([
    ["/* x */ aTTach ':memory:' AS other", 'ATTACH'],
    ['\uFEFF;; DETACH other', 'DETACH'],
    ["VACUUM INTO 'copy'", 'backup()'],
    ['BEGIN IMMEDIATE', 'batch()'],
    ['-- x\nEND', 'batch()'],
    ['SAVEPOINT s', 'batch()'],
    ['CREATE VIRTUAL TABLE IF NOT EXISTS "Temp" . u USING fts5 (a)', 'TEMP'],
    ["SELECT [load_extension] ('x')", 'load_extension'],
    ['PRAGMA main.schema_version = 1', 'schema_version'],
    ["PRAGMA 'recursive_triggers'(1)", 'recursive_triggers'],
    ['EXPLAIN QUERY PLAN PRAGMA foreign_keys = OFF', 'EXPLAIN'],
    ['DELETE FROM t LIMIT 1', 'LIMIT'],
    ['WITH x AS (SELECT 1) UPDATE t SET a = 1 ORDER BY a LIMIT 1', 'LIMIT'],
    ["DELETE FROM '_Bellwether_meta'", 'reserved'],
    ['ALTER TABLE t RENAME TO `_bellwether_t`', 'reserved'],
    ["CREATE TABLE u (a REFERENCES '_bellwether_meta')", 'reserved'],
    ["CREATE INDEX i ON '_bellwether_meta' (value)", 'reserved'],
    [
      trigger("SELECT CASE 1 WHEN 1 THEN 2 END; UPDATE '_bellwether_meta' SET value = 0"),
      'reserved',
    ],
    [trigger('UPDATE t SET a = TOTAL_CHANGES ()'), 'total_changes'],
    [trigger('DELETE FROM sqlite_sequence'), 'sqlite_sequence'],
    ['DELETE FROM sqlite_stat1', 'sqlite_stat1'],
    ["CREATE TABLE u (a DEFAULT (datetime('now', 'localtime')))", 'localtime'],
    ['CREATE VIRTUAL TABLE u USING dbstat', 'dbstat'],
  ])('refuses %s by name', (sql, name) => {
    const error = errorOf(() => classify(sql));
    expect([error.code, error.message]).toEqual(['SQL_REFUSED', expect.stringContaining(name)]);
  });

  it.each([
    'SELECT sqlite_version()',
    'SELECT count(*) FROM t, dbstat',
    'SELECT * FROM t JOIN (main.dbstat)',
    'SELECT 1 IN pragma_page_count',
    "SELECT * FROM '_bellwether_meta'",
    'SELECT * FROM temp.sqlite_schema',
    'PRAGMA integrity_check',
    'EXPLAIN INSERT INTO t VALUES (1)',
  ])('allows %s only as a query', (sql) => {
    const replica = new Replica({ read: (tx) => tx.all(sql) }).exec(SCHEMA);
    expect(replica.reader.all(sql)).toBeInstanceOf(Array);
    expect(codeOf(() => replica.batch(sql))).toBe('SQL_REFUSED');
    expect(codeOf(() => replica.exec(sql))).toBe('SQL_REFUSED');
    expect(codeOf(() => replica.call('read'))).toBe('SQL_REFUSED');
  });

  it.each([
    'DELETE FROM f_data',
    'DROP TABLE f_idx',
    'CREATE TABLE f_stat (a)',
    'PRAGMA foreign_keys = OFF',
  ])('refuses the single statement %s', (sql) =>
    expect(codeOf(() => new Replica().exec(SCHEMA).run(sql))).toBe('SQL_REFUSED'),
  );

  it('accepts tables, columns, strings and comments that only look like refused SQL', () => {
    const replica = new Replica().exec(`
      CREATE TABLE median (total_changes, "attach", temp, dbstat, begin); -- ; VACUUM
      CREATE TABLE dbstat (a REFERENCES median (temp)); CREATE UNIQUE INDEX i ON median (temp);
      CREATE TRIGGER end AFTER UPDATE OF begin ON median BEGIN
        INSERT INTO dbstat VALUES (CASE WHEN 1 THEN NULL END);
      END;
      INSERT INTO median (total_changes, "attach") VALUES ('localtime', '; ATTACH ''x'' /*');
      UPDATE median AS temp SET begin = (SELECT count(*) FROM dbstat LIMIT 1)
        WHERE temp.temp IS NULL;
      WITH soundex (a) AS (SELECT '_bellwether_')
        UPDATE median SET dbstat = (SELECT a FROM soundex);
      PRAGMA user_version = 3; PRAGMA foreign_keys = ON`);
    const row = ['localtime', "; ATTACH 'x' /*", null, '_bellwether_', 0];
    expect(replica.values('SELECT * FROM median')).toEqual(row);
    expect(replica.values('SELECT * FROM dbstat, pragma_user_version')).toEqual([null, 3]);
  });

  it('does not take a column for the built-in table of the same name', () => {
    const replica = new Replica().exec('CREATE TABLE t (a, dbstat, pragma_x)');
    const sql =
      'INSERT INTO t SELECT a, dbstat, pragma_x FROM t ORDER BY a IS DISTINCT FROM dbstat';
    expect(replica.run(sql).changes).toBe(0);
  });

  it.each([
    ['WITH replace AS (SELECT 1), b (x) AS NOT MATERIALIZED (SELECT 2) SELECT * FROM b', true],
    ['WITH a AS (SELECT 1) DELETE FROM t RETURNING *', false],
    ['VALUES (1);', true],
    ['PRAGMA user_version', true],
    ['PRAGMA user_version = 1', false],
  ])('tells a query from a write: %s', (sql, isQuery) => {
    expect(classify(sql).isQuery).toBe(isQuery);
  });

  it.each(['', ' -- nothing', 'SELECT 1; SELECT 2', 'SELECT 1\0', undefined])(
    'needs exactly one statement, not %j',
    (sql) => expect(codeOf(() => classify(sql as string))).toBe('SQL_BAD_ARGUMENT'),
  );
});

describe('limits', () => {
  const ENDLESS = 'WITH RECURSIVE n (x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM n)';
  const text = (bytes: number): string => 'x'.repeat(bytes);

  it.each<[string, (replica: Replica) => unknown]>([
    ['a statement', (r) => r.run(`SELECT '${'é'.repeat(SQL_LIMITS.statementBytesMax / 2)}'`)],
    ['a statement of a script', (r) => r.exec(`SELECT '${text(SQL_LIMITS.statementBytesMax)}'`)],
    ['a script', (r) => r.exec(`-- ${text(SQL_LIMITS.commandBytesMax)}`)],
    ['a parameter', (r) => r.run('SELECT ?', text(SQL_LIMITS.commandBytesMax))],
    ['an argument', (r) => r.call('f', text(SQL_LIMITS.commandBytesMax))],
    ['parameters', (r) => r.run(`VALUES ${'(?),'.repeat(SQL_LIMITS.parametersMax)} (?)`)],
    [
      'a batch',
      (r) => r.batch(...Array<string>(SQL_LIMITS.batchStatementsMax + 1).fill('SELECT 1')),
    ],
    ['the rows of a write', (r) => r.run(`${ENDLESS} SELECT x FROM n`)],
    ['the bytes of a write', (r) => r.run(`${ENDLESS} SELECT zeroblob(1e6) FROM n`)],
    ['a returned value', (r) => r.batch('INSERT INTO t VALUES (1) RETURNING zeroblob(7e7)')],
    ['a random blob', (r) => r.run('INSERT INTO t VALUES (randomblob(1e9))')],
  ])('refuses too much in %s, and goes on', (_, action) => {
    const replica = new Replica().exec(SCHEMA);
    expect(codeOf(() => action(replica))).toBe('SQL_TOO_LARGE');
    replica.run('INSERT INTO t VALUES (2)');
    expect(replica.values('SELECT a FROM t')).toEqual([2]);
  });

  it('ends a recursion that does not end', () => {
    const connection = openConnection(':memory:');
    new RecursionLimit(connection, new Watch(connection), 1000).startStatement();
    const { executable } = classify(`${ENDLESS} SELECT count(*) FROM n`);
    expect(() => connection.query(executable)).toThrow('check it for a cycle');
    connection.close();
  });

  it('leaves the results of other recursive queries as they are', () => {
    const sql = `/* first */ WITH RECURSIVE a (x) AS (
        SELECT 1 UNION SELECT x + 1 FROM a WHERE x = 1 OR x = 2 -- comment
        UNION SELECT 7 FROM a ORDER BY 1),
      "b" AS (SELECT 1 AS y UNION ALL SELECT y * 2 FROM B LIMIT 2)
      SELECT x FROM a UNION ALL SELECT y FROM b`;
    expect(new Replica().values(sql)).toEqual([1, 2, 3, 7, 1, 2]);
    expect(classify(sql).executable.match(/_bellwether_step/g)).toHaveLength(2);
  });
});
