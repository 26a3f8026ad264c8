import { existsSync } from 'node:fs';
import { realTime } from '@bellwether/basics';
import { expect, it, onTestFinished, vi } from 'vitest';
import { connectToCluster, joinCluster, type JoinOptions } from '../../../src/app/index.ts';
import { lacksDisk, settingsOf } from '../../../src/app/options.ts';
import { findFreePortPairs } from '../../../src/testing/ports.ts';
import { scratchDirectory } from '../../support/scratch.ts';
import { gate } from '../replicas.ts';
import { SLOW } from './handler-calls.ts';
import { healthOf } from './reports.ts';
import { start } from './shop.ts';

async function startReplicas(count: number, options: JoinOptions = {}) {
  const ports = await findFreePortPairs(count);
  const discovery = ports.map((port) => `localhost:${port}`);
  const network = { name: 'shop', discovery, secret: 'x'.repeat(32) };
  const shared = { ...network, log: false, closeOnSignals: false } as const;
  const [app] = await Promise.all(ports.map((port) => start({ ...shared, port, ...options })));
  const script = await connectToCluster(shared);
  onTestFinished(() => script.close());
  return { app: app!, script, health: () => healthOf(network) };
}

const OBJECTS = ['queue', 'map', 'counter'] as const;
const NEEDS_DISK = {
  code: 'BAD_OPTIONS',
  message: expect.stringContaining("':memory:'") as string,
};

it('refuses queues, maps and counters without a disk, in replicas and scripts', SLOW, async () => {
  const { app, script } = await startReplicas(1, { dataDir: undefined });
  await using alone = await joinCluster({ closeOnSignals: false });
  for (const it of [app, script, alone]) {
    for (const kind of OBJECTS) {
      expect(() => it[kind]('mail')).toThrow(expect.objectContaining(NEEDS_DISK));
    }
    expect(await it.lock('a').use(() => 1)).toBe(1);
    const { allowed } = await it.rateLimit('a', { limit: 5, windowMs: 60_000 }).consume('ada');
    expect(allowed).toBe(true);
  }
});

it('notes a cron run that blocks the next, and an item that runs very long', SLOW, async () => {
  const { app, health } = await startReplicas(1);
  const [cron, item, end] = [gate(), gate(), gate()];
  app.cron('report', '* * * * * *', () => (cron.open(), end.opened));
  app.queue('mail').work(() => (item.open(), end.opened));
  await Promise.all([app.queue('mail').put(1), cron.opened, item.opened]);
  expect((await health()).out).not.toContain('If it hangs');
  const clock = vi.spyOn(realTime, 'wallMs').mockReturnValue(Date.now() + 7_200_000);
  const { out } = await health().finally(() => (clock.mockRestore(), end.open()));
  expect(out).toMatch(/a run of cron "report" has lasted 2.*blocks the next/);
  expect(out).toMatch(/an item of queue "mail" has run for 2/);
});

it.each(['a directory', ':memory:'])('has them with %s', SLOW, async (place) => {
  const dataDir = place === ':memory:' ? place : scratchDirectory();
  const { app, script, health } = await startReplicas(1, { dataDir });
  await Promise.all([app.queue('mail').put(1), script.queue('mail').put(2)]);
  expect([await app.counter('orders').add(), await script.counter('orders').add()]).toEqual([1, 2]);
  expect(await health()).toMatchObject({ code: 0 });
  expect(existsSync(':memory:')).toBe(false);
});

it('is degraded while two of three expected replicas run', SLOW, async () => {
  const { health } = await startReplicas(2, { expectedReplicas: 3 });
  const out = expect.stringContaining('only 2 of the 3 expected') as string;
  await expect.poll(health, SLOW).toMatchObject({ code: 1, out });
});

it('reads the choice from the environment, and names it in place of the removed option', () => {
  expect(lacksDisk(settingsOf({}, {}))).toBe(true);
  expect(lacksDisk(settingsOf({}, { BELLWETHER_DATA_DIR: ':memory:' }))).toBe(false);
  expect(lacksDisk(settingsOf({}, { BELLWETHER_SERVERS: 'zk' }))).toBe(false);
  expect(() => settingsOf({ allowMemoryOnly: true } as JoinOptions, {})).toThrow(':memory:');
  expect(() => settingsOf({}, { BELLWETHER_ALLOW_MEMORY_ONLY: 'true' })).toThrow(':memory:');
});

it.each([
  { BELLWETHER_SECRET: 'x'.repeat(32) },
  { BELLWETHER_ALLOW_PLAINTEXT: 'true' },
  { BELLWETHER_WITNESS: 'kubernetes' },
  { BELLWETHER_EXPECTED_REPLICAS: '3' },
  { BELLWETHER_DISCOVERY: '' },
  { BELLWEATHER_DISCOVERY: 'local' },
  { bellwether_discovey: 'local' },
])('refuses to run alone with %j', (variables) => {
  expect(() => settingsOf({}, variables)).toThrow('discovery: is empty or missing');
});
