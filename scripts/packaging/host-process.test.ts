import { cpSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { findFreePorts } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { output } from './manifests.ts';
import { prepared } from './prepared.ts';
import { EmptyProject } from './project.ts';

const tools = await prepared('tools');
const project = new EmptyProject({ private: true });
const { directory } = project;

beforeAll(async () => {
  cpSync(new URL('testdata/host', import.meta.url), directory, { recursive: true });
  await project.copyInstalled('bellwether');
  project.link('pm2', tools);
});
afterAll(() => project.remove());

/** Resolves when the program has exited on its own. */
const node = (args: readonly string[], env = {}): Promise<string> =>
  output(process.execPath, args, directory, env);
const threePorts = async () => ({ PORTS: (await findFreePorts(3)).join(',') });

it('the library changes no flag, global, prototype or listener of its process', async () => {
  // With this flag V8 aborts when any thread sets another one.
  expect(await node(['--freeze-flags-after-init', 'unchanged.cjs', 'unchanged'])).toBe('1\n1\n');
});

it('its threads inherit neither --input-type nor preloaded agents', async () => {
  const program = `
    import { alone, startCounter } from './counter.cjs';
    const { cluster } = await startCounter('Cluster', alone('inherited'));
    process.stdout.write(String(await cluster.propose(1)));
    await cluster.stop();`;
  const flags = ['--import', './agent.cjs', '--input-type=module', '--eval', program];
  const printed = await node(flags, { NODE_OPTIONS: '--require ./agent.cjs' });
  expect(printed).toBe('agent in the main thread\n1');
});

it('its threads stay within the permission model, which forbids flushes', async () => {
  const isStable = process.allowedNodeEnvironmentFlags.has('--permission');
  const model = isStable ? '--permission' : '--experimental-permission';
  const flags = [model, '--allow-worker', '--allow-fs-read=*', '--allow-fs-write=*'];
  await expect(node([...flags, 'unchanged.cjs', 'denied'])).rejects.toThrow(/Permission Model/);
});

describe.each(['Cluster', 'ClusterHost'])('a %s', (kind) => {
  it("writes, takes snapshots and catches up while libuv's pool is blocked", async () => {
    const env = { ...(await threePorts()), UV_THREADPOOL_SIZE: '4' };
    expect(await node(['blocked-pool.cjs', kind], env)).toBe('blocked throughout: true\n');
  });

  it('holds its directory in a worker, until that is terminated', async () => {
    expect(await node(['in-worker.cjs', kind])).toMatch(/^(locked opened\n)+$/);
  });

  it('runs under node:cluster, and shares no port', async () => {
    expect(await node(['in-cluster.cjs', kind], await threePorts())).toBe('1 2 3 LISTEN_FAILED\n');
  });
});

it('three instances run under pm2, in both of its modes, and survive a reload', async () => {
  const env = {
    PM2_HOME: join(directory, 'pm2'),
    // Neither the daemon nor the first command asks a server for the newest version.
    PM2_DISABLE_VERSION_CHECK: 'true',
    PM2_DISCRETE_MODE: 'true',
  };
  const pm2 = (...args: string[]) => node(['node_modules/pm2/bin/pm2', ...args], env);
  onTestFinished(async () => void (await pm2('kill')));
  const ports = await findFreePorts(6);
  const apps = Object.entries({ fork: 'Cluster', cluster: 'ClusterHost' }).map(([mode, kind]) => ({
    name: mode,
    script: 'under-pm2.cjs',
    args: [kind, mode],
    exec_mode: mode,
    instances: 3,
    listen_timeout: 300,
    env: { PORTS: ports.splice(0, 3).join(',') },
  }));
  project.write('apps.json', JSON.stringify({ apps }));
  const counts = (): string[] =>
    apps.map(({ name }) => {
      const file = join(directory, `${name}.txt`);
      return existsSync(file) ? readFileSync(file, 'utf8').split('\n').sort().join('') : '';
    });

  await pm2('start', 'apps.json');
  await expect.poll(counts, { timeout: 60_000 }).toEqual(['123', '123']);
  await pm2('reload', 'all');
  await expect.poll(counts, { timeout: 60_000 }).toEqual(['123456', '123456']);
});
