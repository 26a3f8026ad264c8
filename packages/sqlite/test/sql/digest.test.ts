import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { openConnection } from '../../src/sql/connection.ts';
import { errorOf, Replica, temporaryFile } from './replica.ts';

const numbers = (count: number): string =>
  `WITH RECURSIVE n (x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM n LIMIT ${count})`;

const CONTENTS = `
  CREATE TABLE plain (id INTEGER PRIMARY KEY AUTOINCREMENT, a, b AS (a || 'x'));
  INSERT INTO plain (a) VALUES (NULL), (1), (1.0), (0.1), (9e999), ('1'), (x'31'), (zeroblob(1e5)),
    ('a' || char(0) || 'b'), (CAST(x'ff' AS TEXT)), (-9223372036854775808);
  CREATE TABLE "odd ""name""" (a, b TEXT COLLATE NOCASE, c, PRIMARY KEY (a DESC, b)) WITHOUT ROWID;
  ${numbers(1500)} INSERT INTO "odd ""name""" SELECT x % 2, iif(x % 3, 'a', 'B') || x, x FROM n;
  CREATE VIRTUAL TABLE words USING fts5 (body); INSERT INTO words VALUES ('one two');
  CREATE VIRTUAL TABLE boxes USING rtree (id, low, high); INSERT INTO boxes VALUES (1, 0, 2);`;

const hashesOf = (replica: Replica): string[] => replica.checks().map(({ hash }) => hash);

describe('check commands', () => {
  it('give the same hashes with every driver and version of SQLite', () => {
    const results = JSON.stringify(new Replica().exec(CONTENTS).checks());
    expect(createHash('sha256').update(results).digest('hex').slice(0, 16)).toBe(
      '89dc6e793eab9c11',
    );
  });

  it('ignore the layout of the file, statistics, and the index of a virtual table', () => {
    const file = temporaryFile();
    const other = openConnection(file);
    other.exec(`PRAGMA page_size = 512; ${CONTENTS} ANALYZE`);
    other.exec("INSERT INTO words (words) VALUES ('optimize')");
    other.close();
    expect(hashesOf(new Replica({}, file))).toEqual(hashesOf(new Replica().exec(CONTENTS)));
  });

  it.each([
    ['UPDATE plain SET a = 1.0 WHERE id = 2', 'table plain'],
    ["UPDATE plain SET a = 'a' || char(0) || 'c' WHERE id = 9", 'table plain'],
    ['UPDATE plain SET a = zeroblob(100001) WHERE id = 8', 'table plain'],
    ['UPDATE sqlite_sequence SET seq = 99', 'table sqlite_sequence'],
    ["UPDATE words SET body = 'one three'", 'table words_content'],
    ['UPDATE boxes SET high = 3', 'table boxes_rowid'],
    ['CREATE INDEX i ON plain (a)', 'the schema'],
    ['PRAGMA user_version = 1', 'the schema'],
  ])('notice %s', (sql, subject) => {
    const replica = new Replica().exec(CONTENTS);
    const before = hashesOf(replica);
    replica.connection.exec(sql);
    const differing = replica.checks().filter(({ hash }, at) => hash !== before[at]);
    expect(differing.map((result) => result.subject)).toEqual([subject]);
  });

  it.each(['UTF-8', 'UTF-16le'])('visit each row of a mixed key once, in %s', (encoding) => {
    const file = temporaryFile();
    const source = openConnection(file);
    // Four of these rows fill a slice.
    source.exec(`PRAGMA encoding = '${encoding}';
      CREATE TABLE t (a, b COLLATE NOCASE, c, d, PRIMARY KEY (a DESC, b)) WITHOUT ROWID;
      ${numbers(10)} INSERT INTO t SELECT
        CASE x % 4 WHEN 0 THEN 1 WHEN 1 THEN 1.5 WHEN 2 THEN '1' ELSE x'31' END,
        iif(x % 3, 'a', 'B') || x, x, zeroblob(65536) FROM n`);
    source.close();
    const replica = new Replica({}, file);
    let before = hashesOf(replica);
    expect(before).toHaveLength(2 + 3);
    for (let row = 1; row <= 10; row++) {
      replica.run('UPDATE t SET c = -c WHERE c = ?', row);
      const after = hashesOf(replica);
      expect(after.filter((hash, at) => hash !== before[at])).toHaveLength(1);
      before = after;
    }
  });

  it('continue with the next table if the one in the cursor was dropped', () => {
    const replica = new Replica().exec(CONTENTS);
    const cursor = replica.checks().find(({ subject }) => subject.includes('odd'))!.next;
    replica.exec('DROP TABLE "odd ""name"""');
    expect(replica.apply({ kind: 'check', cursor })).toMatchObject({
      value: { subject: 'table plain' },
    });
  });

  it('carry a hash of the outcomes so far, which survives a restart', () => {
    const [first, second] = ['INSERT INTO t VALUES (NULL)', 'INSERT INTO u VALUES (1)'].map(
      (sql) => {
        const replica = new Replica().exec('CREATE TABLE t (a NOT NULL)');
        errorOf(() => replica.run(sql));
        replica.commit();
        replica.reopen();
        return replica.checks()[0]!;
      },
    );
    expect(first!.hash).toBe(second!.hash);
    expect(first!.outcomeHash).not.toBe(second!.outcomeHash);
  });
});
