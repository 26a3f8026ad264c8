import { realTime } from '@bellwether/basics';
import { expect, it, onTestFinished, vi } from 'vitest';
import { connectToCluster, type JoinOptions } from '../../../src/app/index.ts';
import { settingsOf } from '../../../src/app/options.ts';
import { findFreePortPairs } from '../../../src/testing/ports.ts';
import { scratchDirectory } from '../../support/scratch.ts';
import { gate } from '../replicas.ts';
import { get, SLOW } from './handler-calls.ts';
import { healthOf, logInto } from './reports.ts';
import { start } from './shop.ts';

const RISK = 'only in memory';

async function startReplicas(count: number, options: JoinOptions = {}) {
  const ports = await findFreePortPairs(count);
  const discovery = ports.map((port) => `localhost:${port}`);
  const network = { name: 'shop', discovery, secret: 'x'.repeat(32) };
  const lines: string[] = [];
  const shared = { ...network, log: logInto(lines), closeOnSignals: false };
  const [app] = await Promise.all(ports.map((port) => start({ ...shared, port, ...options })));
  const script = await connectToCluster(shared);
  onTestFinished(() => script.close());
  const warnings = () => lines.filter((it) => it.startsWith('warn') && it.includes(RISK));
  return { app: app!, script, warnings, health: () => healthOf(network) };
}

it('warns once of queues without a disk, and stays healthy and ready', SLOW, async () => {
  const { app, warnings, health } = await startReplicas(3);
  expect((await health()).out).not.toContain(RISK);
  for (const name of ['mail', 'mail', 'bills']) app.queue(name);
  expect(warnings()).toEqual([expect.stringMatching(/queue "mail".*dataDir.*allowMemoryOnly/)]);
  await expect.poll(health, SLOW).toMatchObject({ code: 0, out: expect.stringContaining(RISK) });
  expect(await get(app.handler, 'ready')).toMatch(/^200/);
});

it('warns of a queue that only a script uses', SLOW, async () => {
  const { script, warnings, health } = await startReplicas(1);
  await script.queue('mail').put(1);
  expect(warnings()).toHaveLength(1);
  expect((await health()).out).toContain(RISK);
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

it.each(['dataDir', 'allowMemoryOnly'])('does not warn with %s', SLOW, async (option) => {
  const value = option === 'dataDir' ? scratchDirectory() : true;
  const { app, script, warnings, health } = await startReplicas(1, { [option]: value });
  await Promise.all([app.queue('mail').put(1), script.queue('mail').put(2)]);
  expect(warnings()).toEqual([]);
  expect(await health()).toMatchObject({ code: 0, out: expect.not.stringContaining(RISK) });
});

it('is degraded while two of three expected replicas run', SLOW, async () => {
  const { health } = await startReplicas(2, { expectedReplicas: 3 });
  const out = expect.stringContaining('only 2 of the 3 expected') as string;
  await expect.poll(health, SLOW).toMatchObject({ code: 1, out });
});

it('does not warn a process that runs alone', async () => {
  const lines: string[] = [];
  await (await start({ log: logInto(lines) })).queue('mail').put(1);
  expect(lines.join()).not.toContain(RISK);
});

it('reads the intention from the environment, and accepts it with servers', () => {
  expect(settingsOf({}, { BELLWETHER_ALLOW_MEMORY_ONLY: 'true' }).allowMemoryOnly).toBe(true);
  expect(settingsOf({ allowMemoryOnly: true }, { BELLWETHER_SERVERS: 'zk' }).servers).toBe('zk');
});
