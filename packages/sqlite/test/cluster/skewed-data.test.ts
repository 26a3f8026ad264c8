/* A statement that was quick for small tenants must not be trusted for the large one. */
import * as fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import type { Database, Queries, Transaction } from '../../src/index.ts';
import { openConnection } from '../../src/sql/connection.ts';
import { useHosts } from '../node/support.ts';

const SEED = Number(process.env['BELLWETHER_SQL_SEED'] ?? 1);
const RUNS = Number(process.env['BELLWETHER_SQL_SEEDS'] ?? 10);
const SMALL_TENANTS = 20;

const numbers = (count: number): string =>
  `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${count})`;
/** Tenant 0 has all orders but one for each other tenant. No index leads from orders to items. */
const SHOP = `
  CREATE TABLE orders (id INTEGER PRIMARY KEY, tenant INTEGER, total);
  CREATE INDEX tenants ON orders (tenant);
  CREATE TABLE items (id INTEGER PRIMARY KEY, order_id INTEGER, price);
  CREATE TABLE reports (total);
  CREATE TABLE closings (tenant INTEGER, bonus);
  CREATE VIEW totals AS SELECT id, tenant,
    (SELECT sum(price) FROM items WHERE order_id = orders.id) AS total FROM orders;
  CREATE TRIGGER closing AFTER INSERT ON closings BEGIN
    INSERT INTO reports SELECT total + new.bonus FROM totals WHERE tenant = new.tenant; END;
  ${numbers(30_000)} INSERT INTO orders SELECT i, iif(i <= ${SMALL_TENANTS}, i, 0), 0 FROM n;
  ${numbers(30_000)} INSERT INTO items SELECT i, i % 100, i % 7 FROM n`;

const SUM = '(SELECT sum(price) FROM items WHERE order_id = orders.id)';
const STATEMENTS = [
  `UPDATE orders SET total = ?2 + ${SUM} WHERE tenant = ?1`,
  `UPDATE orders SET total = ?2 WHERE tenant = ?1 AND ${SUM} > 0 RETURNING id`,
  `DELETE FROM orders WHERE tenant = ?1 AND ${SUM} < -?2`,
  'INSERT INTO reports SELECT total + ?2 FROM totals WHERE tenant = ?1',
  'INSERT INTO closings VALUES (?1, ?2)',
  `SELECT sum(?2 + ${SUM}) FROM orders WHERE tenant = ?1`,
];
const CONTENTS = `SELECT count(*), sum(total), (SELECT count(*) || ' ' || total(total) FROM reports)
  FROM orders`;

const transactions = {
  run: (tx: Transaction, sql: string, params: number[]) => tx.run(sql, params),
};
type Shop = Database<typeof transactions>;
type Call = (
  db: Queries<typeof transactions>,
  sql: string,
  params: number[],
) => Promise<{ rows: object[] }>;

const CALLS: Record<string, Call> = {
  alone: (db, sql, params) => db.run(sql, params),
  interactive: (db, sql, params) => db.transaction((tx) => tx.run(sql, params)),
  named: (db, sql, params) => db.transaction('run', sql, params),
  batch: async (db, sql, params) => (await db.batch(['SELECT 1', { sql, params }]))[1]!,
};

const newDatabase = useHosts(3);

it(`stops what a large tenant makes long, and goes on (seed ${SEED})`, async () => {
  const plain = openConnection(':memory:');
  onTestFinished(() => plain.close());
  plain.exec(SHOP);
  const dbs: Shop[] = await newDatabase().startAll({
    migrations: [SHOP],
    transactions,
    onEvent: () => undefined,
  });
  const small = fc.integer({ min: 1, max: SMALL_TENANTS });
  const histories = fc.record({
    sql: fc.constantFrom(...STATEMENTS),
    call: fc.constantFrom('alone', ...Object.keys(CALLS)),
    db: fc.constantFrom(...dbs),
    before: fc.array(small, { minLength: 1, maxLength: 3 }),
    after: small,
  });
  let bonus = 0;
  for (const { sql, call, db, before, after } of await fc.sample(fc.noBias(histories), {
    seed: SEED,
    numRuns: RUNS,
  })) {
    for (const tenant of [...before, 0, after]) {
      const params = [tenant, ++bonus];
      const label = `${call}: ${sql} for tenant ${tenant}`;
      if (tenant === 0) {
        const stopped = CALLS[call]!(
          db.with({ statementTimeoutMs: 300, timeoutMs: 20_000 }),
          sql,
          params,
        );
        await expect(stopped, label).rejects.toMatchObject({ code: 'SQL_TIMED_OUT' });
        continue;
      }
      const { rows } = await CALLS[call]!(db, sql, params);
      const expected = plain.query(sql.replace(/\?(\d)/g, (_, at: number) => `${params[at - 1]}`));
      expect(
        rows.map((row) => Object.values(row)),
        label,
      ).toEqual(expected);
    }
  }
  for (const db of dbs)
    expect((await db.execute({ sql: CONTENTS })).rows).toEqual(plain.query(CONTENTS));
}, 120_000);
