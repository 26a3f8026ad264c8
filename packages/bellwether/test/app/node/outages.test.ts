import { expect, it, onTestFinished } from 'vitest';
import {
  type App,
  connectToCluster,
  joinCluster,
  keyvStore,
  nodeCronCoordinator,
  rateLimitStore,
} from '../../../src/app/index.ts';
import { ABANDONED_CALLS_MAX } from '../../../src/objects/limits.ts';
import { startTestApp, startTestServer } from '../../../src/testing.ts';

const FAST = { failFast: true };
const QUIET = { log: false, closeOnSignals: false } as const;
const REFUSED = { code: 'NO_MAJORITY', indeterminate: false };

function storeOf(app: App, options = {}) {
  const store = rateLimitStore(app, 'api', options);
  store.init({ windowMs: 60_000 });
  return store;
}

function callsOf(app: App, options: object): Promise<unknown>[] {
  return [
    app.map('m').set('k', 1, options),
    app.map('m').read('k', options),
    app.counter('c').add(1, options),
    app.rateLimit('r', { limit: 9, windowMs: 1_000 }).consume('k', options),
    app.lock('l').use(() => 1, options),
    app.semaphore('s', 2).use(() => 1, options),
    app.queue('q').put(1, options),
    app.queue('q').size(options),
    app.queue('empty').tryTake(options),
    storeOf(app).increment('k'),
    keyvStore(app.map('cache')).set('k', 'v'),
    nodeCronCoordinator(app).shouldRun(`task:${new Date().toISOString()}`, 30_000),
  ];
}

async function expectRefusals(app: App, options: object): Promise<void> {
  await expect(app.lock('l').acquire(options)).rejects.toMatchObject(REFUSED);
  for (const outcome of await Promise.allSettled(callsOf(app, options))) {
    expect(outcome).toMatchObject({ reason: REFUSED });
  }
}

it(
  'calls with failFast outlast a failover, fail without a majority, and recover',
  { timeout: 120_000 },
  async () => {
    const cluster = await startTestApp();
    onTestFinished(() => cluster.stop());
    const leader = await cluster.leader();
    const [own, other] = [1, 2, 3].filter((id) => id !== leader.id) as [number, number];
    const { app } = cluster.node(own);
    await Promise.all([cluster.partition(leader), app.counter('n').add(1, FAST)]);
    await expectRefusals(leader.app, FAST);
    await cluster.kill(leader);
    await cluster.heal();
    await Promise.all(callsOf(app, FAST));

    const script = await connectToCluster({ ...cluster.connectOptions, ...QUIET, ...FAST });
    onTestFinished(() => script.close());
    await cluster.kill(other);
    await expectRefusals(app, FAST);
    await expectRefusals(script, {});
    const patient = app.counter('n').read();
    await cluster.restart(other);
    expect(await patient).toBe(1);
    await expect.poll(() => Promise.all(callsOf(app, FAST))).toBeDefined();
  },
);

it('with servers, adapters time out, their abandoned calls are bounded, and then all fail at once', async () => {
  const server = await startTestServer();
  const app = await joinCluster({ servers: server.connectString, ...QUIET, ...FAST });
  onTestFinished(() => app.close());
  await server.stop();
  await expect.poll(() => app.client.state).toBe('suspended');
  const waiting = app
    .counter('c')
    .add()
    .catch((error: unknown) => error);
  await expect(storeOf(app, { timeoutMs: 1 }).increment('k')).rejects.toMatchObject({
    code: 'TIMED_OUT',
  });
  const never = new Promise(() => undefined);
  for (let count = 1; count < ABANDONED_CALLS_MAX; count++) app.context.outages.onAbandoned(never);
  await expect(storeOf(app).increment('k')).rejects.toMatchObject({ code: 'OVERLOADED' });
  expect(await waiting).toMatchObject({ code: 'NO_MAJORITY', indeterminate: true });
  await expectRefusals(app, {});
  const patient = app.counter('c').read({ failFast: false, timeoutMs: 1 });
  await expect(patient).rejects.toMatchObject({ code: 'TIMED_OUT' });
});
