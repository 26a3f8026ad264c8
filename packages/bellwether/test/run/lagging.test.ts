/* Three supervisors on machines of their own, where one standby has a slow link. */
import { randomBytes } from 'node:crypto';
import { titled, whyNoNetworks } from '@bellwether/testbed';
import { describe, expect, it } from 'vitest';
import { startOnHosts } from './hosts.ts';
import { WAIT } from './supervisors.ts';

/** The link needs 40 s for that. */
const [KBIT_PER_SECOND, BYTES] = [4_000, 20_000_000];
const WHY_NOT = whyNoNetworks();

interface Health {
  readonly program: { readonly details: { readonly replicas: readonly { name: string }[] } };
}

/** The standby that lags is the newest, which would be the successor otherwise. */
async function withLaggingStandby({ isRestarted = false } = {}) {
  const { network, supervisors, start, isReady, instanceVia, put, commandOn } =
    await startOnHosts();
  if (isRestarted) {
    expect((await put(1, '/data/small', randomBytes(100))).status).toBe(200);
    await Promise.all(supervisors.map((it) => it.stop()));
    await start();
  }
  const activeVia = async (host: number) => Number((await instanceVia(host)).replica);
  const active = await activeVia(1);
  const command = (...args: string[]) => commandOn(active, ...args);
  const health = JSON.parse((await command('health', '--json')).output) as Health;
  const [current, slow] = health.program.details.replicas
    .map(({ name }) => Number(name))
    .filter((it) => it !== active) as [number, number];
  const heal = await network.slow(slow, {
    delayMs: 0,
    jitterMs: 0,
    kbitPerSecond: KBIT_PER_SECOND,
  });
  expect((await put(active, '/data/large', randomBytes(BYTES))).status).toBe(200);
  const supervisor = (host: number) => supervisors[host - 1]!.process!;
  return { active, current, slow, heal, supervisor, command, isReady, activeVia };
}

describe.skipIf(WHY_NOT)(titled('a standby that lags', WHY_NOT), { timeout: 120_000 }, () => {
  it('is passed over by a replica that stops, also after a restart of all', async () => {
    const { active, current, slow, supervisor, activeVia } = await withLaggingStandby({
      isRestarted: true,
    });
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
