import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import {
  Cluster,
  ClusterHost,
  jsonCodec,
  jsonRestore,
  jsonSnapshot,
  restoreBackup,
} from '@bellwether/cluster';
import { openDatabase } from '@bellwether/sqlite';
import { createHandler } from 'bellwether';
import { expect, it, onTestFinished } from 'vitest';
import { findFreePortPairs } from '../../../src/testing/ports.ts';
import { scratchDirectory } from '../../support/scratch.ts';
import { get, metricsOf, SLOW } from './handler-calls.ts';
import { healthOf, logInto } from './reports.ts';
import { openShop, output, SHOP, start } from './shop.ts';

const LONG = { timeout: 120_000 };
const FOUND = 'an earlier one has left a backup';
/** A first backup is due after three seconds. */
const FIRST_BACKUP_MS = 4_000;

function newPlace() {
  const [dataDir, directory] = [join(scratchDirectory(), 'data'), scratchDirectory()];
  const files = () =>
    readdirSync(directory)
      .filter((it) => it.endsWith('.backup'))
      .map((it) => join(directory, it));
  return {
    options: { dataDir, backups: { directory, everyMs: 1_000, keep: 1 } },
    files,
    untilFiles: (count: number) => expect.poll(files, SLOW).toHaveLength(count),
    loseDisk: () => rmSync(dataDir, { recursive: true }),
  };
}

it.each(['with', 'without'])(
  'reports the backup of an application %s a database',
  LONG,
  async (kind) => {
    const { options, files, untilFiles, loseDisk } = newPlace();
    const [port] = await findFreePortPairs(1);
    const network = {
      name: 'shop',
      port,
      discovery: [`localhost:${port}`],
      secret: 'x'.repeat(32),
    };
    const lines: string[] = [];
    const run = async () => {
      const app = await start({ ...options, ...network, log: logInto(lines) });
      app.cron('tick', '* * * * * *', () => undefined);
      app.queue('mail').work(() => undefined);
      const db = kind === 'with' ? await openShop(app) : undefined;
      const write = () => db?.run('INSERT INTO orders VALUES (1)') ?? app.map('orders').set('a', 1);
      const count = async () =>
        (await db?.all('SELECT 1 FROM orders'))?.length ?? app.map('orders').size;
      return { app, write, count };
    };
    const first = await run();
    await first.write();
    await untilFiles(1);
    await first.app.close();
    const good = files();
    loseDisk();

    const { app, write } = await run();
    const ageMs = async () => (await metricsOf(app.handler))['backup_age_seconds']! * 1_000;
    await expect.poll(() => lines.filter((it) => it.includes(FOUND)).join()).toContain(good.at(-1));
    await expect.poll(ageMs, SLOW).toBeGreaterThan(FIRST_BACKUP_MS);
    expect(files()).toEqual(good);
    expect(await get(app.handler, 'ready')).toMatch(/^200/);
    await write();
    await expect
      .poll(
        () =>
          lines
            .slice(lines.findIndex((it) => it.includes(FOUND)))
            .filter((it) => it.includes('backup written')).length,
        SLOW,
      )
      .toBeGreaterThan(1);
    const { out } = await healthOf(network);
    expect(out).toMatch(/^degraded/);
    await app.close();

    loseDisk();
    const command = /"bellwether (restore .*?)"/.exec(out)![1]!;
    await output(...command.replace('DIR', options.dataDir).split(' '));
    expect(await (await run()).count()).toBe(1);
    expect((await healthOf(network)).out).not.toContain('started empty');
  },
);

it("ignores another application's backup, and ends the report at app.restore", LONG, async () => {
  const { options, files, untilFiles, loseDisk } = newPlace();
  const lines: string[] = [];
  for (const [at, name] of ['shop', 'shop.eu'].entries()) {
    const earlier = await start({ ...options, name, log: logInto(lines) });
    await untilFiles(at + 1);
    await earlier.close();
    loseDisk();
  }
  expect(lines.join()).not.toContain(FOUND);
  const app = await start({ ...options, name: 'shop', log: logInto(lines) });
  await expect.poll(() => lines.filter((it) => it.includes(FOUND)).join()).toContain(files()[0]);
  await app.restore(files()[0]!);
  await untilFiles(3);
});

function newTotal() {
  let total = 0;
  return {
    codec: jsonCodec<number>(),
    apply: (amount: number) => (total += amount),
    snapshot: () => jsonSnapshot(total),
    restore: () => jsonRestore<number>((state) => (total = state)),
  };
}

type Options = ReturnType<typeof newPlace>['options'] & { onEvent(text: string): void };

/** `add` resolves with the number of its calls in the cluster's history. */
const PRODUCTS = {
  async 'a database'(options: Options) {
    const db = await openDatabase({ ...options, ...SHOP });
    const add = async () => (await db.run('INSERT INTO orders VALUES (1)')).lastInsertRowid;
    return { handler: createHandler(db), add, stop: () => db.close() };
  },
  async 'a Cluster with fixed members'(options: Options) {
    const peers = [{ id: 1, host: 'localhost', port: 0 }];
    const cluster = await Cluster.start({ ...options, id: 1, peers, stateMachine: newTotal() });
    return {
      handler: createHandler(cluster),
      add: () => cluster.propose(1),
      stop: () => cluster.stop(),
    };
  },
  async 'a ClusterHost'(options: Options) {
    const host = await ClusterHost.start({ ...options, discovery: undefined });
    const group = await host.group('total', newTotal());
    return { handler: createHandler(host), add: () => group.propose(1), stop: () => host.stop() };
  },
};

it.each(Object.entries(PRODUCTS))('reports the backup of %s', LONG, async (_name, open) => {
  const { options, files, untilFiles, loseDisk } = newPlace();
  const lines: string[] = [];
  const run = async () => {
    const node = await open({ ...options, onEvent: (text) => void lines.push(text) });
    onTestFinished(node.stop);
    return node;
  };
  const first = await run();
  await first.add();
  await untilFiles(1);
  await first.stop();
  const good = files();
  loseDisk();

  const second = await run();
  const ageMs = async () => (await metricsOf(second.handler))['backup_age_seconds']! * 1_000;
  await expect
    .poll(() => lines.filter((it) => it.includes(FOUND)).join())
    .toContain(`restoreBackup("${good.at(-1)}"`);
  await expect.poll(ageMs, SLOW).toBeGreaterThan(FIRST_BACKUP_MS);
  expect(files()).toEqual(good);
  await second.add();
  await untilFiles(good.length + 1);
  await second.stop();

  loseDisk();
  await restoreBackup(good.at(-1)!, { to: [options.dataDir] });
  expect(await (await run()).add()).toBe(2);
});
