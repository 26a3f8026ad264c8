import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { type Database, type DatabaseOptions, openDatabase } from '@bellwether/sqlite';
import { loadDriver } from '@bellwether/sqlite/internal';
import { findFreePorts } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { createHandler } from '../../../src/node/handler/index.ts';
import { findFreePortPairs } from '../../../src/testing/ports.ts';
import { outcomeOf } from '../../support/outcome.ts';
import { scratchDirectory } from '../../support/scratch.ts';
import { api, get, metricsOf, SLOW } from './handler-calls.ts';
import { output, refusal, start } from './shop.ts';

const OPTIONS = {
  migrations: ["CREATE TABLE carts (a); CREATE TABLE orders AS SELECT 'same' AS item"],
  onDivergence: () => undefined,
};

/** Runs a statement on the only database below a folder, behind its replica's back. */
function onFile(folder: string, sql: string): unknown {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  const file = join(
    folder,
    names.find((name) => name.endsWith('database.sqlite'))!,
  );
  const database = loadDriver().open(file, { readOnly: false });
  try {
    return database.prepare(sql).native.get()?.[0];
  } finally {
    database.close();
  }
}

const edit = ({ dataDir }: { readonly dataDir: string }, at: number): unknown =>
  onFile(dataDir, `UPDATE orders SET item = 'of ${at}' RETURNING item`);
const itemsOf = (all: readonly Database[]) =>
  Promise.all(all.map(async (db) => (await db.get('SELECT item FROM orders'))!['item']));
const waitsOf = (all: readonly Database[]) =>
  all.map((db) => db.cluster.status.divergence?.waitsFor);

async function open(plan: DatabaseOptions): Promise<Database> {
  const db = await openDatabase({ ...plan, ...OPTIONS, onEvent: () => undefined });
  onTestFinished(() => db.close());
  return db;
}

describe('databases that differ without a majority', { timeout: 90_000 }, () => {
  it('keep an application ready, name the table, and copy the chosen replica', async () => {
    const ports = await findFreePortPairs(3);
    const shared = { discovery: ports.map((port) => `localhost:${port}`), secret: 'x'.repeat(32) };
    const plans = ports.map((port, at) => ({
      ...shared,
      port,
      replicaName: `web-${at}`,
      dataDir: scratchDirectory(),
    }));
    const apps = await Promise.all(plans.map(start));
    const all = await Promise.all(
      apps.map((app) => openDatabase({ app, name: 'shop', ...OPTIONS })),
    );
    vi.stubEnv('BELLWETHER_SECRET', shared.secret);
    onTestFinished(() => void vi.unstubAllEnvs());
    const target = ['--discovery', shared.discovery.join()];
    expect(await refusal('keep', 'web-1', ...target)).toContain('not known to differ');
    await itemsOf(all);
    plans.forEach(edit);
    await all[0]!.run('INSERT INTO carts VALUES (1)');
    await expect.poll(() => waitsOf(all), SLOW).toEqual(['operator', 'operator', 'operator']);

    expect(await get(apps[0]!.handler, 'ready')).toMatch(
      /^200 .*"shop" has diverged.*table orders/,
    );
    expect(await metricsOf(apps[0]!.handler)).toMatchObject({
      diverged: 1,
      'divergence{group="shop",subject="table orders",waits_for="operator"}': 1,
    });
    const health = await outcomeOf('health', ...target);
    expect(health.code).toBe(1);
    expect(health.out).toMatch(
      /in database "shop", replicas web-.* differ in table orders.*SQLite 3/,
    );
    expect(await refusal('keep', 'web-9', ...target)).toContain('choose among web-');
    expect(await refusal('keep', 'web-1', ...target)).toContain('add --yes');

    const dump = join(scratchDirectory({ 'dump.sql': 'CREATE TABLE more (a);' }), 'dump.sql');
    expect(await refusal('sql', '--as-dump', '--file', dump, ...target)).toContain('would replace');

    const done = new AbortController();
    const written = all.map(async (db) => {
      while (!done.signal.aborted) await db.run('UPDATE carts SET a = a + 1');
    });
    const kept = output('keep', 'web-1', '--yes', ...target).finally(() => done.abort());
    await Promise.all([kept, ...written]);
    expect(await itemsOf(all)).toEqual(['of 1', 'of 1', 'of 1']);
    expect(onFile(join(plans[2]!.dataDir, 'damaged'), 'SELECT item FROM orders')).toBe('of 2');
    await expect.poll(() => waitsOf(all), SLOW).toEqual([undefined, undefined, undefined]);
  });

  it('get no majority from a replica that has copied one of them', async () => {
    const ports = await findFreePorts(3);
    const peers = ports.map((port, at) => ({ id: at + 1, host: '127.0.0.1', port }));
    const retention = { snapshotAfterBytes: 1, entriesKept: 0, segmentBytes: 64 * 1024 };
    const plans = peers.map(({ id }) => ({ id, peers, retention, dataDir: scratchDirectory() }));
    const all = await Promise.all(plans.map(open));
    await itemsOf(all);
    plans.forEach(edit);
    const write = () => all[0]!.run('INSERT INTO carts VALUES (?)', Buffer.alloc(20_000));
    await write();
    await expect.poll(() => waitsOf(all), SLOW).toEqual(['operator', 'operator', 'operator']);
    await all.pop()!.close();
    const { appliedIndex } = all[0]!.cluster;
    while (all.some((db) => db.cluster.status.raft.firstIndex <= appliedIndex + 10)) await write();
    await all[0]!.run('DELETE FROM carts');
    all.push(await open(plans[2]!));
    expect(await itemsOf(all)).not.toContain('of 2');
    // Once the third replica has judged a new comparison, so have the others.
    await expect
      .poll(() => write().then(() => all[0]!.cluster.status.divergence?.nodes), SLOW)
      .toEqual([1, 2, 3]);
    expect((await itemsOf(all)).slice(0, 2)).toEqual(['of 0', 'of 1']);
    await all[0]!.cluster.keepReplica(2);
    expect(await itemsOf(all)).toEqual(['of 1', 'of 1', 'of 1']);
  });

  it('are remembered by two standalone replicas, and are resolved through a directory', async () => {
    const peers = (await findFreePorts(2)).map((port, at) => ({
      id: at + 1,
      host: '127.0.0.1',
      port,
    }));
    const plans = peers.map(({ id }) => ({ id, peers, dataDir: scratchDirectory() }));
    const first = await Promise.all(plans.map(open));
    await itemsOf(first);
    plans.forEach(edit);
    await first[0]!.run('INSERT INTO carts VALUES (1)');
    await expect.poll(() => waitsOf(first), SLOW).toEqual(['operator', 'operator']);
    await Promise.all(first.map((db) => db.close()));

    const all = await Promise.all(plans.map(open));
    expect(all[0]!.cluster.status.divergence).toMatchObject({ subjects: ['table orders'] });
    const [handler] = all.map((db) => createHandler(db, { dashboard: { authorize: () => true } }));
    expect(await metricsOf(handler!)).toMatchObject({ diverged: 1 });
    const shown = async () => JSON.stringify(await api(handler!, 'databases'));
    await expect.poll(shown, SLOW).toContain('"state":"degraded"');
    expect(await output('keep', '--from', plans[1]!.dataDir, '--yes')).toContain(
      'Copied to node 1',
    );
    expect(await itemsOf(all)).toEqual(['of 1', 'of 1']);
    await expect.poll(() => waitsOf(all), SLOW).toEqual([undefined, undefined]);
  });
});
