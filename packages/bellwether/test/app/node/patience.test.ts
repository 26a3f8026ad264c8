import { once } from 'node:events';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type App, joinCluster, type JoinOptions } from '../../../src/app/index.ts';
import { startTestServer } from '../../../src/testing.ts';
import { itemsOf, numbers, PATIENT, untilStatus } from '../queues/support.ts';
import { errorsOf, gate, untilAborted } from '../replicas.ts';
import { linkedHosts } from './linked-replicas.ts';

/** The first session is short, so that a short fault ends it. */
const SHORT = { sessionTimeoutMs: 1_000, closeOnSignals: false, log: false } as const;

const block = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

async function join(options: JoinOptions = {}): Promise<App> {
  const app = await joinCluster({ dataDir: ':memory:', ...SHORT, ...options });
  onTestFinished(() => app.close());
  return app;
}

/** A cron run, a queue item and a singleton, which last until `finish`. */
function longWork(patient: boolean) {
  const end = gate();
  const runs: { readonly signal: AbortSignal; isHeld(): boolean }[] = [];
  const work = (run: (typeof runs)[number]) => {
    runs.push(run);
    return Promise.race([end.opened, untilAborted(run.signal)]);
  };
  const declare = (app: App) => {
    app.singleton('s', work, { patient });
    app.queue('q').work(work);
    return app.cron('c', '@yearly', work);
  };
  return {
    runs,
    declare,
    async start(app: App) {
      const job = declare(app);
      await Promise.all([job.runNow(), app.queue('q').put(1)]);
      await expect.poll(() => runs, PATIENT).toHaveLength(3);
      return async (): Promise<void> => {
        await app.counter('c').add();
        expect(runs.map((it) => it.isHeld() && !it.signal.aborted)).toEqual([true, true, true]);
        end.open();
        await untilStatus(app.queue('q'), { totals: { done: 1, failedRuns: 0 } });
        await expect
          .poll(() => job.status(), PATIENT)
          .toMatchObject({ totals: { succeeded: 1, interrupted: 0 } });
      };
    },
  };
}

describe('a lone process', { timeout: 60_000 }, () => {
  it.for(['without', 'with'])(
    '%s discovery loses no hold to a blocked event loop',
    async (mode, test) => {
      const { app } =
        mode === 'with'
          ? await (await linkedHosts(1, test)).start(0, SHORT)
          : { app: await join() };
      const [errors, states] = [errorsOf(app), [] as string[]];
      const finish = await longWork(false).start(app);
      app.client.on('state', (state) => states.push(state));
      await app.lock('l').use(async () => {
        const writing = app.client.create('/in-flight');
        block(2_500);
        await writing;
        await finish();
      });
      expect([errors, states]).toEqual([[], []]);
    },
  );
});

describe('work that is patient', { timeout: 60_000 }, () => {
  it("outlasts a partition that ends its replica's first session", async (test) => {
    const hosts = await linkedHosts(3, test);
    const [a, b] = await Promise.all([0, 1, 2].map((host) => hosts.start(host, SHORT)));
    const work = longWork(true);
    const finish = await work.start(a!.app);
    const idle = a!.app.cron('idle', '@yearly', () => undefined);
    await expect.poll(() => idle.status(), PATIENT).toMatchObject({ runsOn: a!.app.replica });
    const quick = await a!.app.lock('quick').acquire();
    const slow = await a!.app.lock('slow', { patient: true }).acquire();
    hosts.cutOff(0);
    await expect.poll(() => b!.app.members.get(a!.app.replica.id), PATIENT).toBeUndefined();
    work.declare(b!.app);
    await b!.app.lock('quick').use(() => expect(quick.isHeld).toBe(false));
    // A cron job between its runs does not wait.
    const ran = gate();
    await b!.app.cron('idle', '@yearly', () => ran.open()).runNow();
    await ran.opened;
    hosts.heal();
    await once(a!.app.client, 'connected');
    expect([slow.isHeld, await b!.app.lock('slow').tryAcquire()]).toEqual([true, undefined]);
    await slow.release();
    await finish();
  });

  it('moves as soon as its killed replica has restarted', async (test) => {
    const hosts = await linkedHosts(3, test);
    const options = { patienceMs: 60_000, drainTimeoutMs: 1 };
    const [a] = await Promise.all([0, 1, 2].map((host) => hosts.start(host, options)));
    const work = longWork(true);
    await work.start(a!.app);
    await a!.kill();
    work.declare((await hosts.start(0, options)).app);
    await expect.poll(() => work.runs, PATIENT).toHaveLength(6);
  });

  it('runs once with servers, although its functions block the event loop together', async () => {
    const server = await startTestServer();
    onTestFinished(() => server.stop());
    const queue = (await join({ servers: server.connectString })).queue<number>('q');
    const effects: number[] = [];
    await queue.putMany(itemsOf(numbers(11)));
    await queue.use(({ value, signal }) => {
      block(1_500);
      signal.throwIfAborted();
      effects.push(value);
    });
    const work = async ({ value, signal }: { value: number; signal: AbortSignal }) => {
      await new Promise(setImmediate);
      block(150);
      effects.push(value);
      await queue.size({ signal });
    };
    queue.work(work, { concurrency: 10 });
    await untilStatus(queue, { totals: { done: 11, failedRuns: 0 } });
    expect(effects).toEqual(numbers(11));
  });
});
