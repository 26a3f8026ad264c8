import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import {
  CertificateAuthority,
  findFreePortBlock,
  killNode,
  titled,
  whyNoCertificates,
  whyNoPosix,
} from '@bellwether/testbed';
import { describe, expect, it, type TestContext } from 'vitest';
import type { App } from '../../src/app/app.ts';
import { readRollback } from '../../src/objects/jobs/rollback-mark.ts';
import { joinCluster } from '../../src/app/join-cluster.ts';
import type { JoinOptions } from '../../src/app/options.ts';

const ENTRY = new URL('../../dist/index.js', import.meta.url).href;

interface Child {
  readonly process: ChildProcess;
  nextLine(): Promise<string>;
}

/** Runs `program` in a process of its own, after it has joined as `app`. */
function startChild(test: TestContext, options: JoinOptions, program: string): Child {
  const source = `
    const { joinCluster } = await import(${JSON.stringify(ENTRY)});
    const app = await joinCluster(${JSON.stringify({ dataDir: ':memory:', ...options, log: false })});
    ${program}`;
  const child = spawn(process.execPath, ['--input-type=module', '--eval', source], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  test.onTestFinished(() => killNode(child));
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return { process: child, nextLine: async () => String((await lines.next()).value) };
}

let started = 0;

async function startHere(test: TestContext, options: JoinOptions): Promise<App> {
  const replicaName = `here-${++started}`;
  const app = await joinCluster({
    dataDir: ':memory:',
    replicaName,
    ...options,
    closeOnSignals: false,
    log: false,
  });
  test.onTestFinished(() => app.close());
  return app;
}

async function hostList(count: number): Promise<JoinOptions> {
  const first = await findFreePortBlock(2 * count);
  const discovery = Array.from({ length: count }, (_, i) => `127.0.0.1:${first + 2 * i}`);
  return { discovery, expectedReplicas: 1, secret: 'a secret of enough characters' };
}

const HOLD_LOCK = `console.log((await app.lock('l').acquire()).fencingToken);`;
const tokenOf = (app: App): Promise<number> => app.lock('l').use((hold) => hold.fencingToken);

describe.concurrent('replicas in separate processes', { timeout: 60_000 }, () => {
  it("release a crashed leader's lock without waiting for its session", async (test) => {
    // The session alone would outlast the test.
    const options = { ...(await hostList(3)), sessionTimeoutMs: 60_000 };
    const leader = startChild(test, options, HOLD_LOCK);
    const token = Number(await leader.nextLine());
    const [app] = await Promise.all([startHere(test, options), startHere(test, options)]);
    leader.process.kill('SIGKILL');
    expect(await tokenOf(app)).toBeGreaterThan(token);
  });

  it('report a lost majority, and restart from the survivor', async (test) => {
    const options = { ...(await hostList(2)), probationMs: 0, sessionTimeoutMs: 60_000 };
    const other = startChild(test, options, `console.log('ready');`);
    await other.nextLine();
    const app = await startHere(test, options);
    await app.map('flags').set('beta', true);
    const hold = await app.lock('l').acquire();
    const errors: Error[] = [];
    app.on('error', (error) => errors.push(error));
    const isLost = once(hold.signal, 'abort');
    other.process.kill('SIGKILL');
    await once(other.process, 'exit');
    const restarted = await startHere(test, options);

    await isLost;
    expect(errors).toMatchObject([{ code: 'NO_MAJORITY' }, { code: 'CLUSTER_RESTARTED' }]);
    expect(errors[0]!.message).toContain('1 of its 2 voters cannot be reached');
    // Cron jobs learn that claims may be lost, as after a restore.
    expect(
      await readRollback(app.client, app.root, { written: 0, locked: 0 }, () => 7),
    ).toMatchObject({ untilMs: 7 });
    expect(await tokenOf(restarted)).toBeGreaterThan(hold.fencingToken + 1_000_000);
    expect(await restarted.map('flags').read('beta')).toBe(true);
  });

  it('keep their locks through a release that crashes, and admit the next', async (test) => {
    const options = await hostList(2);
    const old = await startHere(test, options);
    const hold = await old.lock('l').acquire();
    const bad = startChild(test, options, 'process.exit(7);');
    expect(await once(bad.process, 'exit')).toEqual([7, null]);
    await old.map('m').set('k', 1);
    const corrected = await startHere(test, options);
    expect([corrected.map('m').get('k'), hold.isHeld]).toEqual([1, true]);
    await hold.release();
  });

  it('take over the directory of a voter that is killed in a reload', async (test) => {
    const dataDir = mkdtempSync(join(tmpdir(), 'bellwether-reload-'));
    test.onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }));
    const options = { discovery: 'local', port: await findFreePortBlock(64), dataDir };
    const old = startChild(test, options, `await app.map('m').set('k', 1); console.log('ready');`);
    await old.nextLine();
    const app = await startHere(test, options);
    const token = await tokenOf(app);
    old.process.kill('SIGKILL');
    await once(old.process, 'exit');
    expect(await tokenOf(app)).toBeGreaterThan(token);
    expect(await app.map('m').read('k')).toBe(1);
  });

  const noSignals = whyNoPosix('SIGTERM that a process can handle');

  it('hand over on SIGTERM, and then end by that signal', async (test) => {
    test.skip(noSignals !== undefined, noSignals);
    const options = await hostList(2);
    const old = startChild(test, options, `await app.map('m').set('k', 1); console.log('ready');`);
    await old.nextLine();
    const app = await startHere(test, options);
    old.process.kill('SIGTERM');
    expect(await once(old.process, 'exit')).toEqual([null, 'SIGTERM']);
    await app.map('m').set('other', 2);
    expect(app.map('m').get('k')).toBe(1);
  });

  it('leave SIGTERM to a listener of the program, and keep nothing alive', async (test) => {
    test.skip(noSignals !== undefined, noSignals);
    const program = `
      process.once('SIGTERM', async () => {
        console.log(await app.counter('c').add(7));
        await app.close();
      });
      console.log('ready');`;
    const child = startChild(test, await hostList(1), program);
    await child.nextLine();
    const exit = once(child.process, 'exit');
    child.process.kill('SIGTERM');
    expect([await child.nextLine(), await exit]).toEqual(['7', [0, null]]);
  });
});

it.skipIf(whyNoCertificates())(
  titled('a replica uses renewed certificates', whyNoCertificates()),
  { timeout: 60_000 },
  async (test) => {
    const issue = () => {
      const authority = new CertificateAuthority();
      return { ...authority.issue(['shop']), ca: [authority.certificate] };
    };
    const options = { ...(await hostList(2)), secret: undefined };
    const first = await startHere(test, { ...options, tls: { material: issue() } });
    const material = issue();
    expect(() => first.renewCertificates({ ...material, key: 'none' })).toThrow('key');
    first.renewCertificates(material);
    const second = await startHere(test, { ...options, tls: { material } });
    expect(second.members.size).toBe(2);
  },
);
