import { expect, it } from 'vitest';
import { classify } from '../../src/sql/classify.ts';
import { UNKNOWN_COST } from '../../src/sql/costs.ts';
import { Replica } from './replica.ts';

const ROWS = 2000;
const SCHEMA = `CREATE TABLE t (id INTEGER PRIMARY KEY, name UNIQUE, owner, n);
  CREATE INDEX owners ON t (owner);
  CREATE TABLE sums (n); CREATE TABLE days (n); CREATE TABLE parent (id INTEGER PRIMARY KEY);
  CREATE TABLE child (id PRIMARY KEY, parent REFERENCES parent ON DELETE CASCADE) WITHOUT ROWID;
  CREATE VIEW pairs AS SELECT a.n FROM t a, t b;
  CREATE VIEW cycle AS WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i FROM r) SELECT * FROM r;
  CREATE TRIGGER daily AFTER INSERT ON days BEGIN INSERT INTO sums SELECT n FROM pairs; END`;
const FILL = `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${ROWS})
  INSERT INTO t SELECT i, i, i, i FROM n`;

/** The powers of the table's size: in the worst case, and of the nested loops. */
const CASES: [sql: string, worst: number, nested: number][] = [
  ['INSERT INTO t VALUES (?, ?, ?, ?), (1, 1, 1, 1)', 0, 0],
  ['UPDATE t SET n = n + 1 WHERE name = :name RETURNING *', 0, 0],
  ['DELETE FROM t WHERE id IN (?, ?, ?)', 0, 0],
  ['INSERT INTO parent VALUES (?) ON CONFLICT DO NOTHING', 0, 0],
  ['UPDATE t SET n = 1 WHERE owner = ?', 1, 0],
  ['DELETE FROM t', 1, 0],
  ['SELECT count(*) FROM t', 1, 0],
  ['CREATE INDEX more ON t (n)', 1, 0],
  ['PRAGMA integrity_check', 1, 0],
  ['DELETE FROM parent WHERE id = ?', 1, 0],
  ['SELECT * FROM t WHERE n IN (SELECT n + 1 FROM t) ORDER BY n', 1, 0],
  ['SELECT * FROM t a JOIN t b ON b.owner = a.n', 2, 0],
  ['SELECT * FROM t a JOIN t b ON b.owner BETWEEN a.n AND a.id', 2, 2],
  ['UPDATE t SET n = (SELECT count(*) FROM t b WHERE b.n < t.n)', 2, 2],
  ['SELECT (SELECT sum(b.n) FROM t b WHERE b.n < a.n) FROM t a GROUP BY owner', 2, 2],
  ['SELECT * FROM (SELECT n FROM t GROUP BY n) a CROSS JOIN t', 2, 2],
  ['INSERT INTO days VALUES (1)', 2, 2],
  ['DELETE FROM parent WHERE id > 0', 2, 2],
  ['CREATE TABLE copy AS SELECT * FROM pairs', 2, 2],
  ['WITH x AS MATERIALIZED (SELECT n FROM t) SELECT sum(a.n) FROM x a, x b, x c', 3, 3],
  ['WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i FROM r) SELECT count(*) FROM r', 3, 1],
  ['SELECT count(*) FROM cycle', 3, 3],
];

it('finds how the work of a statement grows with the tables', () => {
  const replica = new Replica().exec(SCHEMA);
  const costOf = (sql: string) => replica.reader.costs.of(classify(sql));
  const powerOf = (rows: number) => Math.round(Math.log(Math.max(1, rows)) / Math.log(ROWS));
  expect(costOf('INSERT INTO days VALUES (1)').worst).toBeLessThan(10);
  replica.batch(
    FILL,
    'INSERT INTO parent SELECT id FROM t',
    'INSERT INTO child SELECT id, id FROM t',
  );
  replica.commit();
  const found = CASES.map(([sql]) => [sql, ...Object.values(costOf(sql)).map(powerOf)]);
  expect(found).toEqual(CASES);
  expect(costOf('SELECT * FROM missing')).toBe(UNKNOWN_COST);
});
