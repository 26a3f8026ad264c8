import { jsonCodec, jsonRestore, jsonSnapshot, type StateMachine } from '@bellwether/cluster';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { SnapshotCheck } from '../../src/library/embedding/snapshot-check.ts';
import { counter, site } from '../groups/hosts.ts';
import { Accounts, bank, deposit } from './accounts.ts';

type Store = StateMachine<string, void, string, number | undefined> & { keys: Map<string, number> };
type Entries = [string, number][];

function store(changes: (self: Store) => Partial<Store> = () => ({})): Store {
  const self: Store = {
    keys: new Map(),
    codec: jsonCodec(),
    apply: (key) => void self.keys.set(key, key.length),
    query: (key) => self.keys.get(key),
    snapshot: () => jsonSnapshot([...self.keys]),
    restore: () => jsonRestore<Entries>((entries) => (self.keys = new Map(entries))),
  };
  return Object.assign(self, changes(self));
}

/** Returns the warnings. */
function run(machine: Store, { asks = false } = {}): readonly string[] {
  const warnings: string[] = [];
  const check = new SnapshotCheck(machine, (text) => warnings.push(text));
  for (let i = 0; i < 2_000; i++) {
    machine.apply(`key ${i}`, { index: i, term: 1, origin: 1, timeMs: 0 });
    check.onCommand();
    if (asks) check.onQuery(`key ${i}`);
    if (check.isDue) check.check();
  }
  return warnings;
}

/** Its snapshot has the number of keys, and none of them. */
function forgetful(self: Store): Partial<Store> {
  let count = 0;
  return {
    apply: (key) => void self.keys.set(key, ++count),
    snapshot: () => jsonSnapshot(count),
    restore: () =>
      jsonRestore<number>((state) => {
        count = state;
        self.keys = new Map();
      }),
  };
}

describe('the snapshot check', () => {
  it('passes a correct pair, leaves the state whole, and soon ends', () => {
    const machine = store();
    const restore = vi.spyOn(machine, 'restore');
    expect(run(machine, { asks: true })).toEqual([]);
    expect(machine.keys.size).toBe(2_000);
    expect(restore).toHaveBeenCalledTimes(13);
  });

  it('passes a pair that restores in another order', () => {
    const reversing = (self: Store): Partial<Store> => ({
      restore: () => jsonRestore<Entries>((it) => (self.keys = new Map(it.toReversed()))),
    });
    expect(() => run(store(reversing), { asks: true })).not.toThrow();
  });

  it('finds a restore that drops data', () => {
    const dropping = (self: Store): Partial<Store> => ({
      restore: () => jsonRestore<Entries>((it) => (self.keys = new Map(it.slice(0, 2)))),
    });
    expect(() => run(store(dropping))).toThrow('snapshot() differs after restore()');
  });

  it('finds a restore that keeps the old state', () => {
    const merging = (self: Store): Partial<Store> => ({
      restore: () => jsonRestore<Entries>((it) => (self.keys = new Map([...self.keys, ...it]))),
    });
    expect(() => run(store(merging))).toThrow('restore() does not replace the state');
  });

  it('finds state that the snapshot leaves out, by a query, the digest or a field', () => {
    expect(() => run(store(forgetful), { asks: true })).toThrow("answer to the query 'key 0'");
    const digesting = store((self) => ({ ...forgetful(self), digest: () => `${self.keys.size}` }));
    expect(() => run(digesting)).toThrow('digest() differs');
    expect(run(store(forgetful))).toEqual([expect.stringContaining('the field "keys" differs')]);
  });

  it('warns of a snapshot that never changes, and does not restore it', () => {
    const machine = store((self) => ({
      snapshot: () => [Buffer.from(JSON.stringify(self.keys))],
      restore: () => jsonRestore<object>((it) => (self.keys = new Map(Object.entries(it)))),
    }));
    expect(run(machine)).toEqual([expect.stringContaining('the same after 16 commands')]);
    expect(machine.keys.size).toBe(2_000);
  });
});

describe('start', () => {
  const noop = (): void => undefined;
  const later = async (): Promise<void> => await Promise.resolve();
  async function* streamed(): AsyncGenerator<Uint8Array> {
    yield await Promise.resolve(Uint8Array.of(1));
  }

  it.each([
    [{ apply: later }, 'BAD_OPTIONS', 'apply() must not be async'],
    [{ snapshot: streamed }, 'BAD_OPTIONS', 'snapshot() must not be async'],
    [{ snapshot: later }, 'BAD_OPTIONS', 'snapshot() must not be async'],
    [{ restore: later }, 'BAD_OPTIONS', 'restore() must not be async'],
    [{ codec: { encode: noop, decode: later } }, 'BAD_OPTIONS', 'codec.decode() must not be async'],
    [{ snapshot: () => later() }, 'STATE_MACHINE_FAILED', 'snapshot() returned a promise'],
    [{ snapshot: () => streamed() }, 'STATE_MACHINE_FAILED', 'snapshot() returned an object'],
    [{ snapshot: () => Buffer.from('{}') }, 'STATE_MACHINE_FAILED', 'yielded a number'],
    [{ snapshot: () => jsonSnapshot(new Map()) }, 'STATE_MACHINE_FAILED', 'which is a Map'],
    [{ restore: () => ({ write: noop, end: later }) }, 'STATE_MACHINE_FAILED', 'end() returned a'],
  ])('refuses the state machine %#', async (methods, code, message) => {
    const { start } = await bank(1);
    const stateMachine = Object.assign(new Accounts(), methods as object);
    await expect(start(1, { stateMachine })).rejects.toMatchObject({
      code,
      message: expect.stringContaining(message) as string,
    });
  });

  it('runs the check on a new log only, also in production', async () => {
    vi.stubEnv('NODE_ENV', 'production');
    onTestFinished(() => void vi.unstubAllEnvs());
    const broken = (): Accounts => {
      const accounts = new Accounts();
      return Object.assign(accounts, {
        restore: () => jsonRestore(() => accounts.balances.clear()),
      });
    };
    const { start, signal } = await bank(1, { createAccounts: broken });
    const first = await start(1);
    await first.cluster.propose(deposit('a'));
    await signal.until(() => first.failures.length === 1);
    expect(first.failures[0]?.message).toContain('the check of snapshot() and restore()');
    await first.cluster.stop();
    expect(await (await start(1)).cluster.propose(deposit('a'))).toBe(2);

    const { cluster } = await (
      await bank(1, { createAccounts: broken })
    ).start(1, { checkSnapshots: false });
    await cluster.propose(deposit('a'));
    expect(await cluster.propose(deposit('a'))).toBe(2);
  });

  it('of a group that fails the check can be repeated with a correct state machine', async () => {
    const host = await (await site(1, {})).start(1);
    const broken = { ...counter(), snapshot: () => jsonSnapshot(new Set()) };
    await expect(host.group('a', broken)).rejects.toMatchObject({ code: 'STATE_MACHINE_FAILED' });
    expect(await (await host.group('a', counter())).propose(1)).toBe(1);
  });
});
