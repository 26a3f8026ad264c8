import { expect, it, onTestFinished } from 'vitest';
import { joinCluster, type JoinOptions } from '../../src/app/index.ts';

async function join(options: JoinOptions = {}) {
  const log = { info() {}, warn() {}, error() {} };
  const app = await joinCluster({
    dataDir: ':memory:',
    name: 'reloaded',
    log,
    closeOnSignals: false,
    ...options,
  });
  onTestFinished(() => app.close());
  return app;
}

it('gives a second call the open application, or an error if its options differ', async () => {
  const [first, second] = await Promise.all([join(), join()]);
  expect(second).toBe(first);
  await expect(join({ failFast: true })).rejects.toThrow(/open .* with another failFast/);
  expect(await join({ replicaName: 'further' })).not.toBe(first);
  void first.close();
  const next = await join({ failFast: true });
  expect([next === first, await next.counter('c').add()]).toEqual([false, 1]);
});

it('replaces the jobs and workers that are declared again', async () => {
  const seen: string[] = [];
  const load = async (version: number) => {
    const app = await join();
    app.singleton('mailer', ({ signal }) => {
      seen.push(`mailer ${version}`);
      signal.addEventListener('abort', () => seen.push(`end of mailer ${version}`));
    });
    app.queue('mail').work(() => seen.push(`worker ${version}`));
    return { app, job: app.cron('report', '@yearly', () => seen.push(`cron ${version}`)) };
  };
  await load(1);
  await expect.poll(() => seen).toEqual(['mailer 1']);
  const { app, job } = await load(2);
  await expect.poll(() => seen).toEqual(['mailer 1', 'end of mailer 1', 'mailer 2']);
  await Promise.all([job.runNow(), app.queue('mail').putMany([{ value: 1 }, { value: 2 }])]);
  await expect.poll(() => seen.slice(3).toSorted()).toEqual(['cron 2', 'worker 2', 'worker 2']);
  expect(() => app.singleton('mailer', () => undefined)).toThrow(/already declared/);
});
