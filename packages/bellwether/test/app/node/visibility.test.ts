import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findFreePortBlock } from '@bellwether/testbed';
import { type Database, openDatabase } from 'bellwether/sqlite';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { type App, openApp } from '../../../src/app/app.ts';
import { EmbeddedBackend } from '../../../src/app/embedded/embedded-backend.ts';
import { loggerFor } from '../../../src/app/log.ts';
import { settingsOf } from '../../../src/app/options.ts';
import { createHandler } from '../../../src/node/handler/index.ts';
import { appHealthExitCode, appHealthText } from '../../../src/remote/cluster-check/app-health.ts';
import { Voice } from '../../../src/remote/cluster-check/wording/voice.ts';
import { DEPLOY } from '../../interop/monitoring/queries.ts';
import { api, get, metricsOf, SLOW } from './handler-calls.ts';

const NAMES = ['web-0', 'web-1', 'web\u001b[2J'];
const directory = mkdtempSync(join(tmpdir(), 'bellwether-visibility-'));
const replicas: { app: App; backend: EmbeddedBackend; db?: Database }[] = [];
let firstPort = 0;

async function start(at: number): Promise<void> {
  const name = NAMES[at]!;
  const settings = settingsOf({
    name: 'shop',
    replicaName: name,
    discovery: [0, 2, 4].map((offset) => `localhost:${firstPort + offset}`),
    port: firstPort + 2 * at,
    dataDir: join(directory, String(at)),
    secret: 'a secret of this test',
  });
  const log = loggerFor(false);
  const backend = await EmbeddedBackend.start(settings, { id: `r${at}`, name }, log);
  const app = await openApp(backend, { name: 'shop', log, dashboard: { authorize: () => true } });
  replicas[at] = { app, backend };
}

async function open(at: number): Promise<void> {
  const migrations = [{ name: 'carts', sql: 'CREATE TABLE carts (n)' }];
  replicas[at]!.db = await openDatabase({ app: replicas[at]!.app, name: 'orders', migrations });
}

const handlerAt = (at: number) => replicas[at]!.app.handler;

/** Waits until a replica's health check has this exit code, and prints these lines. */
const expectHealth = (at: number, exitCode: number, ...lines: readonly RegExp[]) =>
  vi.waitFor(async () => {
    const health = await replicas[at]!.backend.routes!.health();
    const text = appHealthText(health);
    for (const line of lines) expect(text).toMatch(line);
    expect(text).not.toMatch(/\bz?nodes?\b|--server|bellwether /);
    expect(appHealthExitCode(health), text).toBe(exitCode);
  }, SLOW);

// The tests continue from each other's state.
beforeAll(async () => {
  firstPort = await findFreePortBlock(6);
  await Promise.all([0, 1, 2].map(start));
}, SLOW.timeout);

afterAll(async () => {
  await Promise.all(replicas.map(({ app }) => app.close()));
  rmSync(directory, { recursive: true, force: true });
}, SLOW.timeout);

vi.setConfig({ testTimeout: 60_000 });

it('names replicas, but leaves paths, hosts and quoted names alone', () => {
  const text = 'nodes 1, 2 and 3: the node has /home/node at node:1, node.local, "node"';
  expect(new Voice('embedded', { 1: '$&', 2: 'node 1' }).quote(text)).toBe(
    'replicas $&, node 1 and 3: the replica has /home/node at node:1, node.local, "node"',
  );
});

it('reports a database with too few copies, and no fault of a replica without it', async () => {
  await open(0);
  await expectHealth(
    1,
    1,
    /^orders +degraded +web-0 +1 of 1 +0 /m,
    /\n\n! database "orders" has only 1 copy.*\n.*\n$/,
  );
  expect(await get(handlerAt(1), 'ready')).toMatch(/^200/);
  expect(await metricsOf(handlerAt(1))).toMatchObject({
    groups_not_serving: 0,
    'groups{state="down"}': 0,
    'groups{state="unknown"}': 1,
  });
  expect(await metricsOf(handlerAt(0))).toMatchObject({
    health_status: 1,
    'health_problems{code="fewCopies"}': 1,
    'groups{state="degraded"}': 1,
    'group_voters{group="orders"}': 1,
    'group_voters_wanted{group="orders"}': 2,
    'group_failures_tolerated{group="orders"}': 0,
    'group_is_leader{group="orders"}': 1,
  });
});

it('reports a database that no replica opens', async () => {
  // A graceful stop would wait for another replica to take over the only copy.
  await replicas[0]!.backend.halt(new Error('crashed'));
  await replicas[0]!.app.close();
  // This replica has not run a check while the crashed one could give its name.
  const { names } = await replicas[2]!.backend.routes!.replicas({}, 100);
  expect(Object.values(names)).toContain('web-0');
  await start(0);
  await expectHealth(1, 1, /^orders +not open/m, /app\.removeGroup\('orders'\)/);
});

it('is healthy once all replicas open it', async () => {
  await Promise.all([0, 1, 2].map(open));
  await expectHealth(
    0,
    0,
    /^healthy: replica web/,
    /^web\\u001b\[2J /m,
    /^orders +healthy .* 3 of 3 +1 /m,
  );
  await expect
    .poll(() => metricsOf(handlerAt(1)), SLOW)
    .toMatchObject({
      health_status: 0,
      'groups{state="healthy"}': 1,
      'group_failures_tolerated{group="orders"}': 1,
    });
  expect(await api(handlerAt(1), 'databases')).toMatchObject({
    groups: [{ name: 'orders', schema: { tables: ['carts'], migrations: [{ name: 'carts' }] } }],
  });
  expect(await get(handlerAt(1), 'dashboard/api/children?path=/&group=orders')).toMatch(/^404/);
  expect(() => createHandler(replicas[0]!.db!)).toThrow(/use app\.handler/);
});

it("has the metrics that an application's alerts use", async () => {
  const used = readFileSync(join(DEPLOY, 'app-alerts.yaml'), 'utf8').match(/bellwether_\w+/g);
  const { app } = replicas[0]!;
  const jobs = [
    app.singleton('feed', () => undefined),
    app.cron('report', '0 3 * * *', () => undefined),
  ];
  await app.queue('mail').put(1);
  await expect
    .poll(() => get(app.handler, 'metrics'), SLOW)
    .toMatch(/"mail"[^]*"report"[^]*"feed"/);
  const text = await get(handlerAt(0), 'metrics');
  await Promise.all(jobs.map((job) => job.stop()));
  const absent = [...new Set(used)].filter((name) => !text.includes(`# TYPE ${name} `));
  expect(absent.sort()).toEqual([
    'bellwether_divergence', // Only while replicas differ: see diverged-databases.test.ts.
    'bellwether_failures_tolerated',
    'bellwether_ready',
    'bellwether_run_data_ready',
    'bellwether_run_data_stalled',
    'bellwether_run_up', // Only under `bellwether run`: see run/moves.test.ts.
  ]);
});

it('reports a database that the program has closed', async () => {
  await replicas[1]!.db!.close();
  await expectHealth(0, 1, /^! on replica web-1, database "orders" is closed/m);
  expect(await metricsOf(handlerAt(1))).toMatchObject({ 'group_is_serving{group="orders"}': 0 });
});

it('reports a voter that no longer opens it, and then the loss of its leader', async () => {
  await replicas[1]!.app.close();
  await expectHealth(0, 1, /^! replica web-1: no answer/m);
  await start(1);
  await expectHealth(0, 1, /lacks the vote of replica web-1/);
  await replicas[2]!.app.close();
  await expectHealth(
    1,
    2,
    /^down: database "orders"/,
    /is down: no quorum, 1 of 3 voters up/,
    /lost its data directory/,
  );
  await expect
    .poll(() => metricsOf(handlerAt(0)), SLOW)
    .toMatchObject({ 'group_is_down{group="orders"}': 1 });
});
