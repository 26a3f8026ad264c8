import { CompiledQuery } from 'kysely';
import { describe, expect, it } from 'vitest';
import { Caller, checkTotals, readTotals } from '../src/sqlite/workload/caller.ts';
import { connectPlain } from '../src/sqlite/workload/connections.ts';
import { countsOf, ROWS_MIN, seedOf } from '../src/sqlite/workload/shop.ts';

const counts = countsOf(ROWS_MIN);

async function openShop() {
  const db = connectPlain(':memory:');
  for (const sql of seedOf('sqlite', counts)) await db.executeQuery(CompiledQuery.raw(sql));
  return { db, caller: await Caller.start(db, 'sqlite', counts, 0) };
}

describe('the workload', () => {
  it('touches the expected rows of the smallest shop, and keeps its size', async () => {
    const { db, caller } = await openShop();
    for (let calls = 0; calls < 1000; calls += 1) await caller.run(db);
    const found = await readTotals(db, counts);
    checkTotals(found, [caller.totals]);
    // One call in 50 is an order of two products.
    expect(found).toMatchObject({ users: 0, orders: 0, items: 0, sold: 40 });
  });

  it('notices a lost update', async () => {
    const { db, caller } = await openShop();
    await caller.run(db, 'transaction: pay, 3 statements');
    await db.updateTable('users').set({ spent: 0 }).execute();
    const found = await readTotals(db, counts);
    expect(() => checkTotals(found, [caller.totals])).toThrow('spent grew by 0');
  });

  it('fails if an operation misses rows', async () => {
    const { db, caller } = await openShop();
    await db.deleteFrom('orders').execute();
    await expect(caller.run(db, 'orders of a user')).rejects.toThrow('touched 0 rows, not 2');
  });
});
