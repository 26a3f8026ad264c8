/* Replicas without disks that all stop, beside processes that do not. */
import { findFreePortBlock } from '@bellwether/testbed';
import { describe, expect, it, type TestContext } from 'vitest';
import {
  type App,
  connectToCluster,
  joinCluster,
  type JoinOptions,
} from '../../../src/app/index.ts';
import { PATIENT } from '../queues/support.ts';
import { gate } from '../replicas.ts';

async function optionsFor(hosts: number): Promise<JoinOptions> {
  const port = await findFreePortBlock(2 * hosts);
  const discovery = Array.from({ length: hosts }, (_, at) => `localhost:${port + 2 * at}`);
  return {
    discovery,
    dataDir: ':memory:',
    secret: 'a secret of enough characters',
    closeOnSignals: false,
    log: false,
  };
}

async function opened(test: TestContext, opening: Promise<App>): Promise<App> {
  const app = await opening;
  test.onTestFinished(() => app.close());
  return app;
}

describe.concurrent('a restart of all replicas', { timeout: 60_000 }, () => {
  it("ends a script's holds before the next cluster grants them", async (test) => {
    const options = { ...(await optionsFor(1)), sessionTimeoutMs: 60_000 };
    const first = await opened(test, joinCluster(options));
    const script = await opened(test, connectToCluster(options));
    const hold = await script.lock('l').acquire();
    await first.close();
    const second = await opened(test, joinCluster(options));
    expect(await second.lock('l').use(() => [hold.isHeld, hold.signal.aborted])).toEqual([
      false,
      true,
    ]);
    expect(await script.lock('l').use((it) => it.isHeld)).toBe(true);
    await script.close();
  });

  it('does not make a script repeat a tick', async (test) => {
    const options = await optionsFor(1);
    const first = await opened(test, joinCluster(options));
    const script = await opened(test, connectToCluster(options));
    const ticks: number[] = [];
    script.cron('c', '* * * * * *', ({ scheduledAt }) => ticks.push(scheduledAt.getTime()));
    await test.expect.poll(() => ticks.length, PATIENT).toBeGreaterThan(0);
    await first.close();
    const { length } = ticks;
    await opened(test, joinCluster(options));
    await test.expect.poll(() => ticks.length, PATIENT).toBeGreaterThan(length);
    await script.close();
    expect(ticks).toEqual([...new Set(ticks)]);
  });

  it('keeps the state if a successor starts just after the last one was told to stop', async (test) => {
    const options = await optionsFor(2);
    const warned = gate();
    const warn = (line: string) => void (line.includes('the last replica') && warned.open());
    const log = { info() {}, error() {}, warn };
    let count = 0;
    const start = () => opened(test, joinCluster({ ...options, log, replicaName: `${++count}` }));
    const [one, two] = await Promise.all([start(), start()]);
    await two.map('m').set('kept', true);
    await one.close();
    const closed = two.close();
    await warned.opened;
    expect((await start()).map('m').get('kept')).toBe(true);
    await closed;
  });
});
