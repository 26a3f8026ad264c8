import { expect, it } from 'vitest';
import { joinCluster } from '../../src/app/index.ts';
import { gate } from './replicas.ts';

it('lets a singleton and a cron run await their own stop', async () => {
  await using app = await joinCluster({ dataDir: ':memory:', log: false, closeOnSignals: false });
  const singleton = app.singleton('once', (): Promise<void> => singleton.stop());
  await expect.poll(() => singleton.state).toBe('stopped');

  const stopped = gate();
  const job = app.cron('once', '@yearly', (): Promise<void> =>
    job.stop().then(() => stopped.open()),
  );
  await job.runNow();
  await stopped.opened;
  await expect.poll(() => job.status()).toMatchObject({ totals: { succeeded: 1 } });
});
