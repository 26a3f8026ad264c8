import { execFileSync } from 'node:child_process';
import {
  cpSync,
  createReadStream,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inspectBackup, restoreBackup, type StateMachine } from '@bellwether/cluster';
import type { BackupSource } from '@bellwether/cluster/internal';
import { recoverDatabase } from '@bellwether/sqlite';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { saveReceived } from '../../../src/app/backups/save-received.ts';
import { openApp } from '../../../src/app/app.ts';
import { EmbeddedBackend } from '../../../src/app/embedded/embedded-backend.ts';
import { type App, joinCluster } from '../../../src/app/index.ts';
import { loggerFor } from '../../../src/app/log.ts';
import { settingsOf } from '../../../src/app/options.ts';
import { findFreePortPairs } from '../../../src/testing/ports.ts';
import { openClusterBackup } from '../../../src/zookeeper/backup-format/cluster-file.ts';
import { scratchDirectory } from '../../support/scratch.ts';
import { healthOf } from './reports.ts';
import { openShop, output, refusal, start } from './shop.ts';

const MACHINES = fileURLToPath(new URL('./total-machine.mjs', import.meta.url));
const FIXTURE = join(import.meta.dirname, '../../testdata/app-format-2.backup.gz');
const { stateMachineFor } = (await import(MACHINES)) as {
  stateMachineFor(name: string): StateMachine<number, number>;
};

const root = mkdtempSync(join(tmpdir(), 'bellwether-test-'));
const file = join(root, 'shop.backup');
const treeOnly = join(root, 'tree.backup');
/** The directory of one of three replicas, and what they did after the backup. */
const lost = { survivor: join(root, 'r1'), token: 0, tickMs: 0 };

const openTotal = (app: App) => app.group('total', stateMachineFor('total'));
const tokenOf = (app: App) => app.lock('l').use(({ fencingToken }) => fencingToken);

/** Resolves with the first tick that runs. The job catches up on every tick that it may. */
async function nextTick(app: App): Promise<number> {
  const ticks: number[] = [];
  const job = app.cron('tick', '* * * * * *', ({ scheduledAt }) => void ticks.push(+scheduledAt), {
    catchUpMs: 600_000,
  });
  await vi.waitUntil(() => ticks.length > 0, 20_000);
  await job.stop();
  return ticks[0]!;
}

async function layOutThree(directory: string) {
  const ports = await findFreePortPairs(3);
  const discovery = ports.map((port) => `localhost:${port}`);
  return ports.map((port, at) => ({
    discovery,
    port,
    secret: 'x'.repeat(32),
    dataDir: join(directory, `r${at}`),
  }));
}

/** Opens everything, and returns what it finds. */
async function contentsOf(app: App) {
  const [db, total] = await Promise.all([openShop(app), openTotal(app)]);
  const items = (await db.all('SELECT item FROM orders')).map((row) => row['item']);
  return { items, total: await total.propose(0), flag: app.map('flags').get('sale') };
}

const SAVED = { items: ['tea'], total: 7, flag: 'saved' };

beforeAll(async () => {
  const plans = await layOutThree(root);
  const apps = await Promise.all(
    plans.map((it) => joinCluster({ ...it, log: false, closeOnSignals: false })),
  );
  const [without, one, other] = apps as [App, App, App];
  try {
    await without.backup(file);
    cpSync(file, treeOnly);
    const [db, total] = await Promise.all([
      openShop(one),
      openTotal(one),
      openShop(other),
      openTotal(other),
      nextTick(one),
    ]);
    await Promise.all([
      db.transaction('order', 'tea'),
      total.propose(7),
      one.map('flags').set('sale', 'saved'),
    ]);
    await without.backup(file);
    await db.transaction('order', 'cake');
    lost.tickMs = await nextTick(one);
    lost.token = await tokenOf(one);
    expect(await output('inspect', lost.survivor)).toMatch(/2 +orders/);
  } finally {
    await Promise.all(apps.map((app) => app.close()));
  }
}, 60_000);
afterAll(() => rmSync(root, { recursive: true, force: true }));

describe("an application's backup", { timeout: 60_000 }, () => {
  it('is a tree until there are groups, and then has those of other replicas too', async () => {
    expect(readFileSync(treeOnly).toString('latin1', 0, 4)).toBe('ZKSN');
    expect(readFileSync(file).toString('latin1', 0, 9)).toBe('BWBACKUP\u0002');
    const { groups } = await inspectBackup(file);
    expect(new Set(groups.map(({ kind }) => kind))).toEqual(
      new Set([undefined, 'sqlite', 'machine']),
    );
    expect(await output('inspect', file)).toMatch(
      /database +shop, 1 table[^]*"orders"[^]*1 +orders/,
    );
  });

  it('starts replicas with a copy or without, and repeats no token or tick', async () => {
    const plans = await layOutThree(scratchDirectory());
    for (const { dataDir } of plans.slice(0, 2)) await output('restore', file, '--to', dataDir);
    const apps = await Promise.all(plans.map(start));
    const [tickMs, ...found] = await Promise.all([
      nextTick(apps[0]!),
      ...apps.toReversed().map(contentsOf),
    ]);
    expect(found).toEqual([SAVED, SAVED, SAVED]);
    expect(tickMs).toBeGreaterThan(lost.tickMs);
    const token = await tokenOf(apps[2]!);
    expect(token).toBeGreaterThan(lost.token);
    await Promise.all(apps.map((app) => app.close()));
    const dataDir = scratchDirectory();
    await output('restore', file, '--to', dataDir);
    expect(await tokenOf(await start({ dataDir }))).toBeGreaterThan(token);
  });

  it('is degraded until all listed replicas have joined, and then has no advice for servers', async () => {
    const plans = await layOutThree(scratchDirectory());
    for (const { dataDir } of plans)
      await output('restore', treeOnly, '--to', dataDir, '--cluster-id', 'app.restored');
    const health = () => healthOf({ ...plans[0]!, name: 'app' });
    await Promise.all(plans.slice(0, 2).map(start));
    await expect
      .poll(() => health(), { timeout: 30_000 })
      .toMatchObject({ code: 1, out: expect.stringContaining('only 2 of the 3 expected') });
    await start(plans[2]!);
    await expect.poll(() => health(), { timeout: 30_000 }).toMatchObject({ code: 0 });
    expect((await health()).out).not.toContain('only voter');
  }, 90_000);

  it('restores from version 2 of the format, also if a restart comes before the groups', async () => {
    const dataDir = scratchDirectory();
    await output('restore', FIXTURE, '--to', dataDir);
    const first = await start({ dataDir });
    const partial = join(scratchDirectory(), 'b');
    await expect(first.backup(partial)).rejects.toThrow(/cannot be backed up.*b\.partial/);
    expect(existsSync(partial)).toBe(false);
    await first.close();
    expect(await contentsOf(await start({ dataDir }))).toEqual(SAVED);
  });

  it('is restored into running replicas only part by part, on request', async () => {
    const app = await start({ dataDir: scratchDirectory() });
    await expect(app.restore(file)).rejects.toThrow('bellwether restore FILE --to DIR');
    expect(await app.map('flags').read('sale')).toBeUndefined();
    const importFrom = join(scratchDirectory(), 'shop.db');
    await output('restore', file, '--database', 'shop', '--to', importFrom);
    const db = await openShop(app, { importFrom });
    expect(await db.transaction('order', 'jam')).toBe(2);
    await expect(app.restore(treeOnly)).rejects.toThrow('the application has databases');
    await app.restore(file, { keepGroups: true });
    expect(app.map('flags').get('sale')).toBe('saved');
    expect(await db.all('SELECT * FROM orders')).toHaveLength(2);
    expect(await refusal('restore', file, '--database', 'shop', '--to', importFrom)).toContain(
      'exists',
    );
    expect(
      await refusal('restore', file, '--database', 'total', '--to', `${importFrom}2`),
    ).toContain('it has shop');
  });

  it('does not hold up the scheduled ones while its reader is slow', async () => {
    const [directory, pipe] = [scratchDirectory(), join(scratchDirectory(), 'pipe')];
    const app = await start({
      dataDir: scratchDirectory(),
      backups: { directory, everyMs: 1_000, keep: 100 },
    });
    await openShop(app);
    execFileSync('mkfifo', [pipe]);
    const written = app.backup(pipe);
    const taken = () => readdirSync(directory).filter((it) => it.endsWith('.backup')).length;
    try {
      await expect.poll(taken, { timeout: 30_000 }).toBeGreaterThan(taken() + 1);
    } finally {
      await Promise.all([readFile(pipe), written]);
    }
  });

  it('is refused by servers and by the library', async () => {
    const progress = { begin: () => {}, add: () => {} };
    await expect(openClusterBackup({ path: file, bytes: 0 }, progress)).rejects.toThrow(
      'of an application',
    );
    await expect(restoreBackup(file, { to: scratchDirectory() })).rejects.toThrow(
      'of an application',
    );
  });

  it.each([
    ['an archive', file],
    ['a tree', treeOnly],
  ])('is verified when another process receives %s', async (_name, source) => {
    const copy = join(scratchDirectory(), 'copy');
    await saveReceived(createReadStream(source, { highWaterMark: 7 }), copy);
    await expect(saveReceived(createReadStream(source, { end: 600 }), copy)).rejects.toThrow(
      /cut off|ends|truncated/,
    );
    expect(readFileSync(copy).equals(readFileSync(source))).toBe(true);
  });

  it('yields nothing if it is cut off', async () => {
    const directory = scratchDirectory();
    const [cut, to] = [join(directory, 'cut'), join(directory, 'out')];
    writeFileSync(cut, readFileSync(file).subarray(0, -1));
    expect(await refusal('restore', cut, '--to', to)).toContain('cut off');
    expect(await refusal('restore', cut, '--to', to, '--database', 'shop')).toContain('cut off');
    expect(existsSync(to)).toBe(false);
  });
});

describe('one surviving directory', { timeout: 60_000 }, () => {
  it('is refused by everything that would drop a group', async () => {
    const to = join(scratchDirectory(), 'out');
    await expect(recoverDatabase({ from: [lost.survivor], to })).rejects.toThrow(
      'bellwether recover',
    );
    expect(await refusal('recover', lost.survivor, '--check')).toMatch(
      /group total.*--state-machines/,
    );
    expect(await refusal('backup', to, '--from', lost.survivor)).toContain('add --all');
    const shared = scratchDirectory({ '7400/replica.json': '{}' });
    expect(await refusal('recover', shared, '--check')).toContain(join(shared, '7400'));
  });

  it('is described, and backed up', async () => {
    const to = join(scratchDirectory(), 'out');
    await output('backup', to, '--all', '--state-machines', MACHINES, '--from', lost.survivor);
    for (const path of [lost.survivor, to]) {
      expect(JSON.parse(await output('inspect', path, '--group', 'shop', '--json'))).toMatchObject({
        states: [{ name: 'shop', tables: [{ name: 'orders', rows: 2 }] }],
      });
    }
  });

  it('is recovered in place, without the functions of its named transactions', async () => {
    const dataDir = scratchDirectory();
    cpSync(lost.survivor, dataDir, { recursive: true });
    await output('recover', dataDir, '--in-place', '--yes', '--state-machines', MACHINES);
    const app = await start({ dataDir });
    expect(await contentsOf(app)).toEqual({ ...SAVED, items: ['tea', 'cake'] });
    expect(await tokenOf(app)).toBeGreaterThan(lost.token);
  });
});

it('schedules no backup before the application has joined', async () => {
  const log = loggerFor(false);
  const settings = settingsOf({ name: 'shop', dataDir: scratchDirectory() });
  const backend = await EmbeddedBackend.start(settings, { id: 'r0', name: 'first' }, log);
  const source = backend.backups as unknown as BackupSource;
  const whileJoining = source.isPremature?.();
  const app = await openApp(backend, { name: 'shop', log });
  onTestFinished(() => app.close());
  expect([whileJoining, source.isPremature?.()]).toEqual([true, false]);
});
