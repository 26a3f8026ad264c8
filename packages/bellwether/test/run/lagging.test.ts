/* Three supervisors on machines of their own, where one standby has a slow link. */
import { randomBytes } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  BUILT_COMMAND,
  Network,
  poll,
  ServerProcess,
  titled,
  whyNoNetworks,
} from '@bellwether/testbed';
import { describe, expect, it, onTestFailed, onTestFinished } from 'vitest';
import { scratchDirectory } from '../support/scratch.ts';
import { bellwether, call, type Instance, SECRET, WAIT } from './supervisors.ts';

const PROGRAM = fileURLToPath(new URL('programs/file-store.mjs', import.meta.url));
const [HTTP, ADMIN] = [8080, 9000];
/** The link needs 40 s for that. */
const [KBIT_PER_SECOND, BYTES] = [4_000, 20_000_000];
const WHY_NOT = whyNoNetworks();

interface Health {
  readonly program: { readonly details: { readonly replicas: readonly { name: string }[] } };
}

/** The standby that lags is the newest, which would be the successor otherwise. */
async function withLaggingStandby() {
  const directory = scratchDirectory();
  const network = Network.create(3);
  onTestFinished(() => network.destroy());
  const environment = {
    BELLWETHER_DISCOVERY: network.hosts.map((it) => network.addressOf(it)).join(),
    BELLWETHER_SECRET: SECRET,
    JOURNAL: join(directory, 'journal'),
  };
  const supervisors = network.hosts.map((host) => {
    const data = join(directory, 'files', `${host}`, 'data');
    mkdirSync(data, { recursive: true });
    const flags = ['--data', data, '--state-dir', join(directory, `state-${host}`)];
    flags.push(
      '--replica-name',
      `${host}`,
      '--port',
      `${HTTP}:3000`,
      '--admin',
      `0.0.0.0:${ADMIN}`,
    );
    const run = [BUILT_COMMAND, 'run', ...flags, '--', process.execPath, PROGRAM];
    return new ServerProcess(network.commandOn(host, [process.execPath, ...run]), environment);
  });
  onTestFailed(() => supervisors.forEach((it) => console.error(it.output)));
  const command = (...args: string[]) => bellwether(args, environment);
  const isReady = async (it: number): Promise<boolean> =>
    (await call(ADMIN, '/ready', { host: network.addressOf(it) })).status === 200;
  const activeVia = async (it: number): Promise<number> => {
    const ask = () => call(HTTP, '/', { host: network.addressOf(it) }).catch(() => undefined);
    return Number(
      (JSON.parse((await poll('the program', WAIT.timeout, ask)).body) as Instance).replica,
    );
  };
  const active = await activeVia(1);
  for (const it of network.hosts) await expect.poll(() => isReady(it), WAIT).toBe(true);
  const health = async () => JSON.parse((await command('health', '--json')).output) as Health;
  const { replicas } = (await health()).program.details;
  const [current, slow] = replicas
    .map(({ name }) => Number(name))
    .filter((it) => it !== active) as [number, number];
  const heal = await network.slow(slow, {
    delayMs: 0,
    jitterMs: 0,
    kbitPerSecond: KBIT_PER_SECOND,
  });
  const put = { host: network.addressOf(active), method: 'PUT' };
  expect((await call(HTTP, '/data/large', put, randomBytes(BYTES))).status).toBe(200);
  const supervisor = (host: number): ServerProcess => supervisors[host - 1]!;
  return { active, current, slow, heal, supervisor, command, isReady, activeVia };
}

describe.skipIf(WHY_NOT)(titled('a standby that lags', WHY_NOT), { timeout: 120_000 }, () => {
  it('is passed over by a replica that stops', async () => {
    const { active, current, slow, supervisor, activeVia } = await withLaggingStandby();
    supervisor(active).child.kill('SIGTERM');
    await supervisor(active).waitForOutput(/programStopping/);
    expect(await activeVia(current)).toBe(current);
    expect(supervisor(slow).output).not.toContain('programStarting');
  });

  it('is passed over by a switchover, and is not ready until it has caught up', async () => {
    const { active, current, slow, heal, command, isReady } = await withLaggingStandby();
    const moved = await command('switchover');
    expect(moved).toEqual({
      code: 0,
      output: expect.stringContaining(`ready on ${current}`) as string,
    });
    await expect.poll(() => isReady(slow), WAIT).toBe(false);
    await expect
      .poll(async () => (await command('health')).output, WAIT)
      .toContain(`${slow} lags behind`);
    expect([await isReady(active), await isReady(current)]).toEqual([true, true]);
    await heal();
    await expect.poll(() => isReady(slow), WAIT).toBe(true);
  });
});
