import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from '@bellwether/client';
import { findFreePortBlock, findFreePorts } from '@bellwether/testbed';
import { describe, expect, it, type TestContext } from 'vitest';
import type { App } from '../../src/app/app.ts';
import { joinCluster } from '../../src/app/join-cluster.ts';
import { settingsOf, type JoinOptions } from '../../src/app/options.ts';
import { pm2DrainWarning, pm2StartWarning, pm2Warning } from '../../src/app/process/pm2.ts';
import { startTestServer } from '../../src/testing.ts';
import { postRestore, startWithAdmin } from '../moving/backup-support.ts';
import { gate } from './replicas.ts';

const SECRET = 'a secret of enough characters';
let started = 0;

async function start(test: TestContext, options: JoinOptions = {}): Promise<App> {
  const replicaName = `replica-${++started}`;
  const app = await joinCluster({
    dataDir: ':memory:',
    closeOnSignals: false,
    log: false,
    replicaName,
    ...options,
  });
  test.onTestFinished(() => app.close());
  return app;
}

async function twoHosts(): Promise<JoinOptions> {
  const port = await findFreePortBlock(4);
  return { discovery: `localhost:${port},localhost:${port + 2}`, expectedReplicas: 1 };
}

const tokenOf = (app: App): Promise<number> =>
  app.lock('l').use(({ fencingToken }) => fencingToken);
const read = async (app: App, path: string) => String((await app.client.getData(path)).data);

describe.concurrent('joinCluster', { timeout: 60_000 }, () => {
  it('runs alone without a warning, and its tokens rise over a restart', async (test) => {
    const warnings: string[] = [];
    const onWarning = (line: string): number => warnings.push(line);
    const first = await start(test, {
      name: 'quiet',
      log: { info() {}, warn: onWarning, error: onWarning },
    });
    const token = await tokenOf(first);
    await first.close();
    expect(await tokenOf(await start(test))).toBeGreaterThan(token);
    expect(warnings).toEqual([]);
  });

  it('keeps its state in dataDir, also when it goes on to use discovery', async (test) => {
    const dataDir = mkdtempSync(join(tmpdir(), 'app-'));
    test.onTestFinished(() => rmSync(dataDir, { recursive: true }));
    const alone = await start(test, { dataDir });
    await alone.client.create('/kept', 'value');
    await expect(start(test, { dataDir, name: 'blog' })).rejects.toThrow('belongs to "app"');
    await alone.close();
    expect(await read(await start(test, { dataDir, ...(await twoHosts()) }), '/kept')).toBe(
      'value',
    );
  });

  it('moves its state to a replica with the next secret, and refuses a wrong one', async (test) => {
    const options = await twoHosts();
    const old = await start(test, { ...options, secret: SECRET });
    await old.client.create('/kept', 'value');
    const token = await tokenOf(old);
    await expect(start(test, { ...options, secret: `wrong ${SECRET}` })).rejects.toMatchObject({
      code: 'WRONG_SECRET',
    });
    const next = await start(test, { ...options, secret: [`new ${SECRET}`, SECRET] });
    await old.close();
    expect(await read(next, '/kept')).toBe('value');
    expect(await tokenOf(next)).toBeGreaterThan(token);
  });

  it('restores its backup, and refuses a damaged one', async (test) => {
    const directory = mkdtempSync(join(tmpdir(), 'app-'));
    test.onTestFinished(() => rmSync(directory, { recursive: true }));
    const [file, damaged] = [join(directory, 'good'), join(directory, 'damaged')];
    const source = await start(test);
    await source.map('flags').set('beta', true);
    await source.backup(file);
    writeFileSync(damaged, readFileSync(file).subarray(0, -9));

    const app = await start(test);
    await app.map('flags').set('other', true);
    const nightly = join(directory, 'nightly');
    for (const writer of [source, source, app, app]) await writer.backup(nightly);
    const kept = readdirSync(directory).filter((name) => name.startsWith('nightly.kept-'));
    expect(kept.map((name) => readFileSync(join(directory, name)).includes('beta'))).toEqual([
      true,
    ]);
    const token = await tokenOf(app);
    await expect(app.restore(damaged)).rejects.toMatchObject({ code: 'BAD_BACKUP' });
    await expect(app.restore(`${file}.no`)).rejects.toMatchObject({ code: 'BACKUP_FAILED' });
    expect(await app.map('flags').read('other')).toBe(true);
    await app.restore(file);
    expect(Object.fromEntries(app.map('flags'))).toEqual({ beta: true });
    const restoredToken = await tokenOf(app);
    expect(restoredToken).toBeGreaterThan(token);
    expect(await tokenOf(await start(test))).toBeGreaterThan(restoredToken);
  });

  it('repeats no tick after a restore, whether or not the backup has the job', async (test) => {
    const directory = mkdtempSync(join(tmpdir(), 'app-'));
    test.onTestFinished(() => rmSync(directory, { recursive: true }));
    const file = join(directory, 'backup');
    const app = await start(test);
    const [known, added]: [number[], number[]] = [[], []];
    const backUpOnce = async (tick: Date): Promise<void> => {
      if (known.push(tick.getTime()) > 1) return;
      await app.backup(file);
      app.cron('added', '* * * * * *', ({ scheduledAt }) => added.push(scheduledAt.getTime()));
    };
    app.cron('known', '* * * * * *', (run) => backUpOnce(run.scheduledAt));
    await test.expect.poll(() => added.length).toBeGreaterThan(0);
    await app.restore(file);
    const restoredMs = Date.now();
    for (const ticks of [known, added]) {
      await test.expect.poll(() => ticks.at(-1)).toBeGreaterThan(restoredMs);
      expect(ticks).toEqual([...new Set(ticks)]);
    }

    // A new cluster knows only that the backup's run was interrupted.
    const moved = await start(test);
    await moved.restore(file);
    const rerun = new Promise((work) => void moved.cron('known', '* * * * * *', work));
    expect(await rerun).toMatchObject({ scheduledAt: new Date(known[0]!), attempt: 2 });
  });

  it('serves ZooKeeper clients on clientPort', async (test) => {
    const [clientPort] = await findFreePorts(1);
    await start(test, { clientPort, name: 'shop' });
    await using client = await Client.connect(`127.0.0.1:${clientPort}`);
    expect(await client.exists('/apps/shop')).toBeDefined();
  });

  it('uses servers', async (test) => {
    const server = await startTestServer();
    const app = await joinCluster({ servers: server.connectString, closeOnSignals: false });
    test.onTestFinished(() => server.stop());
    expect(await tokenOf(app)).toBeLessThan(1_000);
    await app.close();
  });

  it.for([0, 1])('names a port that is in use (port + %i)', async (offset, test) => {
    const port = await findFreePortBlock(2);
    const other = createServer().listen(port + offset, '127.0.0.1');
    await once(other, 'listening');
    test.onTestFinished(() => void other.close());
    await expect(start(test, { discovery: [`127.0.0.1:${port}`] })).rejects.toMatchObject({
      code: 'LISTEN_FAILED',
      message: expect.stringContaining(String(port + offset)) as string,
    });
  });
});

it('repeats no tick after a restore on its servers', async (test) => {
  const { server, url } = await startWithAdmin();
  const servers = `127.0.0.1:${server.port}`;
  const app = await start(test, { servers });
  const [known, added]: [number[], number[]] = [[], []];
  const saved = gate();
  app.cron('known', '* * * * * *', (run) => (known.push(+run.scheduledAt), saved.opened));
  await expect.poll(() => known.length).toBeGreaterThan(0);
  const answer = await fetch(`${url}/snapshot`, { headers: { Authorization: 'ip' } });
  const backup = Buffer.from(await answer.arrayBuffer());
  saved.open();
  app.cron('added', '* * * * * *', ({ scheduledAt }) => added.push(scheduledAt.getTime()));
  await expect.poll(() => added.length).toBeGreaterThan(0);
  expect(await postRestore(url, backup)).toMatchObject({ status: 200 });
  const restoredMs = Date.now();
  for (const ticks of [known, added]) {
    await expect.poll(() => ticks.at(-1)).toBeGreaterThan(restoredMs);
    expect(ticks).toEqual([...new Set(ticks)]);
  }

  // Replicas that start after the restore know only that the backup's run was interrupted.
  await app.close();
  expect(await postRestore(url, backup)).toMatchObject({ status: 200 });
  const moved = await start(test, { servers });
  const run = await new Promise((work) => void moved.cron('known', '* * * * * *', work));
  expect(run).toMatchObject({ scheduledAt: new Date(known[0]!), attempt: 2 });
});

describe('the options of joinCluster', () => {
  it('come from the environment, unless the program gives them', () => {
    const environment = {
      BELLWETHER_DISCOVERY: 'shop',
      BELLWETHER_SECRET: `${SECRET}, new ${SECRET}\r\n`,
      BELLWETHER_PORT: '9000',
      BELLWETHER_EXPECTED_REPLICAS: '3',
      BELLWETHER_DATA_DIR: '',
    };
    expect(settingsOf({ port: 8000, secret: undefined }, environment)).toEqual({
      name: 'app',
      discovery: 'shop',
      secret: [SECRET, `new ${SECRET}`],
      port: 8000,
      expectedReplicas: 3,
    });
    expect(settingsOf({ servers: 'zk' }, environment)).not.toHaveProperty('discovery');
  });

  it('ignore the variable that Kubernetes sets for a Service named bellwether', () => {
    expect(settingsOf({}, { BELLWETHER_PORT: 'tcp://10.96.0.7:2181' }).port).toBeUndefined();
  });

  it('make the instances of pm2 find each other', () => {
    expect(settingsOf({}, { NODE_APP_INSTANCE: '0' }).discovery).toBe('local');
  });

  it.each<[object, Record<string, string>, string]>([
    [{ discover: 'shop' }, {}, 'discovery'],
    [{ name: 'a/b' }, {}, 'name: must be'],
    [{ servers: 'zk', secret: SECRET }, {}, 'secret: cannot be used with servers'],
    [{ dataDir: '/d', recoverAfterMs: 9_000 }, {}, 'recoverAfterMs: cannot be used with dataDir'],
    [{ recoverAfterMs: 100 }, {}, 'must be at least 5000'],
    [{ sessionTimeoutMs: 10 }, {}, 'sessionTimeoutMs: must be from 1000'],
    [{ log: 'loud' }, {}, 'log: must be'],
    [{}, { BELLWETHER_PORT: 'abc' }, 'BELLWETHER_PORT: must be a whole number'],
    [{}, { BELLWETHER_SERVERS: 'zk', BELLWETHER_DISCOVERY: 'shop' }, 'not both'],
  ])('refuse %j with %j', (options, environment, message) => {
    expect(() => settingsOf(options, environment)).toThrow(
      expect.objectContaining({
        code: 'BAD_OPTIONS',
        message: expect.stringContaining(message) as string,
      }) as Error,
    );
  });
});

it('names the settings without which a reload of pm2 can lose the state', () => {
  const pm2 = { pm_id: '0', wait_ready: 'true', kill_timeout: '30000' };
  expect(pm2DrainWarning(60_000, pm2)).toContain('set kill_timeout: 80000');
  expect(pm2DrainWarning(1_000, pm2)).toBeUndefined();
  expect(pm2Warning(pm2)).toContain('set listen_timeout: 60000, and');
  expect([{}, { ...pm2, listen_timeout: '20000' }].map((it) => pm2Warning(it))).toEqual([
    undefined,
    undefined,
  ]);
});

it('names the setting with which pm2 starts the voters one after another', () => {
  expect(pm2StartWarning({ pm_id: '0', wait_ready: 'true' })).toContain('leave wait_ready out');
  expect(pm2StartWarning({ pm_id: '0' })).toBeUndefined();
});
