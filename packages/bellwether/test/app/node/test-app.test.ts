import { once } from 'node:events';
import { type App, jsonCodec, jsonRestore, jsonSnapshot, type StateMachine } from 'bellwether';
import { openDatabase } from 'bellwether/sqlite';
import { startTestApp } from 'bellwether/testing';
import { describe, expect, it } from 'vitest';

class Sum implements StateMachine<number, number> {
  readonly codec = jsonCodec<number>();
  total = 0;
  apply = (amount: number): number => (this.total += amount);
  snapshot = () => jsonSnapshot(this.total);
  restore = () => jsonRestore<number>((total) => (this.total = total));
}

const SHOP = { name: 'shop', migrations: ['CREATE TABLE orders (item)'] };
const ORDER = "INSERT INTO orders VALUES ('tea')";

async function setup(app: App) {
  const [db, sum] = await Promise.all([
    openDatabase({ app, ...SHOP }),
    app.group('sum', new Sum()),
  ]);
  return { db, sum };
}

describe.concurrent('a test application', { timeout: 120_000 }, () => {
  it('keeps its database and state machine through kills, partitions and restarts', async (test) => {
    await using shop = await startTestApp({ setup });
    const first = await shop.leader();
    await first.db.with({ failFast: true }).run(ORDER);
    await first.sum.propose(5);
    const hold = await first.app.lock('till').acquire();
    const lost = once(hold.signal, 'abort');

    await shop.kill(first);
    await lost;
    await hold.release();
    await expect(first.db.run(ORDER)).rejects.toMatchObject({ code: 'STOPPED' });
    const second = await shop.leader();
    await second.app.lock('till').use(() => second.db.run(ORDER));

    const restarted = await shop.restart(first);
    await shop.partition(second);
    const read = second.db.with({ timeoutMs: 100 }).get('SELECT 1');
    await expect(read).rejects.toMatchObject({ code: 'TIMED_OUT' });
    const fast = second.db.with({ failFast: true, timeoutMs: 100 });
    const refused = { code: 'NO_MAJORITY', indeterminate: false };
    await test.expect
      .poll(() => fast.get('SELECT 1').catch((error: unknown) => error))
      .toMatchObject(refused);
    await expect(fast.run(ORDER)).rejects.toMatchObject(refused);
    expect(await fast.with({ consistency: 'stale' }).all('SELECT * FROM orders')).toHaveLength(2);
    await expect(shop.restart(second)).rejects.toThrow('cannot start without a majority');
    await restarted.db.run(ORDER);

    await shop.restartAll();
    for (const { db } of shop.nodes) expect(await db.all('SELECT * FROM orders')).toHaveLength(3);
    expect(await shop.node(1).sum.propose(1)).toBe(6);
  });

  it('rejects with the error of its setup', async () => {
    const bad = (app: App) => openDatabase({ app, name: 'shop', migrations: ['DROP TABLE none'] });
    await expect(startTestApp({ replicas: 2, setup: bad })).rejects.toThrow('no such table');
  });

  it('refuses options that it cannot honour', async () => {
    await expect(startTestApp({ replicas: 6 })).rejects.toThrow('from 1 to 5');
    await expect(startTestApp({ dataDir: 'x' } as object)).rejects.toThrow('chooses dataDir');
  });
});
