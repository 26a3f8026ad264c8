import { describe, expect, it } from 'vitest';
import { factsOf, keyTextOf } from '../../../src/objects/queues/layout.ts';
import { gate, useReplicas } from '../replicas.ts';
import { drain, numbers, PATIENT, untilEmpty, untilStatus } from './support.ts';

const replicas = useReplicas();
const LATEST = { key: 'doc.1', replace: true };

it('a put tells whether it has added its item', async () => {
  const queue = (await replicas.join('a')).queue('q');
  const added = [
    await queue.put(1),
    await queue.put(2, { key: 'k' }),
    await queue.put(3, { key: 'k' }),
  ];
  expect(added).toEqual([true, true, false]);
  await expect(queue.put(4, { replace: true })).rejects.toThrow('replace needs a key');
});

it.each([
  ['entry-100-kdoc%2E1.r1-0000000007', { id: '7', replaces: 1 }],
  ['entry-100-kdoc%2E1.r1.w500-0000000007', { id: '7', replaces: 1, waitMs: 500 }],
  ['001799999999999-100-i7.kdoc%2E1.r1.p1799999999499.w500', { id: '7', replaces: 1 }],
  ['entry-100-kdoc%2E1-0000000007', { id: '7' }],
])('reads the stored name %s', (name, facts) => {
  expect([factsOf(name), keyTextOf(name)]).toMatchObject([{ key: 'doc.1', ...facts }, 'doc%2E1']);
});

describe('replace', { timeout: 30_000 }, () => {
  it('keeps only the latest put waiting behind a run', async () => {
    const apps = await Promise.all(['a', 'b'].map((name) => replicas.join(name)));
    const [runs, end] = [[] as unknown[], gate()];
    for (const app of apps)
      app.queue('q').work(({ value }) => (runs.push(value), end.opened), { concurrency: 5 });
    const queue = apps[0]!.queue('q');
    await queue.put(0, { key: LATEST.key });
    await untilStatus(queue, { running: 1 });
    for (const value of [1, 2, 3]) expect(await queue.put(value, LATEST)).toBe(true);
    await queue.put('other');
    await untilStatus(queue, { running: 2, waiting: 1 });
    end.open();
    await untilEmpty(queue);
    await queue.put(4, LATEST);
    await untilEmpty(queue);
    expect(runs).toEqual([0, 'other', 3, 4]);
  });

  it('takes the place of a delayed item and of a retry, and can be cancelled', async () => {
    const queue = (await replicas.join('a')).queue('q');
    const runs: unknown[] = [];
    const work = ({ value }: { value: unknown }): void => {
      runs.push(value);
      if (value === 'bad') throw new Error('bad');
    };
    queue.work(work, { backoffMs: 3_600_000 });
    await queue.put('tomorrow', { ...LATEST, delayMs: 86_400_000 });
    await untilStatus(queue, { delayed: 1, waiting: 0 });
    await queue.put('bad', LATEST);
    await untilStatus(queue, { delayed: 1, waiting: 0, totals: { failedRuns: 1 } });
    await queue.put('soon', { ...LATEST, delayMs: 20 });
    await expect.poll(() => runs, PATIENT).toEqual(['bad', 'soon']);
    await untilEmpty(queue);
    await queue.put('never', { ...LATEST, delayMs: 86_400_000 });
    expect([await queue.cancel(LATEST.key), await queue.size()]).toEqual([true, 0]);
  });

  it('keeps the place of the item that it replaces', async () => {
    const queue = (await replicas.join('a')).queue('q');
    await queue.putMany([
      { value: 'old', ...LATEST },
      { value: 'other' },
      { value: 'new', ...LATEST },
    ]);
    await queue.pause();
    await queue.tryTake();
    await untilStatus(queue, { waiting: 2 });
    await queue.resume();
    expect(await drain(queue)).toEqual(['new', 'other']);
  });

  it('leaves one item for a consumer that comes later', async () => {
    const queue = (await replicas.join('a')).queue('q');
    await queue.putMany(numbers(500).map((value) => ({ value, ...LATEST })));
    expect(await drain(queue)).toEqual([499]);
  });
});

it.for(['forgetKey', 'replace'])(
  'with %s, no run of a key overlaps or follows a later one',
  { timeout: 60_000 },
  async (way) => {
    const apps = await Promise.all(['a', 'b', 'c'].map((name) => replicas.join(name)));
    const [running, stored, faults] = [
      new Set<string>(),
      new Map<string, number>(),
      [] as string[],
    ];
    for (const app of apps) {
      const queue = app.queue<number>('q');
      queue.work(
        async ({ key = '', value, attempt }) => {
          if (running.has(key)) faults.push(`${key} runs twice`);
          running.add(key);
          if (way === 'forgetKey' && attempt === 1) await queue.forgetKey(key);
          for (const _ of numbers(value % 3)) await app.counter('work').add();
          running.delete(key);
          if (value % 4 === 1 && attempt === 1) throw new Error('once');
          if (value < (stored.get(key) ?? 0)) faults.push(`${key} went back to ${value}`);
          stored.set(key, value);
        },
        { concurrency: 10, backoffMs: 5 },
      );
    }
    const queue = apps[0]!.queue<number>('q');
    const edit = async (key: string): Promise<void> => {
      for (const value of numbers(10)) {
        const put = () => queue.put(value, { key, replace: way === 'replace' });
        await expect.poll(put, { ...PATIENT, interval: 1 }).toBe(true);
      }
    };
    await Promise.all(numbers(20).map((at) => edit(`doc${at}`)));
    await untilEmpty(queue);
    expect([faults, [...stored.values()]]).toEqual([[], Array(20).fill(9)]);
  },
);
