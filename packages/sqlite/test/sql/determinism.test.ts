import { describe, expect, it } from 'vitest';
import { statementCommand } from '../../src/sql/commands.ts';
import { openConnection } from '../../src/sql/connection.ts';
import { codeOf, errorOf, Replica, temporaryFile } from './replica.ts';

describe('random numbers', () => {
  const SCHEMA = `CREATE TABLE t (a DEFAULT (random()), b);
    CREATE TRIGGER r AFTER INSERT ON t BEGIN UPDATE t SET b = randomblob(16) WHERE a = new.a; END`;

  it('are the same on every replica, and differ between calls and commands', () => {
    const commands = [1, 2].map(() =>
      statementCommand({ sql: 'INSERT INTO t (b) VALUES (0), (0)' }),
    );
    const [first, second] = [1, 2].map(() => {
      const replica = new Replica().exec(SCHEMA);
      for (const command of commands) replica.apply(command);
      return replica.values('SELECT a, hex(b) FROM t');
    });
    expect(first).toEqual(second);
    expect(new Set(first).size).toBe(8);
  });

  it('cannot be derived from the index and time alone', () => {
    const [first, second] = [1, 2].map(() => new Replica().run('SELECT random()').rows);
    expect(first).not.toEqual(second);
  });

  it('stay the same for a given seed, because logs are replayed by later releases', () => {
    const command = statementCommand({ sql: 'SELECT hex(randomblob(8))' });
    const outcome = new Replica().apply({ ...command, seed: new Uint8Array(16) });
    expect(outcome).toMatchObject({ value: [{ rows: [['70FC59B92B1AEC5A']] }] });
  });

  it('form one stream, however the calls divide it', () => {
    const draw = (lengths: number[]) => {
      const sql = `SELECT ${lengths.map((it) => `hex(randomblob(${it}))`).join(' || ')}, random()`;
      const outcome = new Replica().apply({
        ...statementCommand({ sql }),
        seed: new Uint8Array(16),
      });
      return (outcome as { value: { rows: unknown }[] }).value[0]!.rows;
    };
    expect(draw([3, 2040, 9, 5000, 2040])).toEqual(draw([9092]));
  });

  it("have SQLite's types and lengths", () => {
    const lengths = ['0', '-1', 'NULL', "'3x'", '2.9'].map((n) => `length(randomblob(${n}))`);
    const { rows } = new Replica().run(`SELECT typeof(random()), ${lengths.join()}`);
    expect(rows).toEqual([['integer', 1, 1, 1, 3, 2]]);
  });
});

describe('the date functions', () => {
  it.each([
    ['CURRENT_TIMESTAMP', "'2021-03-04 05:06:07'"],
    ['current_date || current_time', "'2021-03-0405:06:07'"],
    ['date()', "'2021-03-04'"],
    ["time('NOW', '+1 hour')", "'06:06:07'"],
    ["datetime('subsec')", "'2021-03-04 05:06:07.089'"],
    ["datetime(CAST('now' AS BLOB), 'start of month')", "'2021-03-01 00:00:00'"],
    ["date('n' || 'ow' || char(0) || 'x')", "'2021-03-04'"],
    ['unixepoch()', '1614834367'],
    ["unixepoch('subsecond')", '1614834367.089'],
    ["julianday('now', 'start of day', '+12 hours')", '2459278.0'],
    ["strftime('%s %f')", "'1614834367 07.089'"],
    ["strftime('now', '2000-01-01')", "'now'"],
    ["timediff('now', '2021-03-03 05:06:07.089')", "'+0000-00-01 00:00:00.000'"],
    ["datetime(86400, 'unixepoch')", "'1970-01-02 00:00:00'"],
    ["datetime('now', 'unixepoch')", 'NULL'],
    ["coalesce(date('nonsense'), date(NULL), strftime())", 'NULL'],
  ])("give the command's time and SQLite's type: %s", (expression, literal) => {
    const { rows } = new Replica().run(`SELECT ${expression}, typeof(${expression})`);
    expect(rows).toEqual(
      new Replica().reader.execute(`SELECT ${literal}, typeof(${literal})`).rows,
    );
  });

  it('work in defaults, triggers and CREATE TABLE AS', () => {
    const replica = new Replica().exec(`
      CREATE TABLE t (a DEFAULT CURRENT_DATE, b DEFAULT (date('now')), c DATETIME(6));
      CREATE TRIGGER r AFTER INSERT ON t BEGIN UPDATE t SET c = date(); END;
      INSERT INTO t DEFAULT VALUES; CREATE TABLE u AS SELECT *, date() FROM t`);
    expect(replica.values('SELECT * FROM u')).toEqual(Array(4).fill('2021-03-04'));
  });

  it('refuse the time zone in writes, also from a parameter, but not in queries', () => {
    const replica = new Replica();
    expect(codeOf(() => replica.run('SELECT date(0, ?)', 'LocalTime'))).toBe('SQL_REFUSED');
    expect(codeOf(() => replica.run("SELECT strftime('%H', 0, 'utc')"))).toBe('SQL_REFUSED');
    expect(replica.values("SELECT datetime('now', 'localtime') > '2025'")).toEqual([1]);
  });

  it.each([
    'CREATE TABLE t (a, b); CREATE INDEX i ON t (date(a))',
    'CREATE TABLE t (a, b); CREATE INDEX i ON t (b) WHERE "unixepoch"(lower(a)) > 0',
    "CREATE TABLE t (a, b, CHECK (strftime('%Y', t.a) > '1'))",
    'CREATE TABLE t (a, b, c AS (date(a)) STORED)',
    'CREATE TABLE t (a, b PRIMARY KEY, c AS (date(a)), UNIQUE (c, b)) WITHOUT ROWID',
    'CREATE TABLE s (x, b); CREATE INDEX i ON s (date(x)); ALTER TABLE s RENAME x TO a; ' +
      'ALTER TABLE s RENAME TO t',
  ])("keep a row's 'now' out of: %s", (schema) => {
    const replica = new Replica().exec(schema);
    replica.run("INSERT INTO t (a, b) VALUES (date('now'), datetime('now'))");
    replica.commit();
    for (const sql of ["INSERT INTO t (a, b) VALUES ('now', 1)", "UPDATE t SET a = 'now'"]) {
      expect(() => replica.run(sql)).toThrow('non-deterministic use');
      replica.reopen();
    }
    expect(replica.values('SELECT a FROM t')).toEqual(['2021-03-04']);
    expect(replica.values('PRAGMA integrity_check')).toEqual(['ok']);
  });

  it("refuse to index an existing 'now'", () => {
    const replica = new Replica().exec("CREATE TABLE t (a); INSERT INTO t VALUES ('now')");
    expect(() => replica.run('CREATE INDEX i ON t (date(a))')).toThrow('non-deterministic use');
    expect(replica.run('SELECT date(a) FROM t').rows).toEqual([['2021-03-04']]);
  });
});

describe("the connection's counters", () => {
  it('keep last_insert_rowid() across commits, failures and restarts', () => {
    const replica = new Replica().exec('CREATE TABLE t (id INTEGER PRIMARY KEY)');
    replica.run('INSERT INTO t VALUES (7)');
    const failing = () => errorOf(() => replica.run('INSERT INTO t VALUES (8), (7)'));
    for (const disturb of [failing, () => replica.commit(), failing, () => replica.reopen()]) {
      disturb();
      expect(replica.run('SELECT last_insert_rowid()').rows).toEqual([[7]]);
    }
  });

  it('start changes() at 0 in each command', () => {
    const replica = new Replica().exec('CREATE TABLE t (a)');
    replica.run('INSERT INTO t VALUES (1)');
    const results = replica.batch('SELECT changes()', 'DELETE FROM t', 'SELECT changes()');
    expect(results.flatMap(({ rows }) => rows)).toEqual([[0], [1]]);
  });
});

describe('the largest rowid', () => {
  const MAX = 2n ** 63n - 1n;
  const SCHEMA = `
    CREATE TABLE t (id INTEGER PRIMARY KEY); CREATE TABLE hidden (rowid);
    CREATE TABLE a (id INTEGER PRIMARY KEY AUTOINCREMENT); CREATE VIRTUAL TABLE f USING fts5 (x);
    INSERT INTO t VALUES (1); INSERT INTO a VALUES (1); INSERT INTO hidden VALUES (${MAX})`;

  it.each([
    `INSERT OR IGNORE INTO t VALUES (${MAX}), (NULL)`,
    `UPDATE t SET id = ${MAX}`,
    `UPDATE hidden SET oid = ${MAX}`,
    `INSERT INTO a VALUES (${MAX - 1n}), (NULL), (NULL)`,
    `UPDATE sqlite_sequence SET seq = ${MAX}`,
    `INSERT INTO f (rowid, x) VALUES (${MAX}, 'x')`,
    `CREATE TABLE fresh (a); INSERT INTO fresh (rowid) VALUES (${MAX})`,
  ])('is refused: %s', (sql) => {
    const replica = new Replica().exec(SCHEMA);
    errorOf(() => replica.exec('DROP TABLE t; ALTER TABLE a RENAME TO b; fail'));
    expect(() => replica.exec(sql)).toThrow(`the rowid ${MAX}`);
    expect(replica.run('INSERT INTO a DEFAULT VALUES').lastInsertRowid).toBe(2);
  });
});

describe('an imported schema', () => {
  it('cannot bring in functions that differ between replicas', () => {
    const file = temporaryFile();
    const source = openConnection(file);
    source.exec('CREATE TABLE t (a DEFAULT (sqlite_version()), b DEFAULT (total_changes()))');
    source.close();
    expect(() => new Replica({}, file).run('INSERT INTO t (b) VALUES (1)')).toThrow(
      'sqlite_version() in a write',
    );
  });
});

describe('ANALYZE', () => {
  it('keeps only the statistics that every build of SQLite has', () => {
    const replica = new Replica().exec(
      'CREATE TABLE t (a UNIQUE); INSERT INTO t VALUES (1); ANALYZE',
    );
    const sql = "SELECT name FROM sqlite_schema WHERE name LIKE 'sqlite_stat%'";
    expect(replica.values(sql)).toEqual(['sqlite_stat1']);
  });
});
