import { expect, it } from 'vitest';
import { settingsOf } from '../../../src/app/options.ts';
import { SLOW } from './handler-calls.ts';
import { linkedHosts } from './linked-replicas.ts';

/** The session outlasts the test, so only the lease can move a lock. A flag may be any true value. */
const STRICT = {
  strictLease: 1 as never,
  leaseMs: 4_000,
  sessionTimeoutMs: 60_000,
  probationMs: 0,
};

it(
  'a strict lease keeps a lock through a short partition, and moves it in a long one',
  { timeout: 45_000 },
  async (test) => {
    const hosts = await linkedHosts(3, test);
    const replicas = await Promise.all([0, 1, 2].map((host) => hosts.start(host, STRICT)));
    await expect
      .poll(() => replicas.map(({ backend }) => backend.failuresTolerated), SLOW)
      .toEqual([1, 1, 1]);
    const hold = await replicas[0]!.app.lock('primary').acquire();
    const taking = replicas[1]!.app.lock('primary').acquire();
    const atTakeover = taking.then(() => [hold.isHeld, hold.validForMs, hold.signal.aborted]);
    const validity = () => expect.poll(() => hold.validForMs, { ...SLOW, interval: 20 });
    expect(hold.validForMs).toBeLessThanOrEqual(STRICT.leaseMs);

    hosts.cutOff(0);
    await validity().toBeLessThan(STRICT.leaseMs - 1_200);
    hosts.heal();
    await validity().toBeGreaterThan(STRICT.leaseMs - 500);
    expect([hold.isHeld, hold.signal.aborted]).toEqual([true, false]);

    hosts.cutOff(0);
    expect(await atTakeover).toEqual([false, 0, true]);
    expect((await taking).fencingToken).toBeGreaterThan(hold.fencingToken);
  },
);

it('strictLease is a flag, for embedded servers only', () => {
  expect(() => settingsOf({ strictLease: 'false' as never }, {})).toThrow('strictLease');
  expect(() => settingsOf({ strictLease: true, servers: 'localhost:2181' }, {})).toThrow(
    'strictLease: cannot be used with servers',
  );
});
