import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it, vi, type TestContext } from 'vitest';
import { nodeCronCoordinator } from '../../src/objects/adapters/node-cron.ts';
import { openApp, type App } from '../../src/app/app.ts';
import { vote } from '../../src/objects/clock/vote.ts';
import { loggerFor } from '../../src/app/log.ts';
import { startTestServer, type TestServer } from '../../src/testing.ts';
import { errorsOf, untilAborted } from './replicas.ts';

const HOUR = 3_600_000;
const SKEWS = [8 * HOUR, -8 * HOUR];
let server: TestServer;
beforeAll(async () => void (server = await startTestServer()));
afterAll(() => server.stop());

const until = (isDone: () => unknown): Promise<unknown> => vi.waitUntil(isDone, 25_000);
const isNear = (timeMs: number, skewMs = 0): boolean =>
  Math.abs(timeMs - Date.now() - skewMs) < HOUR;

/** An application whose replicas each have a clock, and a job that runs every second. */
function application(test: TestContext, { hasServers = false } = {}) {
  const options = { name: randomUUID(), log: loggerFor(false) };
  const ticks: number[] = [];
  const join = async (name: string, skewMs = 0) => {
    const client = await server.connect({ sessionTimeoutMs: 10_000 });
    const clock = { skewMs };
    client.runtime.wallMs = () => Date.now() + clock.skewMs;
    const replica = { id: randomUUID(), name };
    const close = (): Promise<void> => client.close();
    const backend = { client, replica, hasServers, problem: undefined, onError: undefined, close };
    const app = await openApp(backend, options);
    test.onTestFinished(() => app.close());
    const errors = errorsOf(app);
    const reports = (text: string) => until(() => errors.join().includes(text));
    return { app, clock, reports };
  };
  const declare = (app: App) =>
    app.cron('job', '* * * * * *', ({ scheduledAt }) => ticks.push(scheduledAt.getTime()));
  /** Waits for two more ticks at the time with this skew, and checks that none was repeated. */
  const runsAt = async (skewMs: number): Promise<void> => {
    const count = ticks.length;
    await until(() => ticks.slice(count).filter((tick) => isNear(tick, skewMs)).length >= 2);
    expect(ticks).toEqual([...new Set(ticks)]);
  };
  return { join, declare, runsAt, ticks };
}

/** Stores a job as a release without `spent` does, after it has run the tick `cursorMs`. */
async function storeJob({ client, root, replica }: App, cursorMs: number, fields = {}) {
  const run = { scheduledMs: cursorMs, startedMs: cursorMs, attempt: 1, outcome: 'succeeded' };
  const schedule = { expression: '* * * * * *', timeZone: 'UTC', nextMs: cursorMs + 1000 };
  const state = { ...schedule, cursorMs, owed: [], running: [], lastRun: { ...run, replica } };
  await client.ensurePath(`${root}/crons`);
  await client.create(`${root}/crons/job`, JSON.stringify({ ...state, ...fields }));
}

describe.concurrent('one wrong clock', { timeout: 60_000 }, () => {
  it.for(SKEWS)('of a second replica (%i ms) has no effect on any object', async (skewMs, test) => {
    const { join, declare, runsAt, ticks } = application(test);
    const a = await join('a');
    await a.app.map('m').set('a', 1, { ttlMs: HOUR });
    const b = await join('b', skewMs);
    await b.app.map('m').set('b', 1, { ttlMs: HOUR });
    declare(b.app);
    await runsAt(0);
    for (const { app, reports } of [a, b]) {
      await reports(`s ${skewMs > 0 ? 'ahead of' : 'behind'} the application's time`);
      expect([await app.map('m').read('a'), await app.map('m').read('b')]).toEqual([1, 1]);
      const { resetAtMs } = await app.rateLimit('r', { limit: 1, windowMs: 1000 }).consume('k');
      expect(isNear(resetAtMs)).toBe(true);
    }
    const key = `task:${new Date(Date.now() + skewMs).toISOString()}`;
    expect(await nodeCronCoordinator(b.app).shouldRun(key, 30_000)).toBe(false);
    await a.app.close();
    await runsAt(0);
    expect(ticks.every((tick) => isNear(tick))).toBe(true);
  });

  it.for(SKEWS)('that jumps by %i ms on the holder is ignored', async (skewMs, test) => {
    const { join, declare, runsAt, ticks } = application(test);
    const [a] = [await join('a'), await join('b')];
    declare(a.app);
    await until(() => ticks.length);
    a.clock.skewMs = skewMs;
    await a.reports('the clock of a is');
    await runsAt(0);
    expect(ticks.every((tick) => isNear(tick))).toBe(true);
  });

  it.for(SKEWS.flatMap((skewMs) => [false, true].map((hasServers) => ({ skewMs, hasServers }))))(
    'of the first replica is outvoted: %j',
    async ({ skewMs, hasServers }, test) => {
      const { join, declare, runsAt } = application(test, { hasServers });
      const a = await join('a', skewMs);
      declare(a.app);
      await runsAt(skewMs);
      await join('b');
      if (!hasServers) await join('c');
      await a.reports('the clock of a is');
      await runsAt(0);
    },
  );

  it.for(SKEWS)('of the only replica is followed to %i ms and back', async (skewMs, test) => {
    const { join, declare, runsAt } = application(test);
    const { app, clock, reports } = await join('a');
    declare(app);
    for (clock.skewMs of [0, skewMs, 0, skewMs]) await runsAt(clock.skewMs);
    await reports('has moved back');
  });

  it.for(SKEWS)(
    '(%i ms) is reported beside a release that does not answer',
    async (skewMs, test) => {
      const { join } = application(test);
      const { app } = await join('a');
      await app.client.create(`${app.root}/members/old`, '{"name":"old"}');
      await app.close();
      const b = await join('b', skewMs);
      await b.reports(`the clock of ${skewMs > 0 ? 'b' : 'the cluster'} is`);
      expect(isNear(b.app.wallMs(), Math.min(skewMs, 0))).toBe(true);
    },
  );

  it('that has stored a future tick does not stop the job', async (test) => {
    const { join, declare, runsAt } = application(test);
    const { app, reports } = await join('a');
    const cursorMs = Date.now() + 8 * HOUR;
    await storeJob(app, cursorMs);
    declare(app);
    await runsAt(0);
    await reports('cron "job" has reached');
    // A release that reads only the cursor must not repeat that tick.
    const { data } = await app.client.getData(`${app.root}/crons/job`);
    expect(JSON.parse(String(data))).toMatchObject({ cursorMs });
  });

  it('that has spent all ticks for hours lets the job continue after them', async (test) => {
    const { join, declare, runsAt, ticks } = application(test);
    const { app } = await join('a');
    const cursorMs = Date.now() + 8 * HOUR;
    await storeJob(app, cursorMs, { spent: [[0, cursorMs]] });
    declare(app);
    await runsAt(8 * HOUR);
    expect(Math.min(...ticks)).toBeGreaterThan(cursorMs);
  });

  it('that has claimed a future tick does not stop a task of node-cron', async (test) => {
    const coordinator = nodeCronCoordinator((await application(test).join('a')).app);
    const nowMs = Date.now();
    const answers = [];
    for (const tickMs of [nowMs + HOUR, nowMs, nowMs, nowMs + HOUR]) {
      answers.push(await coordinator.shouldRun(`t:${new Date(tickMs).toISOString()}`, 30_000));
    }
    expect(answers).toEqual([true, true, false, false]);
  });

  it('that is set back while a singleton is held back does not prolong its wait', async (test) => {
    const { app, clock, reports } = await application(test).join('a');
    const path = `${app.root}/candidates/records/singletons/job`;
    const crashMs = app.wallMs();
    const suspicion = { count: 1, startedMs: crashMs, noticedMs: crashMs, trialMs: 5_000 };
    await app.client.ensurePath(path);
    await app.client.setData(path, JSON.stringify({ format: 1, heldSinceMs: crashMs, suspicion }));
    const singleton = app.singleton('job', ({ signal }) => untilAborted(signal));
    await reports('is held back');
    clock.skewMs = -8 * HOUR;
    await until(() => singleton.state === 'running');
    expect(isNear(app.wallMs(), clock.skewMs)).toBe(true);
  });

  it('has one vote, however many replicas its machine runs', () => {
    const names = ['a', 'a', 'a', 'b', 'c'];
    const readings = names.map((name) => ({ name, offsetMs: name === 'a' ? HOUR : 0 }));
    expect(vote(readings, HOUR)).toBe(0);
  });
});
