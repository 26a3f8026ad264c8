import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, expect, it, vi } from 'vitest';
import type { QueueRun } from '../../../src/app/index.ts';
import { IS_ZOOKEEPER, useDataReplicas } from '../data-replicas.ts';
import { errorsOf, gate, loseReply, untilAborted } from '../replicas.ts';
import { itemsOf, numbers, PATIENT, untilEmpty, untilStatus } from './support.ts';

const replicas = useDataReplicas();
const joinThree = () => Promise.all([replicas.join('a'), replicas.join('b'), replicas.join('c')]);

describe('workers', () => {
  it('run each item once, up to their concurrency, and leave no znode behind', async () => {
    const apps = await joinThree();
    const [seen, go] = [[] as number[], gate()];
    const work = ({ value }: QueueRun<number>) => (seen.push(value), go.opened);
    const workers = apps.map((app) => app.queue<number>('q').work(work, { concurrency: 5 }));
    const queue = apps[0].queue('q');
    await queue.putMany(itemsOf(numbers(300)));
    await expect.poll(() => workers.map(({ running }) => running), PATIENT).toEqual([5, 5, 5]);
    await untilStatus(queue, { running: 15, waiting: 285, workers: 3 });
    go.open();
    await untilStatus(queue, {
      totals: { done: 300, failedRuns: 0 },
      lastSuccessAt: expect.any(Date),
    });
    expect(seen.sort((a, b) => a - b)).toEqual(numbers(300));
    const [{ client, root }] = apps;
    const folders = (await client.getChildren(`${root}/queues/q`)).children.length;
    expect(await client.getAllChildrenNumber(`${root}/queues/q`)).toBe(folders + 3);
  });

  it.for([1, 4])('share a cluster concurrency of %i', async (clusterConcurrency) => {
    const apps = await joinThree();
    const [seen, full] = [[] as number[], gate()];
    let [running, peak] = [0, 0];
    for (const app of apps) {
      const work = async ({ value }: QueueRun<number>): Promise<void> => {
        seen.push(value);
        peak = Math.max(peak, ++running);
        if (running === clusterConcurrency) full.open();
        await Promise.all([full.opened, app.client.sync()]);
        running--;
      };
      app.queue<number>('q').work(work, { concurrency: 3, clusterConcurrency });
    }
    await apps[0].queue('q').putMany(itemsOf(numbers(40)));
    await untilEmpty(apps[0].queue('q'));
    expect(peak).toBe(clusterConcurrency);
    expect(clusterConcurrency === 1 ? seen : seen.toSorted((a, b) => a - b)).toEqual(numbers(40));
  });

  it('start nothing while the queue is paused', async () => {
    const [a, b] = await joinThree();
    await a.queue('q').pause();
    await a.queue('q').putMany(itemsOf(numbers(2_100)));
    await expect
      .poll(async () => (await a.queue('q').status()).oldestAgeMs, PATIENT)
      .toBeGreaterThan(0);
    b.queue('q').work(() => undefined, { concurrency: 200 });
    expect(await b.queue('q').tryTake()).toBeUndefined();
    await untilStatus(a.queue('q'), { isPaused: true, waiting: 2_100, workers: 1 });
    await expect
      .poll(async () => (await a.queue('q').status()).oldestAgeMs, PATIENT)
      .toBeGreaterThan(0);
    await a.queue('q').resume();
    await untilStatus(a.queue('q'), { isPaused: false, waiting: 0, oldestAgeMs: 0 });
  });

  it('finish their runs on close, and may still lock and put', async () => {
    const [a, b] = await joinThree();
    const go = gate();
    await a.queue('q').putMany(itemsOf([1, 2]));
    const worker = a.queue('q').work(async () => {
      await go.opened;
      await a.lock('l').use(() => a.queue('next').put(1));
    });
    await expect.poll(() => worker.running, PATIENT).toBe(1);
    const closing = a.close();
    expect(() => a.queue('q').work(() => undefined)).toThrow('closed');
    go.open();
    await closing;
    expect(await b.queue('q').status()).toMatchObject({
      waiting: 1,
      workers: 0,
      totals: { done: 1 },
    });
    expect(await b.queue('next').size()).toBe(1);
  });

  it('hand back a run that outlasts the time to stop', async () => {
    const [a, b] = await joinThree();
    const errors = errorsOf(a);
    await a.queue('q').putMany(itemsOf(['long', 'next']));
    const worker = a.queue('q').work(({ signal }) => untilAborted(signal), { stopTimeoutMs: 1 });
    await expect.poll(() => worker.running, PATIENT).toBe(1);
    await a.close();
    expect(errors.join()).toContain('raise drainTimeoutMs');
    const run = await new Promise((resolve) => void b.queue('q').work(resolve));
    expect(run).toMatchObject({ value: 'long', id: '0', attempt: 2 });
  });

  it.for([
    ['claim', /workers\/.*runs\//],
    ['end', /runs\/.*entries\/.*taken\//],
  ] as const)('run an item once if the reply to its %s is lost', async ([, request]) => {
    const app = await replicas.join('a');
    await app.queue('q').put(1);
    const isLost = loseReply(app.client, request);
    const attempts: number[] = [];
    app.queue('q').work(({ attempt }) => attempts.push(attempt), { clusterConcurrency: 1 });
    await untilStatus(app.queue('q'), { running: 0, totals: { done: 1 } });
    expect([isLost(), attempts]).toEqual([true, [1]]);
  });

  it.skipIf(IS_ZOOKEEPER)(
    'continue after a disconnect, and after the queue was deleted',
    async () => {
      const [a, b] = await joinThree();
      const seen: unknown[] = [];
      a.queue('q').work(({ value }) => seen.push(value));
      await untilStatus(b.queue('q'), { workers: 1 });
      await Promise.all([replicas.server.dropConnections(a.client), b.queue('q').put(1)]);
      await untilEmpty(b.queue('q'));
      await b.client.deleteTree(`${b.root}/queues/q`).catch(() => undefined);
      await b.queue('q').put(2);
      await expect.poll(() => seen, PATIENT).toEqual([1, 2]);
    },
  );

  it('let the event loop run between functions that block it', async () => {
    const queue = (await replicas.join('a')).queue('q');
    await queue.putMany(itemsOf([1, 2]));
    const events: unknown[] = [];
    const work = ({ value }: QueueRun): void => {
      events.push(value);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60);
      setTimeout(() => events.push('timer'), 0);
    };
    queue.work(work, { concurrency: 2 });
    await expect.poll(() => events, PATIENT).toEqual([1, 'timer', 2, 'timer']);
  });

  it('run in the async context of their start, and leave the queue when they stop', async () => {
    const queue = (await replicas.join('a')).queue('q');
    const [storage, ran] = [new AsyncLocalStorage<string>(), gate<unknown>()];
    await storage.run('a request', () => queue.tryTake());
    const worker = storage.run('own', () => queue.work(() => ran.open(storage.getStore())));
    await storage.run('a request', () => queue.put(1));
    expect(await ran.opened).toBe('own');
    storage.disable();
    await worker.stop();
    await untilStatus(queue, { workers: 0 });
  });

  it('know by the clock that a frozen run has lost its item, and repeat it', async () => {
    const app = await replicas.join('a');
    const seen: unknown[] = [];
    await app.queue('q').put(1);
    app.queue('q').work((run) => {
      if (run.attempt === 1) {
        const frozen = vi.spyOn(app.client, 'sessionSafeUntilMs', 'get').mockReturnValue(-Infinity);
        setImmediate(() => frozen.mockRestore());
      }
      seen.push(run.isHeld);
    });
    await untilStatus(app.queue('q'), { totals: { done: 1 }, lastFailure: { reason: 'lost' } });
    expect(seen).toEqual([false, true]);
  });

  it('name a wrong option', async () => {
    const app = await replicas.join('a');
    expect(() => app.queue('q').work(() => 1, { concurrency: 0.5 })).toThrow('concurrency is 0.5');
    expect(() => app.queue('q').work(() => 1, { backoff: 1 } as never)).toThrow('backoffMs');
    expect(() => app.queue('q', { itemsMax: 0 })).toThrow('itemsMax is 0');
  });
});

describe('take and use', () => {
  it('give concurrent calls the first items, with rising tokens', async () => {
    const queue = (await replicas.join('a')).queue('q');
    await queue.putMany(itemsOf(numbers(9)));
    const items = await Promise.all(numbers(5).map(() => queue.take()));
    expect(items.map(({ value }) => value)).toEqual(numbers(5));
    expect(items.slice(1).every((it, at) => it.fencingToken > items[at]!.fencingToken)).toBe(true);
    await Promise.all(items.map((item) => item.complete()));
    expect(items[0]).toMatchObject({ isHeld: false, loss: undefined, signal: { aborted: true } });
  });

  it('get past an item that always throws, and keep it', async () => {
    const queue = (await replicas.join('a')).queue('q');
    await queue.putMany([{ value: 'bad', priority: 1 }, ...itemsOf(['x', 'y'])]);
    const seen: unknown[] = [];
    while (seen.length < 12) {
      const using = queue.use(({ value }) => {
        seen.push(value);
        if (value === 'bad') throw new Error('no');
      });
      await using.catch(() => undefined);
    }
    expect(seen.slice(0, 6)).toEqual(['bad', 'bad', 'bad', 'x', 'y', 'bad']);
    expect(await queue.status()).toMatchObject({
      waiting: 1,
      failed: 0,
      lastFailure: { message: 'no' },
    });
  });

  it("obey an item's own attempts", async () => {
    const queue = (await replicas.join('a')).queue('q');
    await queue.put(1, { attempts: 1 });
    await (await queue.take()).release();
    expect(await queue.failed()).toMatchObject([{ value: 1, failure: { reason: 'released' } }]);
  });

  it.skipIf(IS_ZOOKEEPER)('cannot complete an item after the session has ended', async () => {
    const app = await replicas.join('a');
    await app.queue('q').put(1);
    const item = await app.queue('q').take();
    await replicas.server.expireSession(app.client);
    await untilAborted(item.signal);
    await expect(item.complete()).rejects.toMatchObject({ code: 'lost' });
    expect(await app.queue('q').use((it) => it.fencingToken)).toBeGreaterThan(item.fencingToken);
  });
});
