import { expect, it } from 'vitest';
import { settingsOf } from '../../../src/app/options.ts';
import { SLOW } from './handler-calls.ts';
import { linkedHosts } from './linked-replicas.ts';
import { start } from './shop.ts';

/** The session outlasts the test, so only the lease can move a lock. */
const LONG = {
  leaseMs: 4_000,
  sessionTimeoutMs: 60_000,
  probationMs: 0,
};

it(
  'a chosen lease keeps a lock through a short partition, and moves it in a long one',
  { timeout: 45_000 },
  async (test) => {
    const hosts = await linkedHosts(3, test);
    const replicas = await Promise.all([0, 1, 2].map((host) => hosts.start(host, LONG)));
    await expect
      .poll(() => replicas.map(({ backend }) => backend.failuresTolerated), SLOW)
      .toEqual([1, 1, 1]);
    const hold = await replicas[0]!.app.lock('primary').acquire();
    const taking = replicas[1]!.app.lock('primary').acquire();
    const atTakeover = taking.then(() => [hold.isHeld, hold.validForMs, hold.signal.aborted]);
    const validity = () => expect.poll(() => hold.validForMs, { ...SLOW, interval: 20 });
    expect(hold.validForMs).toBeLessThanOrEqual(LONG.leaseMs);

    hosts.cutOff(0);
    await validity().toBeLessThan(LONG.leaseMs - 1_200);
    hosts.heal();
    await validity().toBeGreaterThan(LONG.leaseMs - 500);
    expect([hold.isHeld, hold.signal.aborted]).toEqual([true, false]);

    hosts.cutOff(0);
    expect(await atTakeover).toEqual([false, 0, true]);
    expect((await taking).fencingToken).toBeGreaterThan(hold.fencingToken);
  },
);

it('names the replacement of each removed option', async () => {
  expect(() => settingsOf({ strictLease: true } as never, {})).toThrow(/removed: a leaseMs/);
  expect(() => settingsOf({ patienceMs: 1 } as never, {})).toThrow(/removed: set sessionTimeoutMs/);
  const app = await start({});
  const patient = { patient: true } as never;
  expect(() => app.singleton('s', () => 1, patient)).toThrow(/removed: .*leaseMs/);
  expect(() => Reflect.apply(app.lock, app, ['l', patient])).toThrow(/removed: .*leaseMs/);
});
