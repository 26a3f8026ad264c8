import { realTime } from '@bellwether/basics';
import { describe, expect, test } from 'vitest';
import { openContext } from '../../src/objects/context.ts';

import { Counters } from '../../src/objects/data/counters.ts';
import {
  ascending,
  IS_ZOOKEEPER,
  times,
  traceRequests,
  upTo,
  useDataReplicas,
} from './data-replicas.ts';
import { errorsOf } from './replicas.ts';

const replicas = useDataReplicas();
const POLL = { timeout: 10_000, interval: 10 };
/** No test crosses the end of such a window. */
const windowMs = 100 * 365 * 86_400_000;

/** Runs `each` calls one after the other in each of `workers`, and returns all results in order. */
async function race(workers: number, each: number, next: (worker: number) => Promise<number>) {
  const results: number[] = [];
  await times(workers, async (worker) => {
    for (let i = 0; i < each; i++) results.push(await next(worker));
  });
  return ascending(results);
}

describe('counter', () => {
  test('adds any integer, and returns the value after each addition', async () => {
    const counter = (await replicas.join('a')).counter('visits/ü');
    expect(await counter.read()).toBe(0);
    const amounts = [undefined, 2 ** 52, -(2 ** 52) - 5, 0];
    expect(await Promise.all(amounts.map((amount) => counter.add(amount)))).toEqual([
      1,
      2 ** 52 + 1,
      -4,
      -4,
    ]);
    for (const amount of [0.5, NaN, '1' as never, 2 ** 53]) {
      await expect(counter.add(amount)).rejects.toMatchObject({ code: 'BAD_OPTIONS' });
    }
    const signal = AbortSignal.abort();
    await expect(counter.add(1, { signal })).rejects.toMatchObject({ indeterminate: false });
    expect(await counter.read()).toBe(-4);
  });

  test('is exact under contention, never repeats a request, and stays small', async () => {
    const apps = await times(3, (i) => replicas.join(`r${i}`));
    const errors = apps.map(errorsOf);
    await apps[0]!.counter('c').add(0);
    const trace = traceRequests(apps[0]!.client);
    expect(await race(3, 100, (i) => apps[i]!.counter('c').add())).toEqual(upTo(300));
    expect(trace.filter((name) => name === 'getChildren')).toHaveLength(100);
    expect(trace.join(' ').match(/(create|multi) getChildren/g)).toHaveLength(100);
    expect(await apps[1]!.counter('c').read()).toBe(300);
    const stat = await apps[1]!.client.exists(`${apps[1]!.root}/counters/c`);
    expect(stat?.numChildren).toBeLessThan(30);
    expect(errors.flat()).toEqual([]);
  });

  test('reset frees the storage, and counting starts again', async () => {
    const app = await replicas.join('a');
    await race(1, 20, () => app.counter('c').add(3));
    await app.counter('c').reset();
    expect(await app.client.exists(`${app.root}/counters/c`)).toBeNull();
    expect(await app.counter('c').add(2)).toBe(2);
  });

  test('replaces its znode before the sequence numbers run out', async () => {
    const apps = await times(3, (i) => replicas.join(`r${i}`));
    const errors: unknown[] = [];
    const counters = apps.map(({ client, root, replica }) => {
      const reportError = (error: unknown): number => errors.push(error);
      return new Counters(openContext({ client, root, replica, reportError }), 20).get('c');
    });
    expect(await race(3, 50, (i) => counters[i]!.add())).toEqual(upTo(150));
    const { children } = await apps[0]!.client.getChildren(`${apps[0]!.root}/counters/c`);
    const sequences = children.map((name) => Number(name.split('_')[1] ?? 0));
    expect(Math.max(...sequences)).toBeLessThan(40);
    expect(errors).toEqual([]);
  });

  test.skipIf(IS_ZOOKEEPER)('an addition that waits for a session runs in the next', async () => {
    const app = await replicas.join('a');
    await replicas.server.partition(app.client);
    const waiting = [
      app.counter('c').add(5),
      app.rateLimit('r', { limit: 1, windowMs }).consume('k'),
    ];
    await replicas.server.expireSession(app.client.sessionId);
    await replicas.server.heal();
    expect(await Promise.all(waiting)).toMatchObject([5, { hits: 1 }]);
  });
});

describe('rate limit', () => {
  test('admits exactly the limit across replicas', async () => {
    const apps = await times(3, (i) => replicas.join(`r${i}`));
    const consume = (i: number, key = '::1/56') =>
      apps[i % 3]!.rateLimit('api', { limit: 25, windowMs }).consume(key);
    const results = await times(90, (i) => consume(i));
    expect(ascending(results.map(({ hits }) => hits))).toEqual(upTo(90));
    expect(results.filter(({ allowed }) => allowed)).toHaveLength(25);
    const fresh = { allowed: true, remaining: 24, hits: 1, resetAtMs: windowMs };
    expect(await consume(0, 'other')).toEqual(fresh);
  });

  test('takes one round trip, also for a new key in a new window', async () => {
    const app = await replicas.join('a');
    await app.rateLimit('first', { limit: 1, windowMs }).consume('k');
    const trace = traceRequests(app.client);
    for (const expected of [
      /^create create (setData|multi)( reply)* exists( reply)+$/,
      /^(setData|multi) reply$/,
    ]) {
      await app.rateLimit('api', { limit: 1, windowMs }).consume('k');

      expect(trace.splice(0).join(' ')).toMatch(expected);
    }
  });

  test('refunds no more than was consumed, and resets', async () => {
    const [a, b] = await times(2, async (i) =>
      (await replicas.join(`r${i}`)).rateLimit('api', { limit: 2, windowMs }),
    );
    await a!.refund('k');
    await times(2, () => a!.consume('k'));
    expect(await b!.read('k')).toMatchObject({ allowed: false, remaining: 0, hits: 2 });
    await times(5, () => b!.refund('k'));
    expect(await times(2, async () => (await a!.consume('k')).hits)).toEqual([1, 2]);
    await b!.reset('k');
    expect(await a!.consume('k')).toMatchObject({ hits: 1 });
  });

  test('refuses new keys above keysMax, and still counts the others', async () => {
    const [a, b] = await times(2, async (i) =>
      (await replicas.join(`r${i}`)).rateLimit('api', { limit: 9, windowMs, keysMax: 3 }),
    );
    for (const key of ['x', 'y', 'z']) await a!.consume(key);
    await b!.consume('x');
    await expect(b!.consume('new')).rejects.toMatchObject({ code: 'OVERLOADED' });
    expect(await b!.consume('y')).toMatchObject({ hits: 2 });
  });

  test('starts again in the next window, and deletes old windows of any replica', async () => {
    const app = await replicas.join('a');
    const abandoned = `${app.root}/rate-limits/${realTime.wallMs() - 60_000}-1000-gone`;
    await app.client.ensurePath(`${abandoned}/key`);
    await app.rateLimit('long', { limit: 1, windowMs }).consume('k');
    const limit = app.rateLimit('api', { limit: 1, windowMs: 100 });
    const { resetAtMs } = await limit.consume('k');
    await expect.poll(realTime.wallMs, POLL).toBeGreaterThan(resetAtMs);
    expect(await limit.consume('k')).toMatchObject({ allowed: true });
    await expect.poll(() => app.client.exists(abandoned), POLL).toBeNull();
    expect(await app.rateLimit('long', { limit: 1, windowMs }).read('k')).toMatchObject({
      hits: 1,
    });
  });

  test.each([
    [undefined, 'options must be an object'],
    [{ windowMs: 1000 }, 'limit is undefined'],
    [{ limit: 1.5, windowMs: 1000 }, 'limit is 1.5'],
    [{ limit: 1, windowMs: 99 }, 'rate limit "api": windowMs is 99'],
    [{ limit: 1, window: 1000 }, 'windowMs'],
  ])('refuses the options %j', async (options, message) => {
    const app = await replicas.join('a');
    expect(() => app.rateLimit('api', options as never)).toThrow(message);
  });
});
