import { realTime } from '@bellwether/basics';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { classify } from '../../src/sql/classify.ts';
import { statementCommand } from '../../src/sql/commands.ts';
import { Postponed } from '../../src/sql/failures.ts';
import { Timing } from '../../src/timing.ts';
import { Replica } from './replica.ts';

const SCHEMA = `CREATE TABLE t (id INTEGER PRIMARY KEY, name UNIQUE, owner INTEGER, n INTEGER);
  CREATE INDEX owners ON t (owner);
  CREATE TABLE sums (n); CREATE TABLE days (n); CREATE TABLE parent (id INTEGER PRIMARY KEY, n);
  CREATE TABLE child (id PRIMARY KEY, parent REFERENCES parent ON DELETE CASCADE) WITHOUT ROWID;
  CREATE TABLE tree (id INTEGER PRIMARY KEY, up INTEGER REFERENCES tree ON DELETE CASCADE);
  CREATE TABLE item (id INTEGER PRIMARY KEY, t INTEGER REFERENCES t ON DELETE CASCADE, price);
  CREATE INDEX items ON item (t);
  CREATE VIRTUAL TABLE docs USING fts5 (body);
  CREATE VIEW pairs AS SELECT a.n FROM t a, t b;
  CREATE VIEW lines (owner, price) AS SELECT owner, price FROM t JOIN item ON item.t = t.id;
  CREATE VIEW dear AS SELECT * FROM lines WHERE price > 5;
  CREATE VIEW cycle AS WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i FROM r) SELECT * FROM r;
  CREATE TRIGGER daily AFTER INSERT ON days BEGIN INSERT INTO sums SELECT n FROM pairs; END;
  CREATE TRIGGER priced AFTER UPDATE OF price ON item BEGIN
    UPDATE t SET n = (SELECT sum(price) FROM item WHERE t = new.t) WHERE id = new.t; END`;

/** The owner 0 has every other row. */
function filled(rows: number): Replica {
  const replica = new Replica().exec(SCHEMA);
  replica.batch(
    `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${rows})
      INSERT INTO t SELECT i, i, i % 2 * (i / 4 + 1), i FROM n`,
    'INSERT INTO parent SELECT id, id FROM t',
    'INSERT INTO child SELECT id, id FROM t',
    'INSERT INTO tree SELECT id, NULL FROM t',
    'INSERT INTO item SELECT id, id, id % 10 FROM t',
    "INSERT INTO docs (rowid, body) SELECT id, 'word' || id FROM t",
  );
  replica.commit();
  return replica;
}

/** With the power of the tables' size. */
const BOUNDS: [sql: string, power: number][] = [
  ['INSERT INTO t VALUES (?, ?, ?, ?), (1, 1, 1, 1)', 0],
  ['UPDATE t SET n = n + 1 WHERE name = :name RETURNING *', 0],
  ['DELETE FROM item WHERE id IN (?, ?, ?)', 0],
  [`INSERT INTO t (id) VALUES (0)${', (?)'.repeat(500)}`, 0],
  [`REPLACE INTO item (id) VALUES (0)${', (?)'.repeat(500)}`, 0],
  ['INSERT INTO parent (id) VALUES (?), (?)', 1],
  ['SELECT sum(n) OVER (ORDER BY id ROWS 9 PRECEDING), lag(n) OVER () FROM t', 1],
  ['SELECT sum(n) OVER (ORDER BY id ROWS UNBOUNDED PRECEDING EXCLUDE TIES) FROM t', 4],
  ['SELECT group_concat(n) OVER (ORDER BY id) FROM t', 2],
  ['DROP TABLE sums', 1],
  ['DROP TABLE parent', 3],
  ['INSERT INTO parent VALUES (?, ?) ON CONFLICT DO NOTHING', 0],
  ['UPDATE t SET n = 1 WHERE owner = ?', 1],
  ['DELETE FROM item', 1],
  ['SELECT count(*) FROM t', 1],
  ['CREATE INDEX more ON t (n)', 1],
  ['PRAGMA integrity_check', 1],
  ['DELETE FROM child WHERE id = ?', 0],
  ['SELECT * FROM t WHERE n IN (SELECT n + 1 FROM t) ORDER BY n', 1],
  ['SELECT * FROM t a JOIN t b ON b.owner = a.n', 2],
  ['SELECT * FROM t a JOIN t b ON b.owner BETWEEN a.n AND a.id', 2],
  ['UPDATE t SET n = (SELECT count(*) FROM t b WHERE b.n < t.n)', 2],
  ['SELECT (SELECT sum(b.n) FROM t b WHERE b.n < a.n) FROM t a GROUP BY owner', 2],
  ['SELECT * FROM (SELECT n FROM t GROUP BY n) a CROSS JOIN t', 2],
  ['INSERT INTO days VALUES (1)', 2],
  ['DELETE FROM t WHERE id > 0', 2],
  ['DELETE FROM tree WHERE id = ?', 3],
  ['CREATE TABLE copy AS SELECT * FROM pairs', 2],
  ['WITH x AS MATERIALIZED (SELECT n FROM t) SELECT sum(a.n) FROM x a, x b, x c', 3],
  ['WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i FROM r) SELECT count(*) FROM r', 3],
  ['SELECT count(*) FROM cycle', 3],
  ['INSERT INTO sums SELECT value FROM json_each(?)', 3],
];

it('bounds how the work of a statement grows with the tables', () => {
  const rows = 2000;
  const { costs } = filled(rows).reader;
  const powerOf = (visits = 0) => Math.round(Math.log(Math.max(1, visits)) / Math.log(rows));
  expect(BOUNDS.map(([sql]) => [sql, powerOf(costs.visitsOf(classify(sql)))])).toEqual(BOUNDS);
  expect(costs.visitsOf(classify('SELECT * FROM missing'))).toBeUndefined();
});

it('extends the default limit of a write only for a pass over its tables', () => {
  const { costs } = filled(2000).reader;
  const limitOf = (sql: string, call = {}) =>
    new Timing().writeLimitMs(call, costs.passRowsOf(classify(sql)));
  expect(limitOf('UPDATE parent SET n = n + 1')).toBe(12_000);
  expect(limitOf('UPDATE parent SET n = n + 1', { statementTimeoutMs: 50 })).toBe(50);
  expect(limitOf('UPDATE parent SET n = (SELECT sum(n) FROM t WHERE n = parent.id)')).toBe(10_000);
});

const FEW_ROWS = [
  'SELECT * FROM t WHERE owner = 7',
  'SELECT * FROM t WHERE owner = 0 ORDER BY id DESC LIMIT 20 OFFSET 20',
  'SELECT * FROM t WHERE (owner, id) > (0, 50) ORDER BY owner, id LIMIT 20',
  'SELECT * FROM t WHERE owner BETWEEN 7 AND 9 OR id > 24990 OR name = 3',
  'SELECT max(owner), (SELECT min(id) FROM t) FROM t',
  'SELECT count(*) FROM t',
  'SELECT `main`.`t`.`id` FROM `main`.`t` WHERE `main`.`t`.`owner` IN (7, 8) LIMIT -1 OFFSET 0',
  'SELECT DISTINCT price FROM t LEFT JOIN item ON item.t = t.id WHERE owner = 7 ORDER BY price',
  'SELECT t.id FROM t LEFT OUTER JOIN parent p ON p.id = t.n WHERE owner = 7',
  'SELECT * FROM item JOIN t USING (id) WHERE owner = 7',
  'SELECT "left".rowid FROM t AS "left" INDEXED BY owners WHERE owner = 7 AND n IS DISTINCT FROM 1',
  'SELECT (SELECT count(*) FROM item WHERE item.t = t.id) FROM t WHERE owner = 7 ORDER BY n',
  `SELECT (SELECT json_group_array(price) FROM (SELECT * FROM item WHERE t = a.id ORDER BY price
    LIMIT 5)) FROM (SELECT * FROM t WHERE owner = 7 LIMIT 9) a ORDER BY name`,
  'SELECT * FROM t WHERE owner = 7 AND EXISTS (SELECT 1 FROM item WHERE item.t = t.id)',
  'SELECT * FROM item WHERE t IN (SELECT id FROM t WHERE owner = 7) AND price IN (SELECT id FROM t)',
  "SELECT * FROM t WHERE owner IN (SELECT value FROM json_each('[7, 8]'))",
  'SELECT owner, rank() OVER w FROM t WHERE owner = 7 WINDOW w AS (ORDER BY n)',
  'SELECT n FROM t WHERE owner = 7 UNION SELECT price FROM item WHERE t = 7 ORDER BY 1',
  'WITH mine AS (SELECT * FROM t WHERE owner = 7) SELECT * FROM mine JOIN item ON t = mine.id',
  `WITH RECURSIVE up(id) AS (SELECT 25 UNION SELECT t.id FROM up JOIN t ON owner = up.id)
    SELECT * FROM up`,
  'SELECT * FROM dear WHERE owner = 7',
  'SELECT sum(l.price) FROM lines l WHERE owner = 7 GROUP BY owner',
  'SELECT * FROM child WHERE id > 7 LIMIT 3',
  "SELECT highlight(docs, 0, '[', ']') FROM docs WHERE docs MATCH 'word7' ORDER BY rank",
  "SELECT p.name FROM sqlite_master m, pragma_table_info(m.name) p WHERE m.name = 't'",
  'UPDATE t SET n = n + 1 WHERE owner = 7 RETURNING id, (SELECT sum(price) FROM item WHERE t = n)',
  'UPDATE OR IGNORE main.t AS x SET n = random() FROM item WHERE item.t = x.id AND owner = 8',
  'UPDATE t SET n = (SELECT sum(price) FROM item WHERE item.t = t.id) WHERE id = 9',
  'UPDATE item SET price = price + 1 WHERE t IN (SELECT id FROM t WHERE owner = 9)',
  'INSERT INTO sums SELECT n FROM t WHERE owner = 7',
  'INSERT INTO parent SELECT id, 1 FROM t WHERE owner = 7 ON CONFLICT DO UPDATE SET n = 2',
  'DELETE FROM t WHERE id = 2',
  'DELETE FROM t WHERE owner = 11 RETURNING *',
];

const ENDLESS = [
  'SELECT (SELECT sum(n) FROM parent WHERE n = t.id) FROM t WHERE owner = 0',
  'SELECT count(*) FROM t a LEFT JOIN t b ON b.n + 1 = a.n - 1e6',
  'SELECT count(*) FROM t a JOIN t b ON a.owner = b.owner WHERE a.n + b.n < 0',
  'SELECT count(*) FROM t a JOIN t b ON (b.owner = a.owner AND a.n + b.n < 0) OR b.id = 0',
  'SELECT count(*) FROM (t a CROSS JOIN t b)',
  'SELECT count(*) FROM pairs',
  'SELECT count(*) FROM cycle',
  'WITH x AS MATERIALIZED (SELECT n FROM t LIMIT 9000) SELECT sum(a.n) FROM x a, x b, x c',
  `SELECT (WITH x AS MATERIALIZED (SELECT n FROM t WHERE id < 9000 + o.n)
    SELECT sum(a.n) FROM x a, x b, x c) FROM t o`,
  `WITH j(a) AS (SELECT json_group_array(id) FROM t)
    SELECT count(*) FROM j, json_each(j.a) x, json_each(j.a) y, json_each(j.a) z`,
  'UPDATE t SET n = (SELECT sum(n) FROM parent WHERE n = t.id) WHERE owner = 0',
  'INSERT INTO days VALUES (1)',
  'DELETE FROM parent WHERE id > 0',
];

describe('on large tables', () => {
  const rows = 25_000;
  const briefly = (replica: Replica): Replica => {
    const { executor } = replica.writer;
    executor.gate = (it) => (executor.visitsOf(it) > 0 ? { limitMs: Infinity } : undefined);
    return replica;
  };

  it('a statement that touches few rows stays on the event loop, with its usual result', () => {
    const [plain, watched] = [filled(rows), briefly(filled(rows))];
    // Time passes with the ticks alone, so a busy machine stops no statement.
    let nowMs = realTime.nowMs();
    const clock = vi.spyOn(realTime, 'nowMs').mockImplementation(() => (nowMs += 0.1));
    onTestFinished(() => clock.mockRestore());
    expect(FEW_ROWS.filter((sql) => !watched.writer.executor.canWatch(classify(sql)))).toEqual([]);
    for (const sql of FEW_ROWS) {
      const statement = classify(sql);
      const expected = () => plain.reader.execute(sql);
      const read = () => watched.reader.watched('execute', statement, [], { limitMs: Infinity });
      if (statement.isQuery) expect(read(), sql).toEqual(expected());
      if (statement.localSources.length > 0) continue;
      const command = statementCommand({ sql });
      expect(watched.apply(command), sql).toEqual(plain.apply(command));
    }
    expect(watched.checks()).toEqual(plain.checks());
  });

  it('one that would not end leaves it, and has changed nothing', () => {
    const replica = briefly(filled(rows));
    const sums = () => replica.values('SELECT sum(n) FROM t UNION ALL SELECT count(*) FROM child');
    const before = sums();
    for (const sql of ENDLESS) {
      const read = () => replica.reader.watched('all', classify(sql), [], { limitMs: 5 });
      if (classify(sql).isQuery) expect(read, sql).toThrow(Postponed);
      expect(() => replica.run(sql), sql).toThrow(Postponed);
    }
    expect(sums()).toEqual(before);
  });

  it('a cascade and a trigger tick for each row', () => {
    const replica = filled(rows).exec(`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL
      SELECT i + 1 FROM n WHERE i < 60000) INSERT INTO item SELECT NULL, 1, 1 FROM n`);
    briefly(replica);
    expect(() => replica.run('DELETE FROM t WHERE id = 1')).toThrow(Postponed);
    expect(() => replica.run('UPDATE item SET price = 2 WHERE id BETWEEN 25001 AND 45000')).toThrow(
      Postponed,
    );
  });

  it('a full-text search, which cannot tick, leaves it if it has a signal or a chosen limit', () => {
    const { reader } = filled(rows);
    const search = classify("SELECT rowid FROM docs WHERE docs MATCH 'word7'");
    expect(reader.watched('all', search, [], { limitMs: 1000 })).toEqual([{ rowid: 7 }]);
    const strict = { limitMs: 30_000, isStrict: true };
    expect(() => reader.watched('all', search, [], strict)).toThrow(Postponed);
  });
});
