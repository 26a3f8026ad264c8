import { expect, it, onTestFinished } from 'vitest';
import { joinCluster } from '../../src/app/index.ts';

it('refuses more data at the quota, while everything else goes on', async () => {
  const app = await joinCluster({
    dataDir: ':memory:',
    memoryQuotaBytes: 2 ** 20,
    log: false,
    closeOnSignals: false,
  });
  onTestFinished(() => app.close());
  const errors: unknown[] = [];
  app.on('error', (error) => errors.push(error));
  const map = app.map<string>('cache');
  const queue = app.queue<string>('mail');
  await queue.put('first');
  for (const length of [100_000, 5_000, 1]) {
    const fill = async (): Promise<void> => {
      for (let i = 0; i < 1_000; i++) await map.set(`${length}-${i}`, 'x'.repeat(length));
    };
    await expect(fill()).rejects.toMatchObject({ code: 'quotaExceeded' });
  }
  await expect(queue.put('x'.repeat(300_000))).rejects.toMatchObject({ code: 'quotaExceeded' });

  await new Promise<void>((resolve) => {
    app.singleton('worker', ({ signal }) => {
      resolve();
      return new Promise<void>((stop) => signal.addEventListener('abort', () => stop()));
    });
  });
  await new Promise<void>((resolve) => void app.cron('report', '* * * * * *', () => resolve()));
  expect(await app.lock('invoice').use(() => 'held')).toBe('held');
  expect(await app.counter('visits').add(1)).toBe(1);
  expect(await queue.use(({ value }) => value)).toBe('first');
  await map.set('100000-0', 'y'.repeat(100_000));

  await map.delete('100000-1');
  await map.set('new', 'x'.repeat(10_000));
  expect(errors).toEqual([]);
}, 30_000);

it('stops the objects that grow, names the option, and keeps room for the small ones', async () => {
  const memoryQuotaBytes = 2 ** 22;
  await using app = await joinCluster({
    dataDir: ':memory:',
    memoryQuotaBytes,
    log: false,
    closeOnSignals: false,
  });
  const value = 'x'.repeat(50_000);
  let count = 0;
  const fill = async (add: () => Promise<unknown>): Promise<void> => {
    for (; ; count++) await add();
  };
  const fillMap = (name: string) => fill(() => app.map(name).set(String(count), value));
  const refusal = await fillMap('cache').catch(String);
  await app.queue('mail').put(value, { key: 'welcome' });
  expect(refusal).toMatch(/maps\/cache.*memoryQuotaBytes/);
  await expect(fill(() => app.queue('backlog').put(value))).rejects.toThrow(/memoryQuotaBytes/);
  await app.map('sessions').set('anna', value);
  await expect(app.map('cache').set('more', value)).rejects.toThrow(/quota/);
  await expect(app.client.create(`${app.root}/own`, value)).rejects.toThrow(/quota/);

  for (let i = 0; i < 10; i++) await expect(fillMap(`map ${i}`)).rejects.toThrow(/quota/);
  expect(count * value.length).toBeLessThan(1.25 * memoryQuotaBytes);
  expect(await app.lock('invoice').use(() => 'held')).toBe('held');
}, 30_000);

it('rejects a quota that is not a number of bytes', async () => {
  await expect(joinCluster({ memoryQuotaBytes: -1 })).rejects.toThrow(/memoryQuotaBytes: must be/);
});
