import type { Client } from '@bellwether/client';
import { expect, it, vi } from 'vitest';
import type { App } from '../../src/app/app.ts';
import { numbers, PATIENT } from './queues/support.ts';
import { untilAborted, useReplicas } from './replicas.ts';

const COUNT = 400;
/** Without pacing, each object sends at least one request in the same turn. */
const REQUESTS_MAX = COUNT;
const NAMES = numbers(COUNT).map((at) => `name-${at}`);
const replicas = useReplicas();

vi.setConfig({ testTimeout: 60_000 });

/** The most requests that the client sends in one turn of the event loop, until `work` ends. */
async function busiestTurn(client: Client, work: () => Promise<unknown>): Promise<number> {
  // Every operation goes through this protected method.
  const sender = client as unknown as { request: (...values: unknown[]) => unknown };
  const { request } = sender;
  let [count, most] = [0, 0];
  sender.request = (...values) => {
    if (count++ === 0) setImmediate(() => (count = 0));
    most = Math.max(most, count);
    return request.apply(client, values);
  };
  await work();
  sender.request = request;
  return most;
}

/** Waits until the current session of `app` has an ephemeral in each object of a folder. */
async function untilRegistered({ client, root }: App, folder: string): Promise<void> {
  const count = async () => (await client.getEphemerals(`${root}/${folder}`)).length;
  await expect.poll(count, { ...PATIENT, interval: 50 }).toBe(COUNT);
}

async function expire({ client }: App): Promise<void> {
  const { sessionNumber } = client;
  await replicas.server.partition(client);
  await replicas.server.expireSession(client.sessionId);
  await replicas.server.heal();
  await expect.poll(() => client.sessionNumber, PATIENT).toBeGreaterThan(sessionNumber);
}

it.each([
  ['queues', (app: App, name: string) => app.queue(name).work(() => undefined)],
  ['singletons', (app: App, name: string) => app.singleton(name, (it) => untilAborted(it.signal))],
  ['crons', (app: App, name: string) => app.cron(name, '0 3 1 1 *', () => undefined)],
])('paces the start of many %s, also in a new session', async (folder, declare) => {
  const app = await replicas.join('a');
  const atStart = await busiestTurn(app.client, async () => {
    for (const name of NAMES) declare(app, name);
    await untilRegistered(app, folder);
  });
  const afterExpiry = await busiestTurn(app.client, async () => {
    await expire(app);
    await untilRegistered(app, folder);
  });
  expect.soft(atStart, 'at the start').toBeLessThan(REQUESTS_MAX);
  expect.soft(afterExpiry, 'in the new session').toBeLessThan(REQUESTS_MAX);
});

it('paces the reload of many maps', async () => {
  const [a, b] = [await replicas.join('a'), await replicas.join('b')];
  await replicas.server.partition(a.client);
  await Promise.all(NAMES.map((name) => b.map(name).set('key', 1)));
  const most = await busiestTurn(a.client, async () => {
    await replicas.server.heal();
    await expect.poll(() => NAMES.every((name) => a.map(name).has('key')), PATIENT).toBe(true);
  });
  expect(most).toBeLessThan(REQUESTS_MAX);
});

it('paces the return of many waiters to their locks', async () => {
  const [a, b] = [await replicas.join('a'), await replicas.join('b')];
  const holds = await Promise.all(NAMES.map((name) => b.lock(name).acquire()));
  const { watchCount } = a.client;
  const uses = NAMES.map((name) => a.lock(name).use(() => name));
  await expect.poll(() => a.client.watchCount, PATIENT).toBe(watchCount + 2 * COUNT);
  const most = await busiestTurn(a.client, async () => {
    await expire(a);
    await untilRegistered(a, 'locks');
  });
  await Promise.all(holds.map((hold) => hold.release()));
  expect(await Promise.all(uses)).toEqual(NAMES);
  expect(most).toBeLessThan(REQUESTS_MAX);
});
