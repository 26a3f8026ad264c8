import { expect, it, vi } from 'vitest';
import { joinCluster } from '../../../src/app/index.ts';
import { numbers, untilEmpty } from './support.ts';

it('a queue that has filled the memory quota is drained, with retries and failures', async () => {
  await using app = await joinCluster({
    dataDir: ':memory:',
    memoryQuotaBytes: 2 ** 22,
    log: false,
  });
  const queue = app.queue<string>('q');
  let count = 0;
  for (const length of [999_000, 5_000, 1]) {
    const fill = async (): Promise<void> => {
      for (; ; count++)
        await queue.put('x'.repeat(length), { key: String(count), delayMs: count % 2 });
    };
    await expect(fill()).rejects.toMatchObject({ code: 'quotaExceeded' });
  }
  const worker = queue.work(() => Promise.reject(new Error('no')), {
    concurrency: 300,
    attempts: 2,
    backoffMs: 0,
  });
  await untilEmpty(queue);
  await worker.stop();
  expect(await queue.retryFailed('all')).toBe(count);
  queue.work(() => undefined, { concurrency: 300 });
  await untilEmpty(queue);
  await queue.put('x'.repeat(999_000));
}, 60_000);

it.for([
  ['one transaction', 200, () => 1_000],
  ['large items', 30, () => 50_000],
  ['small items', 3_000, () => 1],
  ['items of many sizes', 1_000, (at: number) => (at * 37) % 700],
] as const)(
  'putMany adds all or nothing at the quota: %s',
  { timeout: 60_000 },
  async ([, count, lengthOf]) => {
    await using app = await joinCluster({
      dataDir: ':memory:',
      memoryQuotaBytes: 2 ** 22,
      log: false,
    });
    const queue = app.queue<string>('q');
    const itemsIn = (call: number) =>
      numbers(count).map((at) => ({ value: 'x'.repeat(lengthOf(at)), key: `${call}-${at}` }));
    let calls = 0;
    const fill = async (): Promise<void> => {
      for (; ; calls++) await queue.putMany(itemsIn(calls));
    };
    await expect(fill()).rejects.toMatchObject({ code: 'quotaExceeded', indeterminate: false });
    expect(calls).toBeGreaterThan(1);
    expect(await queue.size()).toBe(calls * count);
    expect(await queue.putMany(itemsIn(0))).toEqual({ added: 0, duplicates: count });
  },
);

it('putMany names the items that it has added if the room runs out midway', async () => {
  await using app = await joinCluster({
    dataDir: ':memory:',
    memoryQuotaBytes: 2 ** 21,
    log: false,
  });
  const queue = app.queue<[number, string]>('q');
  await queue.put([0, ''], { key: '0' });
  // As on a server that does not know the query.
  vi.spyOn(app.client, 'sync').mockResolvedValueOnce();
  const error = await queue
    .putMany(numbers(300).map((at) => ({ value: [at, 'x'.repeat(10_000)], key: String(at) })))
    .catch((it: unknown) => it);
  expect(error).toMatchObject({ code: 'quotaExceeded', indeterminate: false, retryable: false });
  const stored = new Set<number>();
  queue.work(({ value }) => stored.add(value[0]), { concurrency: 100 });
  await untilEmpty(queue);
  const outcomes = numbers(300).map((at) => (stored.has(at) ? 'added' : 'failed') as string);
  expect(error).toMatchObject({ outcomes: outcomes.with(0, 'duplicate') });
});
