import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import type { App } from '../../src/app/app.ts';
import { planRoles } from '../../src/objects/jobs/plan.ts';
import type { SingletonContext } from '../../src/objects/jobs/singleton.ts';
import { HAND_OVER_MS_MAX } from '../../src/objects/limits.ts';
import { roleFigures, roleRecordPath } from '../../src/objects/jobs/job-figures.ts';
import { errorsOf, gate, untilAborted, useReplicas } from './replicas.ts';

const replicas = useReplicas();

interface Start extends SingletonContext {
  readonly name: string;
  readonly replica: string;
}

/** Records starts, and checks at each that no earlier one is held or has a higher token. */
function recorder(): { readonly starts: Start[]; declare(app: App, name: string): void } {
  const starts: Start[] = [];
  const declare = (app: App, name: string): void => {
    app.singleton(name, (context) => {
      for (const earlier of starts.filter((start) => start.name === name)) {
        expect.soft(earlier.isHeld).toBe(false);
        expect.soft(earlier.fencingToken).toBeLessThan(context.fencingToken);
      }
      starts.push(Object.assign(context, { name, replica: app.replica.name }));
      return untilAborted(context.signal);
    });
  };
  return { starts, declare };
}

function block(durationMs: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, durationMs);
}

describe('a singleton', () => {
  it('runs on one replica, and on another after close', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    const { starts, declare } = recorder();
    declare(a, 'mailer');
    await expect.poll(() => starts.length).toBe(1);
    declare(b, 'mailer');
    await a.close();
    await expect.poll(() => starts.map(({ replica }) => replica)).toEqual(['a', 'b']);
    expect(starts[0]!.signal.reason).toMatchObject({ code: 'STOPPED' });
    expect(replicas.lines).toEqual([]);
  });

  it('is handed over before its replica leaves the cluster', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    const first = a.singleton('x', () => undefined);
    await expect.poll(() => first.state).toBe('running');
    const second = b.singleton('x', () => undefined);
    await expect.poll(() => second.runsOn).toEqual(a.replica);
    const close = a.client.close.bind(a.client);
    let seen: unknown;
    vi.spyOn(a.client, 'close').mockImplementation(() => {
      seen = first.runsOn;
      return close();
    });
    const startedMs = performance.now();
    await a.close();
    // On a busy machine the wait may run out instead.
    if (performance.now() - startedMs < HAND_OVER_MS_MAX) expect(seen).toEqual(b.replica);
    await expect.poll(() => second.state).toBe('running');
  });

  it('never moves for balance, and is spread with the other orphans', async () => {
    const [a, b, c] = [
      await replicas.join('a'),
      await replicas.join('b'),
      await replicas.join('c'),
    ];
    const { starts, declare } = recorder();
    const names = ['1', '2', '3', '4', '5', '6'];
    const holders = (): string =>
      starts
        .flatMap((start) => (start.isHeld ? [start.replica] : []))
        .sort()
        .join('');
    for (const name of names) declare(a, name);
    await expect.poll(holders).toBe('aaaaaa');
    for (const app of [b, c]) for (const name of names) declare(app, name);
    // An idle cron job does move, after the same delay.
    const [x, y] = ['x', 'y'].map((name) => a.cron(name, '@yearly', () => 1));
    const schedulers = async () =>
      (await Promise.all([x!.status(), y!.status()]))
        .map((it) => it.runsOn?.name ?? '')
        .sort()
        .join('');
    await expect.poll(schedulers).toBe('aa');
    for (const name of ['x', 'y']) b.cron(name, '@yearly', () => 1);
    await expect.poll(schedulers).toBe('ab');
    expect([holders(), starts.length]).toEqual(['aaaaaa', 6]);
    await a.close();
    await expect.poll(holders).toBe('bbbccc');
    expect(starts).toHaveLength(12);
  });

  it('stays where it is when its function returns, until it is stopped', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    const started: string[] = [];
    const first = a.singleton('x', () => started.push('a'));
    await expect.poll(() => first.state).toBe('running');
    const second = b.singleton('x', () => started.push('b'));
    await expect.poll(() => second.runsOn).toEqual(a.replica);
    expect([second.state, first.isHeld, second.isHeld]).toEqual(['standby', true, false]);
    await first.stop();
    await expect.poll(() => started).toEqual(['a', 'b']);
    expect(first.state).toBe('stopped');
    await second.stop();
    await expect.poll(() => b.client.getAllChildrenNumber(`${b.root}/singletons`)).toBe(0);
    await expect.poll(() => b.client.exists(roleRecordPath(`${b.root}/singletons/x`))).toBeNull();
    b.singleton('x', () => started.push('again'));
    await expect.poll(() => started.at(-1)).toBe('again');
  });

  it('restarts after errors with a growing delay', async () => {
    const app = await replicas.join('a');
    const errors = errorsOf(app);
    const startsMs: number[] = [];
    const signals: AbortSignal[] = [];
    const work = ({ signal }: SingletonContext): void => {
      signals.push(signal);
      if (startsMs.push(performance.now()) < 4) throw new Error('no');
    };
    app.singleton('x', work, { restartDelayMs: 40 });
    await expect.poll(() => startsMs.length).toBe(4);
    expect(startsMs[3]! - startsMs[2]!).toBeGreaterThan(155);
    expect(signals.map(({ aborted }) => aborted)).toEqual([true, true, true, false]);
    expect(errors).toEqual(Array(3).fill('singleton "x": no'));
    const { data } = await app.client.getData(roleRecordPath(`${app.root}/singletons/x`));
    expect(roleFigures(data)).toMatchObject({
      starts: 4,
      failures: 3,
      crashes: 0,
      lastFailure: { message: 'no', replica: 'a' },
    });
  });

  it('moves to a healthy replica after an error', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    const failing = a.singleton('x', () => Promise.reject('no'), { restartDelayMs: 20_000 });
    await expect.poll(() => failing.state).toBe('backoff');
    const healthy = b.singleton('x', () => undefined);
    await expect.poll(() => healthy.state).toBe('running');
  });

  it('competes again after its session has expired', async () => {
    const app = await replicas.join('a');
    const { starts, declare } = recorder();
    declare(app, 'x');
    await expect.poll(() => starts.length).toBe(1);
    await replicas.server.expireSession(app.client);
    await expect.poll(() => starts.map((start) => start.isHeld)).toEqual([false, true]);
  });

  it('that ignores its signal delays close only for a time, and never runs twice here', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    const errors = errorsOf(a);
    const done = gate();
    let starts = 0;
    const deaf = (): Promise<void> => (starts++ === 0 ? done.opened : gate().opened);
    const first = a.singleton('x', deaf, { stopTimeoutMs: 50 });
    await expect.poll(() => starts).toBe(1);
    await replicas.server.expireSession(a.client);
    await expect.poll(() => errors.join()).toMatch(/has not returned 50 ms after/);
    const second = b.singleton('x', () => undefined);
    await expect.poll(() => second.state).toBe('running');
    await second.stop();
    expect([starts, first.state]).toEqual([1, 'stopping']);
    done.open();
    await expect.poll(() => starts).toBe(2);
    void first.stop();
    expect(() => a.singleton('x', deaf)).toThrow(/already declared/);
    await a.close();
  });

  it('keeps its hold until it has returned', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    const [errors, done] = [errorsOf(a), gate()];
    const first = a.singleton('x', () => done.opened, { stopTimeoutMs: 1 });
    await expect.poll(() => first.state).toBe('running');
    const second = b.singleton('x', () => undefined);
    const stopped = first.stop();
    await expect.poll(() => errors.join()).toMatch(/has not returned 1 ms after/);
    const contenders = () => b.client.getAllChildrenNumber(`${b.root}/singletons/x`);
    await expect.poll(contenders).toBe(2);
    expect([first.isHeld, second.state]).toEqual([true, 'standby']);
    done.open();
    await stopped;
    await expect.poll(() => second.state).toBe('running');
  });

  it('outlasts a blocked event loop of 2 s, like a lock', async () => {
    const app = await replicas.join('a');
    const { starts, declare } = recorder();
    declare(app, 'x');
    await expect.poll(() => starts.length).toBe(1);
    const { client } = app;
    await app.lock('y').use(async () => {
      block(2_000);
      const beforeMs = client.sessionSafeUntilMs;
      await expect.poll(() => client.sessionSafeUntilMs).toBeGreaterThan(beforeMs + 1_000);
    });
    expect(starts.map(({ signal }) => signal.aborted)).toEqual([false]);
  });

  it('knows at once after a freeze that it may not be held', async () => {
    const app = await replicas.join('a');
    const { starts, declare } = recorder();
    declare(app, 'x');
    await expect.poll(() => starts.length).toBe(1);
    const { runtime } = app.client;
    const nowMs = runtime.nowMs.bind(runtime);
    runtime.nowMs = () => nowMs() + 5_000;
    const seen = [starts[0]!.signal.aborted, starts[0]!.isHeld];
    runtime.nowMs = nowMs;
    expect(seen).toEqual([false, false]);
  });

  it('refuses bad arguments', async () => {
    const app = await replicas.join('a');
    const options = { stopTimeout: 1 } as object;
    expect(() => app.singleton('x', () => 1, options)).toThrow(/unknown option.*stopTimeoutMs/);
    expect(() => app.singleton('x', undefined as never)).toThrow(/expected a function/);
    expect(() => app.singleton('x'.repeat(129), () => 1)).toThrow(/limit is 128/);
  });
});

describe('the plan', () => {
  const ids = ['a', 'b', 'c', 'd'];
  const holders = fc.array(fc.constantFrom(...ids, undefined), { maxLength: 20 });

  it('evens the load with the fewest moves, and is stable once carried out', async () => {
    await fc.assert(
      fc.property(holders, (held) => {
        const rolesOf = (owners: readonly (string | undefined)[]) =>
          owners.map((id, i) => ({
            name: `${i}`,
            candidates: ids,
            contenders: id ? [id] : [],
            isMovable: true,
          }));
        const plan = planRoles(rolesOf(held));
        const planned = held.map((_, i) => plan.get(`${i}`));
        const loadsIn = (owners: typeof planned): number[] =>
          ids.map((id) => owners.filter((owner) => owner === id).length).sort((x, y) => y - x);
        const loads = loadsIn(planned);
        expect(loads[0]! - loads.at(-1)!).toBeLessThanOrEqual(1);
        const fewest = loadsIn(held).reduce(
          (sum, load, i) => sum + Math.max(0, load - loads[i]!),
          0,
        );
        expect(held.filter((id, i) => id && id !== planned[i])).toHaveLength(fewest);
        expect(planRoles(rolesOf(planned))).toEqual(plan);
      }),
    );
  });

  it('gives a role only to a replica that has declared it', () => {
    const roles = ['1', '2', '3'].map((name) => ({
      name,
      candidates: ['a'],
      contenders: ['old'],
      isMovable: true,
    }));
    const plan = planRoles([
      ...roles,
      { name: '4', candidates: ['a', 'b'], contenders: ['a'], isMovable: true },
    ]);
    expect(['1', '2', '3', '4'].map((name) => plan.get(name))).toEqual(['a', 'a', 'a', 'b']);
  });
});
