import { describe, expect, it } from 'vitest';
import type { App, QueueRun } from '../../../src/app/index.ts';
import { timedName } from '../../../src/objects/queues/layout.ts';
import { useDataReplicas } from '../data-replicas.ts';
import { errorsOf, gate, untilAborted } from '../replicas.ts';
import { itemsOf, numbers, PATIENT, untilEmpty, untilStatus } from './support.ts';

const replicas = useDataReplicas();
const fail = (): never => {
  throw new Error('refused', { cause: new Error('port 25') });
};

describe('an item that throws', () => {
  it('gets its attempts with a growing back-off, beside the others, and can be retried', async () => {
    const app = await replicas.join('a');
    const [errors, queue] = [errorsOf(app), app.queue('q')];
    await queue.putMany([{ value: 'bad', key: 'k', priority: 5 }, ...itemsOf(numbers(20))]);
    const runs: (QueueRun & { atMs: number })[] = [];
    const worker = queue.work(
      (run) => run.value === 'bad' && runs.push({ ...run, atMs: app.wallMs() }) && fail(),
      { attempts: 3, backoffMs: 80 },
    );
    await untilStatus(queue, { failed: 1, totals: { done: 20, failedRuns: 3, failedItems: 1 } });
    expect(runs.map((it) => [it.id, it.attempt, it.isLastAttempt])).toEqual([
      ['0', 1, false],
      ['0', 2, false],
      ['0', 3, true],
    ]);
    expect(runs[2]!.atMs - runs[1]!.atMs).toBeGreaterThanOrEqual(160);
    expect(errors.at(-1)).toBe(
      'queue "q": attempt 3 of item 0 ("k") failed, and it is in the failed set: refused: port 25',
    );
    const failure = {
      reason: 'error',
      replica: 'a',
      stack: expect.stringContaining('failures.test'),
    };
    expect(await queue.failed()).toMatchObject([
      { id: '0', key: 'k', value: 'bad', priority: 5, attempts: 3, failure },
    ]);
    await worker.stop();
    const counts = await Promise.all([queue.retryFailed(['0']), queue.retryFailed('all')]);
    expect(counts).toEqual([1, 0]);
    expect(await new Promise((resolve) => void queue.work(resolve))).toMatchObject({
      id: '0',
      value: 'bad',
      attempt: 1,
    });
  });

  it('fails at once if retryIf says so, and keeps its key until it is removed', async () => {
    const queue = (await replicas.join('a')).queue('q');
    const items = numbers(3).map((value) => ({ value, key: String(value) }));
    await queue.putMany(items);
    const worker = queue.work(fail, { retryIf: () => false });
    await untilStatus(queue, { failed: 3, totals: { failedRuns: 3 } });
    await worker.stop();
    expect(await queue.failed({ offset: 1, limit: 1 })).toMatchObject([{ value: 1 }]);
    await expect(queue.removeFailed(undefined as never)).rejects.toMatchObject({
      code: 'BAD_OPTIONS',
    });
    expect(await queue.removeFailed(['1', 'unknown'])).toBe(1);
    expect(await queue.putMany(items)).toEqual({ added: 1, duplicates: 2 });
  });

  it('is recorded whatever was thrown or stored, at the largest size too', async () => {
    const app = await replicas.join('a');
    const queue = app.queue<string>('q');
    const thrown: unknown[] = [
      new Error('\0'.repeat(1e6)),
      undefined,
      new Proxy({}, { get: fail }),
    ];
    errorsOf(app);
    await queue.putMany([
      { value: 'x'.repeat(999_998), key: '€'.repeat(256) },
      ...itemsOf(['', '']),
    ]);
    await app.client.create(`${app.root}/queues/q/entries/by-hand`, 'not JSON');
    queue.work(() => Promise.reject(thrown.shift()), { attempts: 1 });
    await untilStatus(queue, { failed: 4, running: 0 });
    expect((await queue.failed()).map(({ data }) => data.length)).toEqual([8, 2, 2, 1_000_000]);
  });

  it('leaves the failed set after its retention, with a warning', async () => {
    const queue = (await replicas.join('a')).queue('q', { keepFailedMs: 1 });
    await queue.put(1, { attempts: 1 });
    queue.work(fail);
    await untilStatus(queue, { failed: 0, totals: { expiredItems: 1 } });
    expect(replicas.lines.join()).toContain('deleted failed items after keepFailedMs: 0');
  });
});

it('a run that outlasts its timeout frees its place, keeps its item, and may still succeed', async () => {
  const queue = (await replicas.join('a')).queue('q');
  await queue.putMany(itemsOf(['deaf', 'polite', 'good']));
  const runs: QueueRun[] = [];
  const returned = gate();
  const work = async (run: QueueRun): Promise<void> => {
    runs.push(run);
    if (run.value === 'deaf') await returned.opened;
    if (run.value === 'polite') await untilAborted(run.signal);
  };
  queue.work(work, { attempts: 2, backoffMs: 0, timeoutMs: 20 });
  const lastFailure = { reason: 'timeout' };
  await untilStatus(queue, { running: 1, failed: 1, totals: { done: 1 }, lastFailure });
  expect(runs[0]!.isHeld).toBe(true);
  returned.open();
  await untilStatus(queue, { running: 0, failed: 1, totals: { done: 2, failedRuns: 2 } });
  expect(runs.filter(({ value }) => value === 'deaf')).toHaveLength(1);
});

it('a run that outlasts its timeout gives up its item with its session', async () => {
  const app = await replicas.join('a');
  const queue = app.queue('q');
  errorsOf(app);
  await queue.putMany(itemsOf(['deaf', 'good']));
  const work = ({ value, attempt }: QueueRun) => value === 'deaf' && attempt === 1 && gate().opened;
  queue.work(work, { timeoutMs: 20, backoffMs: 0 });
  await untilStatus(queue, { running: 1, totals: { done: 1 } });
  await replicas.server.expireSession(app.client);
  await untilStatus(queue, { running: 0, waiting: 0, delayed: 0, suspects: 0, failed: 0 });
});

it('keeps a failed item whose stored expiry has passed, unless the queue has a retention', async () => {
  const app = await replicas.join('a');
  const queue = app.queue('q');
  await queue.put('new', { attempts: 1 });
  errorsOf(app);
  const name = timedName(1, { priority: 1, id: 'old' });
  await app.client.create(`${app.root}/queues/q/failed/${name}`, '{}\n1');
  queue.work(fail);
  // The totals are saved after the deletions of the same tick have begun.
  await untilStatus(queue, { failed: 2, totals: { failedItems: 1, expiredItems: 0 } });
  app.queue('q', { keepFailedMs: 1 });
  await untilStatus(queue, { failed: 1, totals: { expiredItems: 1 } });
});

it('a run whose marker is deleted is told to stop, and frees its slot', async () => {
  const app = await replicas.join('a');
  const queue = app.queue('q');
  await queue.putMany(itemsOf([1, 2]));
  const work = async ({ value, signal }: QueueRun): Promise<void> => {
    if (value === 2) return;
    await app.client.delete(`${app.root}/queues/q/taken/entry-100-0000000000`);
    await untilAborted(signal);
  };
  queue.work(work, { attempts: 1, clusterConcurrency: 1 });
  await untilStatus(queue, { failed: 1, totals: { done: 1 } });
});

it('a back-off and a suspicion end although the clock was set back, and no delay ends early', async () => {
  const app = await replicas.join('a');
  const [queue, futureMs] = [app.queue('q'), Math.round(app.wallMs()) + 8 * 3_600_000];
  await queue.put('tomorrow', { delayMs: 86_400_000 });
  for (const [folder, facts] of [
    ['delayed', { id: 'short', waitMs: 100 }],
    ['delayed', { id: 'long', waitMs: 600_000 }],
    ['suspects', { id: 'suspect', noticedMs: futureMs, crashes: 1 }],
  ] as const) {
    await app.client.create(
      `${app.root}/queues/q/${folder}/${timedName(futureMs, { priority: 1, ...facts })}`,
      '1',
    );
  }
  const ids: string[] = [];
  queue.work(({ id }) => ids.push(id));
  await untilStatus(queue, { delayed: 2, totals: { done: 2 } });
  expect(ids.sort()).toEqual(['short', 'suspect']);
});

it('a stop is no attempt', async () => {
  const queue = (await replicas.join('a')).queue('q');
  await queue.put(1, { attempts: 2 });
  for (const attempt of [1, 2, 3, 4]) {
    const started = gate<QueueRun>();
    const worker = queue.work((run) => (started.open(run), untilAborted(run.signal)), {
      stopTimeoutMs: 1,
    });
    expect(await started.opened).toMatchObject({ attempt, isLastAttempt: false });
    await worker.stop();
  }
  queue.work(fail, { backoffMs: 1 });
  await untilStatus(queue, { failed: 1 });
  expect(await queue.failed()).toMatchObject([{ attempts: 6, failure: { reason: 'error' } }]);
});

describe('work that finishes after its session has ended', () => {
  it.each(['work', 'use'] as const)(
    'is done, with %s',
    async (method) => {
      const app = await replicas.join('a');
      const queue = app.queue('q');
      await queue.put(1, { key: 'once' });
      let runs = 0;
      const work = async (): Promise<void> => {
        runs++;
        await queue.pause();
        await replicas.server.expireSession(app.client);
        await untilStatus(queue, { waiting: 1, totals: { failedRuns: 1 } });
      };
      if (method === 'use') await queue.use(work);
      else queue.work(work);
      await untilStatus(queue, { waiting: 0, running: 0, totals: { done: 1 } });
      expect([runs, await queue.putMany([{ value: 1, key: 'once' }])]).toEqual([
        1,
        { added: 0, duplicates: 1 },
      ]);
    },
    30_000,
  );

  it('leaves the item to a consumer that has taken it', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    await a.queue('q').put(1);
    const first = await a.queue('q').take();
    await replicas.server.expireSession(a.client);
    const second = await b.queue('q').take();
    await expect(first.complete()).rejects.toMatchObject({ code: 'lost' });
    await second.complete();
  });
});

describe('an item whose process dies', { timeout: 60_000 }, () => {
  /** Ends the session without a word about the items, as a crash does. */
  const crash = (app: App): Promise<void> => app.client.close();

  it('moves at once, is held back after a second death, and runs on the replica that returns', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    const first = await replicas.join('first');
    await a.queue('q').put('bad', { attempts: 1 });
    for (const victim of [first, a]) {
      victim.queue('q').work(() => crash(victim));
      await expect.poll(() => victim.client.state, PATIENT).toBe('closed');
    }
    const seen: unknown[] = [];
    const worker = b.queue('q').work(({ value }) => seen.push(value));
    await untilStatus(b.queue('q'), {
      suspects: 1,
      lastFailure: { reason: 'crashed', replica: 'a' },
    });
    await b.queue('q').put('good');
    await untilStatus(b.queue('q'), { suspects: 1, totals: { done: 1 } });
    expect(seen).toEqual(['good']);
    await worker.stop();
    const again = (await replicas.join('a')).queue('q');
    expect(await new Promise((resolve) => void again.work(resolve))).toMatchObject({
      value: 'bad',
      attempt: 3,
    });
  });

  it('fails when it is blamed for the third time, and those that ran beside it are done', async () => {
    const queue = (await replicas.join('observer')).queue('q');
    await queue.putMany(itemsOf([0, 1, 'bad', 3, 4]));
    const done = new Set<unknown>();
    for (let life = 1; life <= 5; life++) {
      const app = await replicas.join('worker');
      const work = async ({ value }: QueueRun): Promise<void> => {
        if (value === 'bad') return crash(app);
        await app.client.sync().then(() => app.client.sync());
        done.add(value);
      };
      app.queue('q').work(work, { concurrency: 5, attempts: 100 });
      if (life < 5) await expect.poll(() => app.client.state, PATIENT).toBe('closed');
    }
    await untilEmpty(queue);
    expect(await queue.failed()).toMatchObject([
      { value: 'bad', attempts: 4, failure: { reason: 'crashed' } },
    ]);
    expect(done).toEqual(new Set([0, 1, 3, 4]));
  });
});
