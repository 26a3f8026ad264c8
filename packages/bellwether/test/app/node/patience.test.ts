import { once } from 'node:events';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type App, joinCluster, type JoinOptions } from '../../../src/app/index.ts';
import { startTestServer } from '../../../src/testing.ts';
import { scratchDirectory } from '../../support/scratch.ts';
import { itemsOf, numbers, PATIENT, untilStatus } from '../queues/support.ts';
import { errorsOf, gate, untilAborted } from '../replicas.ts';
import { linkedHosts } from './linked-replicas.ts';

const QUIET = { closeOnSignals: false, log: false } as const;
const SHORT = { ...QUIET, sessionTimeoutMs: 1_000 };

const block = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

async function join(options: JoinOptions = {}): Promise<App> {
  const app = await joinCluster({ dataDir: ':memory:', ...QUIET, ...options });
  onTestFinished(() => app.close());
  return app;
}

/** A cron run, a queue item and perhaps a singleton, which last until `finish`. */
function longWork(count: 2 | 3) {
  const end = gate();
  const runs: { readonly signal: AbortSignal; readonly isHeld: boolean }[] = [];
  const work = (run: (typeof runs)[number]) => {
    runs.push(run);
    return Promise.race([end.opened, untilAborted(run.signal)]);
  };
  const declare = (app: App) => {
    if (count === 3) app.singleton('s', work);
    app.queue('q').work(work);
    return app.cron('c', '@yearly', work);
  };
  return {
    runs,
    declare,
    async start(app: App) {
      const job = declare(app);
      await Promise.all([job.runNow(), app.queue('q').put(1)]);
      await expect.poll(() => runs, PATIENT).toHaveLength(count);
      return async (): Promise<void> => {
        await app.counter('c').add();
        expect(runs.map((it) => it.isHeld && !it.signal.aborted)).toEqual(Array(count).fill(true));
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
          : { app: await join(SHORT) };
      const [errors, states] = [errorsOf(app), [] as string[]];
      const finish = await longWork(3).start(app);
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

it.for(['replicas', 'servers'])(
  'by default, a blocked event loop costs no hold with %s',
  { timeout: 60_000 },
  async (mode, test) => {
    const startReplicas = async () => {
      const hosts = await linkedHosts(3, test);
      const [first] = await Promise.all([0, 1, 2].map((host) => hosts.start(host, QUIET)));
      await expect.poll(() => first!.backend.failuresTolerated, PATIENT).toBe(1);
      return first!.app;
    };
    const connect = async () => {
      const server = await startTestServer();
      onTestFinished(() => server.stop());
      return join({ servers: server.connectString });
    };
    const app = await (mode === 'replicas' ? startReplicas() : connect());
    const finish = await longWork(3).start(app);
    await app.lock('l').use((hold) => {
      block(6_000);
      expect(hold.isHeld).toBe(true);
    });
    // The next hold has all of its time again.
    const { forLocks } = app.context.patience;
    const leftMs = () => forLocks.sessionSafeUntilMs - forLocks.runtime.nowMs();
    expect(await app.lock('l').use(leftMs)).toBeGreaterThan(30_500);
    await finish();
  },
);

describe('a job', { timeout: 60_000 }, () => {
  it("outlasts a partition that ends its replica's first session", async (test) => {
    const hosts = await linkedHosts(3, test);
    const [a, b] = await Promise.all([0, 1, 2].map((host) => hosts.start(host, QUIET)));
    const work = longWork(2);
    const finish = await work.start(a!.app);
    const idle = a!.app.cron('idle', '@yearly', () => undefined);
    await expect.poll(() => idle.status(), PATIENT).toMatchObject({ runsOn: a!.app.replica });
    const quick = await a!.app.lock('quick').acquire();
    hosts.cutOff(0);
    await expect.poll(() => b!.app.members.get(a!.app.replica.id), PATIENT).toBeUndefined();
    work.declare(b!.app);
    await b!.app.lock('quick').use(() => expect(quick.isHeld).toBe(false));
    const released = quick.release();
    // A cron job between its runs does not wait.
    const ran = gate();
    await b!.app.cron('idle', '@yearly', () => ran.open()).runNow();
    await ran.opened;
    hosts.heal();
    await once(a!.app.client, 'connected');
    await released;
    await finish();
  });

  it('moves as soon as its killed replica has restarted', async (test) => {
    const hosts = await linkedHosts(3, test);
    const options = { sessionTimeoutMs: 60_000, drainTimeoutMs: 1 };
    const [a] = await Promise.all([0, 1, 2].map((host) => hosts.start(host, options)));
    const work = longWork(2);
    await work.start(a!.app);
    await a!.kill();
    work.declare((await hosts.start(0, options)).app);
    await expect.poll(() => work.runs, PATIENT).toHaveLength(4);
  });

  it('and a lock move soon after a restart of all replicas', async (test) => {
    const hosts = await linkedHosts(3, test);
    const directory = scratchDirectory();
    const optionsOf = (host: number) => ({
      sessionTimeoutMs: 60_000,
      dataDir: `${directory}/${host}`,
    });
    const startAll = () => Promise.all([0, 1, 2].map((it) => hosts.start(it, optionsOf(it))));
    const before = await startAll();
    await before[0]!.app.lock('l').acquire();
    await Promise.all(before.map((it) => it.kill()));
    const [, other] = await startAll();
    expect(await other!.app.lock('l').use(() => 'moved', { timeoutMs: 20_000 })).toBe('moved');
  });

  it('runs once with servers, although its functions block the event loop together', async () => {
    const server = await startTestServer();
    onTestFinished(() => server.stop());
    const queue = (await join({ servers: server.connectString })).queue<number>('q');
    const effects: number[] = [];
    await queue.putMany(itemsOf(numbers(11)));
    await queue.use(({ value, signal }) => {
      block(5_500);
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
