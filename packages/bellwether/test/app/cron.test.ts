import { createTask } from 'node-cron';
import { describe, expect, it, vi } from 'vitest';
import { nodeCronCoordinator } from '../../src/objects/adapters/node-cron.ts';
import type { App } from '../../src/app/app.ts';
import { openContext } from '../../src/objects/context.ts';
import type { CronContext, CronFunction } from '../../src/objects/jobs/cron-run.ts';
import { CronJob, type CronOptions } from '../../src/objects/jobs/cron.ts';
import { Roles } from '../../src/objects/jobs/roles.ts';
import { errorsOf, gate, loseReply, untilAborted, useReplicas } from './replicas.ts';

const replicas = useReplicas();
const SECONDLY = '* * * * * *';
const HOUR = 3_600_000;

/**
 * Declares an hourly job on a replica whose clock shows 00:00 at that moment, and `nowMs` from then
 * on. So the ticks up to `nowMs` are due at once.
 */
function declareAt(app: App, nowMs: number, work: CronFunction, given: CronOptions = {}) {
  const errors: unknown[] = [];
  const warnings: string[] = [];
  const { client, root, replica } = app;
  const context = openContext({
    client,
    root,
    replica,
    reportError: (e) => errors.push(e),
    warn: (text) => warnings.push(text),
  });
  const roles = new Roles({ ...app.context, ...context }, 'cron');
  const options = { catchUpMs: Infinity, ...given };
  let timeMs = 0;
  const job = new CronJob(
    roles,
    { name: 'job', expression: '@hourly', work, options },
    () => timeMs,
  );
  timeMs = nowMs;
  return {
    job,
    errors,
    warnings,
    setTime: (ms: number) => (timeMs = ms),
    close: () => roles.close(),
  };
}

/** Stores the state of an hourly job that has been scheduled since 00:00. */
async function joinWithHistory(name: string): Promise<App> {
  const app = await replicas.join(name);
  const { job, close } = declareAt(app, 0, () => undefined);
  const read = (): Promise<number | undefined> =>
    app.client.exists(`${app.root}/crons/job`).then((stat) => stat?.version);
  await expect.poll(read).toBe(1);
  expect(await job.status()).toMatchObject({ lastRun: undefined, nextRunAt: new Date(HOUR) });
  await close();
  return app;
}

const hourOf = ({ scheduledAt }: CronContext): number => scheduledAt.getTime() / HOUR;

describe('a cron job', () => {
  it('runs each tick once across a close, which waits for the run, and shows its status', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    const runs: CronContext[] = [];
    const done = gate();
    a.cron('job', SECONDLY, (run) => (runs.push(run), done.opened), { overlap: 'wait' });
    await expect.poll(() => runs.length).toBe(1);
    const errors = errorsOf(b);
    const job = b.cron('job', SECONDLY, (run) => (runs.push(run), Promise.reject(new Error('no'))));
    const closing = a.close();
    expect((await job.status()).lastRun).toMatchObject({ outcome: 'running', replica: a.replica });
    expect(runs[0]!.signal.aborted).toBe(false);
    done.open();
    await closing;
    await expect.poll(async () => (await job.status()).lastRun?.error).toBe('no');
    const [first, second] = runs as [CronContext, CronContext];
    expect(second.scheduledAt.getTime() - first.scheduledAt.getTime()).toBe(1000);
    expect(second.fencingToken).toBeGreaterThan(first.fencingToken);
    expect(await job.status()).toMatchObject({ runsOn: b.replica, timeZone: 'UTC' });
    expect(errors[0]).toBe('cron "job": no');
  });

  it('catches up, runs a tick once when its claim loses the reply, and reports a slow clock', async () => {
    const [a, b, c] = [
      await joinWithHistory('a'),
      await replicas.join('b'),
      await replicas.join('c'),
    ];
    const hours: number[] = [];
    const work = (run: CronContext): number => hours.push(hourOf(run));
    const wasLost = loseReply(a.client, /outcome\W+running/);
    const ahead = declareAt(a, 3 * HOUR, work);
    await expect.poll(() => hours).toEqual([1, 2, 3]);
    await ahead.close();
    const behind = declareAt(b, 2 * HOUR, work);
    await expect.poll(async () => (await behind.job.status()).runsOn).toEqual(b.replica);
    await expect.poll(() => behind.errors).toMatchObject([{ code: 'CLOCK_SKEW' }]);
    await behind.close();
    const right = declareAt(c, 4 * HOUR, work);
    await expect.poll(() => hours).toEqual([1, 2, 3, 4]);
    await right.close();
    expect([wasLost(), ahead.errors, behind.errors.length]).toEqual([true, [], 1]);
  });

  it.each(['skip', 'wait'] as const)(
    'with overlap: %s, loses no tick to a slow claim',
    async (overlap) => {
      const app = await joinWithHistory('a');
      const hours: number[] = [];
      const wasLost = loseReply(app.client, /outcome\W+running/, () => setTime(3 * HOUR));
      const { setTime, close } = declareAt(app, HOUR, (run) => hours.push(hourOf(run)), {
        overlap,
      });
      await expect.poll(() => hours).toEqual([1, 2, 3]);
      await close();
      expect(wasLost()).toBe(true);
    },
  );

  it.each([
    [true, [1], 'interrupted'],
    [undefined, [1, 2], 'succeeded'],
  ] as const)(
    'with atMostOnce: %s, after a lost session',
    async (atMostOnce, expected, outcome) => {
      const app = await joinWithHistory('a');
      const attempts: number[] = [];
      const work = async ({ attempt, signal }: CronContext): Promise<void> => {
        if (attempts.push(attempt) === 1) await untilAborted(signal);
      };
      const { job, errors, close } = declareAt(app, HOUR, work, { atMostOnce });
      await expect.poll(() => attempts).toEqual([1]);
      await replicas.server.expireSession(app.client);
      await expect.poll(async () => (await job.status()).lastRun?.outcome).toBe(outcome);
      await close();
      expect([attempts, errors]).toEqual([expected, []]);
    },
  );

  it('runs the latest tick that an outage has missed, and the latest that a run has', async () => {
    const app = await joinWithHistory('a');
    const hours: number[] = [];
    const work = (run: CronContext): number => (hours.push(hourOf(run)), setTime(8.5 * HOUR));
    const { setTime, close } = declareAt(app, 5.5 * HOUR, work, { catchUpMs: undefined });
    await expect.poll(() => hours).toEqual([5, 8]);
    await close();
  });

  it('overlaps runs if allowed, and aborts them when their time to stop has run out', async () => {
    const app = await joinWithHistory('a');
    const runs: CronContext[] = [];
    const work = (run: CronContext): Promise<void> => (runs.push(run), untilAborted(run.signal));
    const { errors, close } = declareAt(app, 40 * HOUR, work, {
      overlap: 'allow',
      stopTimeoutMs: 20,
    });
    await expect.poll(() => runs.length).toBe(32);
    await close();
    expect(runs.filter((run) => run.signal.aborted && !run.isHeld)).toHaveLength(32);
    expect(errors).toMatchObject([{ code: 'TIMED_OUT' }]);
  });

  it('reports a run that hangs, lets it clean up, and reports the interruption', async () => {
    const app = await joinWithHistory('a');
    let wasHeld = false;
    const work = async (run: CronContext): Promise<void> => {
      first.setTime(3 * HOUR);
      await untilAborted(run.signal);
      await app.client.sync(app.root);
      wasHeld = run.isHeld;
    };
    const first = declareAt(app, HOUR, work, { stopTimeoutMs: 20 });
    await expect.poll(() => first.errors.join()).toContain('02:00:00.000Z is held up');
    expect((await first.job.status()).overdueMs).toBe(HOUR);
    await first.close();
    expect(wasHeld).toBe(true);
    const next = declareAt(app, HOUR, () => undefined, { atMostOnce: true });
    await expect.poll(() => next.warnings.join()).toContain('01:00:00.000Z was interrupted');
    await expect.poll(async () => (await next.job.status()).totals.interrupted).toBe(1);
    await next.close();
  });

  it('repeats a tick after any number of stops', async () => {
    const options = { stopTimeoutMs: 1 };
    for (const attempt of [1, 2, 3, 4, 5]) {
      const app = await replicas.join('a');
      const started = gate<CronContext>();
      const job = app.cron(
        'job',
        '@yearly',
        (run) => (started.open(run), untilAborted(run.signal)),
        options,
      );
      if (attempt === 1) await job.runNow();
      expect(await started.opened).toMatchObject({ attempt });
      await app.close();
    }
  });

  it('records a run that reaches its end after a lost session', async () => {
    const app = await replicas.join('a');
    const job = app.cron('job', '@yearly', () => replicas.server.expireSession(app.client));
    await job.runNow().catch(() => undefined);
    await expect
      .poll(() => job.status(), { timeout: 20_000 })
      .toMatchObject({ totals: { succeeded: 1, interrupted: 0 } });
  });

  it('continues after a run that times out and ignores its signal', async () => {
    const app = await joinWithHistory('a');
    const runs: CronContext[] = [];
    const work = (run: CronContext): unknown => runs.push(run) === 1 && gate().opened;
    const { job, errors, close } = declareAt(app, 2 * HOUR, work, { timeoutMs: 20 });
    await expect
      .poll(() => job.status())
      .toMatchObject({
        totals: { failed: 1, succeeded: 1 },
        lastSuccessAt: new Date(2 * HOUR),
        lastFailure: { replica: 'a', message: expect.stringContaining('within 20 ms') as string },
      });
    expect(runs.map((run) => run.isHeld)).toEqual([false, true]);
    expect(errors).toEqual([runs[0]!.signal.reason]);
    await close();
  });

  it.each([
    ['skip', 1002],
    ['wait', 1001],
  ] as const)('with overlap: %s, counts missed and overrun ticks', async (overlap, skipped) => {
    const app = await joinWithHistory('a');
    const work = (): number => setTime(1003 * HOUR);
    const { job, warnings, setTime, close } = declareAt(app, 1000 * HOUR, work, {
      catchUpMs: 1_000,
      overlap,
    });
    await expect
      .poll(async () => (await job.status()).totals)
      .toMatchObject({ skipped, succeeded: 1003 - skipped });
    expect(warnings).toEqual([expect.stringContaining('and 998 more were skipped')]);
    await close();
  });

  it('drops ticks during a pause, and runs once on request even if a reply is lost', async () => {
    const app = await joinWithHistory('a');
    const hours: number[] = [];
    const { job, errors, setTime, close } = declareAt(app, 0, (run) => hours.push(hourOf(run)));
    await job.pause();
    setTime(2.5 * HOUR);
    const wasLost = loseReply(app.client, /isRequested\W+true/);
    await job.runNow();
    await expect
      .poll(() => job.status())
      .toMatchObject({ isPaused: true, totals: { succeeded: 1, skipped: 0 } });
    await job.resume();
    setTime(3 * HOUR);
    await job.resume();
    await expect.poll(() => hours).toEqual([expect.closeTo(2.5), 3]);
    await close();
    expect([wasLost(), errors]).toEqual([true, []]);
  });

  it('merges the requests that arrive during a run into one further run', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    const done = gate();
    let runs = 0;
    const jobs = [a, b].map((app) => app.cron('job', '0 0 29 2 *', () => (runs++, done.opened)));
    await jobs[0]!.runNow();
    await expect.poll(() => runs).toBe(1);
    await Promise.all(jobs.map((job) => job.runNow()));
    expect(runs).toBe(1);
    done.open();
    await expect.poll(async () => (await jobs[1]!.status()).totals.succeeded).toBe(2);
    expect(runs).toBe(2);
  });

  it('takes over again after a lost session, even if a read is unanswered', async () => {
    const app = await replicas.join('a');
    const job = app.cron('job', SECONDLY, () =>
      Promise.reject(new AggregateError([new Error('refused')])),
    );
    await expect.poll(async () => (await job.status()).lastFailure?.message).toBe('refused');
    const read = vi.spyOn(app.client, 'getData').mockReturnValue(gate<never>().opened);
    await expect
      .poll(() => read.mock.calls.some(([path]) => path.includes('/controls/')))
      .toBe(true);
    read.mockRestore();
    const errors = errorsOf(app);
    await replicas.server.expireSession(app.client);
    await expect.poll(() => errors[0]).toBe('cron "job": ');
  });

  it('refuses bad options', async () => {
    const app = await replicas.join('a');
    const declare = (options: object) => () => app.cron('job', SECONDLY, () => 1, options);
    expect(declare({ timezone: 'UTC' })).toThrow(/unknown option "timezone".*timeZone/);
    expect(declare({ overlap: 'queue' })).toThrow(/overlap is "queue"/);
    expect(declare({ missed: 'runOnce' })).toThrow(/"missed" was removed.*atMostOnce/);
    expect(declare({ catchUpMs: 5 })).toThrow(/at least 1000/);
  });
});

describe('the coordinator for node-cron', () => {
  it('lets one of two replicas run a tick of a distributed task', async () => {
    const apps = [await replicas.join('a'), await replicas.join('b')];
    const ran: number[] = [];
    const skipped: number[] = [];
    const tasks = apps.map((app) => {
      const options = { name: 'a:b', distributed: true, runCoordinator: nodeCronCoordinator(app) };
      const task = createTask(SECONDLY, ({ date }) => void ran.push(date.getTime()), options);
      task.on('execution:skipped', ({ date }) => void skipped.push(date.getTime()));
      return task;
    });
    for (const task of tasks) await task.start();
    await expect.poll(() => skipped.some((tick) => ran.includes(tick))).toBe(true);
    for (const task of tasks) await task.destroy();
    expect(ran).toEqual([...new Set(ran)]);
  });

  it('keeps one znode per task, refuses old ticks, and survives a lost reply', async () => {
    const app = await replicas.join('a');
    const coordinator = nodeCronCoordinator(app);
    const ask = (hour: number): Promise<boolean> =>
      coordinator.shouldRun(`task:${new Date(hour * HOUR).toISOString()}`, 30_000);
    const wasLost = loseReply(app.client, /scheduledMs/);
    expect([await ask(1), wasLost(), await ask(1)]).toEqual([true, true, false]);
    expect((await Promise.all([ask(3), ask(3), ask(3)])).filter(Boolean)).toHaveLength(1);
    expect(await ask(2)).toBe(false);
    expect(await app.client.getAllChildrenNumber(`${app.root}/node-cron`)).toBe(1);
    await expect(coordinator.shouldRun('task', 1)).rejects.toMatchObject({ code: 'BAD_OPTIONS' });
  });
});
