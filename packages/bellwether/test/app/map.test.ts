import { READ_ACL } from '@bellwether/client';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { MapChange, SharedMap } from '../../src/index.ts';
import {
  ascending,
  holdNextTransaction,
  IS_ZOOKEEPER,
  times,
  traceRequests,
  upTo,
  useDataReplicas,
} from './data-replicas.ts';
import { errorsOf, loseReply } from './replicas.ts';

const replicas = useDataReplicas();
const POLL = { timeout: 10_000, interval: 10 };
const contentsOf = (map: SharedMap): object => Object.fromEntries(map);

describe('values', () => {
  test('a write is readable at once, on a replica that joins later, and with any key', async () => {
    const flags = (await replicas.join('a')).map('flags/ü');
    const keys = ['beta', 'a/b', '..', '%2F', '😀', '\0', '__proto__', 'x'.repeat(1024)];
    await Promise.all(keys.map((key) => flags.set(key, { key, list: [1, null] })));
    expect(flags.get('a/b')).toEqual({ key: 'a/b', list: [1, null] });

    const later = (await replicas.join('b')).map('flags/ü');
    expect([...later.keys()].toSorted()).toEqual(keys.toSorted());
    expect(new Map(later)).toEqual(new Map(flags));
    expect([later.size, later.has('beta'), later.has('no')]).toEqual([8, true, false]);
    expect([...later.values()]).toHaveLength(8);
  });

  test('neither the written nor the returned object can change the map', async () => {
    const map = (await replicas.join('a')).map<{ list: number[] }>('m');
    const value = { list: [1] };
    const writing = map.set('k', value);
    value.list.push(2);
    await writing;
    expect(() => map.get('k')!.list.push(3)).toThrow(TypeError);
    expect(map.get('k')).toEqual({ list: [1] });
  });

  test('refuses what JSON would change, and names the place', async () => {
    const map = (await replicas.join('a')).map('m');
    const circular: Record<string, unknown> = {};
    circular['self'] = circular;
    const cases: [unknown, string][] = [
      [undefined, 'key "k" of map "m": value is undefined'],
      [{ a: [1, NaN] }, 'value.a[1] is NaN'],
      [[undefined], 'value[0] is undefined'],
      [{ at: new Date() }, 'value.at is an instance of Date'],
      [1n, 'value is a bigint'],
      [circular, 'value is circular'],
    ];
    for (const [value, message] of cases) {
      const error = { code: 'BAD_OPTIONS', message: expect.stringContaining(message) };
      await expect(map.set('k', value)).rejects.toMatchObject(error);
    }
    await expect(map.update('k', async () => 1)).rejects.toThrow('instance of Promise');
    await expect(map.set('', 1)).rejects.toThrow('map key');
    await expect(map.set('k', 1, { ttl: 1 } as never)).rejects.toThrow('ttlMs');
    await expect(map.set('k', 1, { ttlMs: 0 })).rejects.toThrow('above 0');
    expect(() => map.on('changed' as never, () => 0)).toThrow('no event');
    expect(map.size).toBe(0);
  });

  test('stores many of the largest values, and refuses a larger one', async () => {
    const map = (await replicas.join('a')).map<string>('m');
    const largest = 'x'.repeat(256 * 1024 - 2);
    await times(10, (i) => map.set(`k${i}`, largest));
    await expect(map.set('k', `${largest}x`)).rejects.toMatchObject({ code: 'PROPOSAL_TOO_LARGE' });
    expect((await replicas.join('b')).map('m').size).toBe(10);
  });

  test('reads return the same object until the entry changes', async () => {
    const map = (await replicas.join('a')).map('m');
    await map.set('k', { n: 1 });
    const first = map.get('k');
    await map.set('k', { n: 1 });
    await map.sync();
    expect(map.get('k')).toBe(first);
    expect([...map.values()][0]).toBe(first);
  });

  test('a codec converts values', async () => {
    const app = await replicas.join('a');
    const codec = { encode: (date: Date) => date.getTime(), decode: (ms: number) => new Date(ms) };
    const dates = app.map('dates', { codec });
    await dates.set('k', new Date(5));
    expect(await dates.compareAndSet('k', new Date(5), new Date(6))).toBe(true);
    expect([dates.get('k')?.getTime(), app.map('dates').get('k')]).toEqual([6, 6]);
  });

  test('omits and reports a znode that does not hold JSON, until it is set', async () => {
    const app = await replicas.join('a');
    const errors = errorsOf(app);
    await app.map('m').set('k', 1);
    await app.client.setData(`${app.root}/maps/m/k`, 'not JSON');
    expect(await app.map('m').read('k')).toBeUndefined();
    expect(errors[0]).toContain('does not hold JSON');
    await app.map('m').set('k', 2);
    expect(app.map('m').get('k')).toBe(2);
  });
});

describe('writes', () => {
  test('the writes of one turn share a transaction', async () => {
    const app = await replicas.join('a');
    await app.map('m').set('first', 0);
    const trace = traceRequests(app.client);
    await times(200, (i) => app.map('m').set(`k${i % 50}`, i));
    expect(trace.filter((name) => name === 'multi')).toHaveLength(1);
    expect(app.map('m').get('k49')).toBe(199);
  });

  test('an update needs no sync, and no read from an embedded server', async () => {
    const app = await replicas.join('a');
    await app.map('m').set('k', 1);
    const trace = traceRequests(app.client);
    expect(await app.map<number>('m').update('k', (n) => n! + 1)).toBe(2);
    expect(trace).not.toContain('sync');
    expect(trace.includes('multiRead')).toBe(app.context.localTree === undefined);
  });

  test('a comparison that fails is confirmed with the latest state', async () => {
    const app = await replicas.join('a');
    await app.map('m').set('k', 1);
    const trace = traceRequests(app.client);
    expect(await app.map('m').compareAndSet('k', 2, 3)).toBe(false);
    expect(trace).toContain('sync');
  });

  test('an entry is read with the permissions of the session', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    errorsOf(b);
    await a.client.addAuth('digest', 'a:secret');
    await a.map('m').set('k', 1);
    await a.client.setAcl(`${a.root}/maps/m/k`, [{ perms: 31, scheme: 'auth', id: '' }]);
    expect(await a.map('m').read('k')).toBe(1);
    await expect(b.map('m').read('k')).rejects.toMatchObject({ code: 'noAuth' });
  });

  test('a write that fails does not fail its neighbours', async () => {
    const app = await replicas.join('a');
    const map = app.map<number>('m');
    await map.set('k3', -1);
    await app.client.setAcl(`${app.root}/maps/m/k3`, READ_ACL);
    const throwing = map.update('k5', () => JSON.parse('{') as number).catch(() => 'thrown');
    const outcomes = await times(8, (i) => map.set(`k${i}`, i).catch(({ code }) => code as string));
    expect(outcomes.filter(Boolean)).toEqual(['noAuth']);
    expect([await throwing, map.get('k3'), map.get('k5'), map.size]).toEqual(['thrown', -1, 5, 8]);
  });

  test('updates from three replicas are atomic, and one of many claims wins', async () => {
    const maps = await times(3, async (i) => (await replicas.join(`r${i}`)).map<number>('m'));
    const seen = await times(15, async (i) => {
      const own: number[] = [];
      while (own.length < 10) own.push(await maps[i % 3]!.update('n', (n = 0) => n + 1));
      return own;
    });
    expect(ascending(seen.flat())).toEqual(upTo(150));
    const claims = await times(9, (i) => maps[i % 3]!.compareAndSet('owner', undefined, i));
    expect(claims.filter(Boolean)).toHaveLength(1);
    const deletions = await times(9, (i) => maps[i % 3]!.delete('owner'));
    expect(deletions.filter(Boolean)).toHaveLength(1);
  });

  test.each(['first', 'later'])(
    'compareAndSet notices that the key was deleted and set anew, at the %s deletion',
    async (which) => {
      const [a, b] = [await replicas.join('a'), await replicas.join('b')];
      if (which === 'later')
        await a
          .map('m')
          .set('k', 0)
          .then(() => a.map('m').delete('k'));
      await a.map('m').set('k', 'old');
      const hold = holdNextTransaction(a.client);
      const swap = a.map('m').compareAndSet('k', 'old', 'swapped');
      await hold.held;
      await b.map('m').delete('k');
      await b.map('m').set('k', 'new');
      hold.release();
      expect([await swap, await b.map('m').read('k')]).toEqual([false, 'new']);
    },
  );

  test('clear deletes entries that this replica has not seen yet', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    await times(600, (i) => a.map('m').set(`k${i}`, i));
    await b.map('m').clear();
    await a.map('m').sync();
    expect([a.map('m').size, b.map('m').size]).toEqual([0, 0]);
  });

  test('close finishes the writes that were not awaited', async () => {
    const app = await replicas.join('a');
    const writes = [app.map('m').set('k', 1), app.counter('c').add(2)];
    await app.close();
    await Promise.all(writes);
    await expect(app.map('m').set('k', 2)).rejects.toMatchObject({ code: 'closed' });
    expect((await replicas.join('b')).map('m').get('k')).toBe(1);
  });

  test('reports changes to each listener, although one throws', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    const errors = errorsOf(b);
    const changes: MapChange[] = [];
    const record = (change: MapChange): number => changes.push(change);
    b.map('m').on('change', () => Promise.reject(new Error('oops')));
    b.map('m').on('change', record);
    await a.map('m').set('k', 1);
    await expect.poll(() => changes.length, POLL).toBe(1);
    await b.map('m').set('k', 1);
    await b.map('m').delete('k');
    b.map('m').off('change', record);
    await b.map('m').set('k', 3);
    expect(changes).toEqual([
      { key: 'k', value: 1, previous: undefined },
      { key: 'k', value: undefined, previous: 1 },
    ]);
    expect(errors).toContain('map "m": oops');
  });
});

describe('expiry', () => {
  test('an expired entry is hidden at once, and deleted once', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    const map = a.map<number>('m', { ttlMs: 300 });
    const removed: string[] = [];
    map.on('change', ({ key, value }) => value === undefined && removed.push(key));
    await Promise.all([
      map.set('short', 1),
      map.update('short', (n) => n! + 1, { ttlMs: undefined }),
      map.set('kept', 1, { ttlMs: Infinity }),
      map.update('kept', (n) => n! + 1),
    ]);
    await expect.poll(() => map.has('short'), POLL).toBe(false);
    expect([map.size, contentsOf(map), await b.map('m').read('short')]).toEqual([
      1,
      { kept: 2 },
      undefined,
    ]);
    await expect.poll(() => removed, POLL).toEqual(['short']);
    expect((await a.client.getChildren(`${a.root}/maps/m`)).children).toEqual(['kept']);
  });

  test('a late deletion of an expired entry spares its successor', async () => {
    const a = await replicas.join('a');
    await a.map('m').set('k', 'old', { ttlMs: 1 });
    const hold = holdNextTransaction(a.client);
    await hold.held;
    const b = await replicas.join('b');
    expect(await b.map('m').delete('k')).toBe(false);
    await b.map('m').set('k', 'new');
    hold.release();
    // It waits behind the deletion of the same key.
    expect(await a.map('m').update('k', (value) => value)).toBe('new');
  });
});

describe.skipIf(IS_ZOOKEEPER)('faults', () => {
  test.each(['connection', 'session'])('catches up after a lost %s', async (what) => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    await Promise.all(['changed', 'deleted'].map((key) => b.map('m').set(key, 1)));
    await replicas.server.partition(b.client);
    await Promise.all([a.map('m').set('changed', 2), a.map('m').delete('deleted')]);
    await a.map('new').set('k', 3);
    const waiting = b.map('m').set('own', 4);
    const timedOut = b.map('other').set('k', 1, { timeoutMs: 1 });
    await expect(timedOut).rejects.toMatchObject({ code: 'TIMED_OUT', indeterminate: true });
    if (what === 'session') await replicas.server.expireSession(b.client.sessionId);
    await replicas.server.heal();
    await waiting;
    await expect
      .poll(() => [contentsOf(b.map('m')), contentsOf(b.map('new'))], POLL)
      .toEqual([{ changed: 2, own: 4 }, { k: 3 }]);
  });

  test('follows a cluster that has returned to an older state', async () => {
    const [a, b] = [await replicas.join('a'), await replicas.join('b')];
    for (const value of [1, 2, 3]) await b.map('m').update('k', () => value);
    await b.map('newer').set('k', 1);
    await replicas.server.partition(b.client);
    await replicas.server.expireSession(b.client.sessionId);
    for (const kind of ['maps', 'map-guards']) await a.client.deleteTree(`${a.root}/${kind}`);
    await a.client.ensurePath(`${a.root}/maps/m`);
    await a.client.create(`${a.root}/maps/m/k`, '1');
    await replicas.server.heal();
    await expect.poll(() => [b.map('m').get('k'), b.map('newer').size], POLL).toEqual([1, 0]);
    expect(await b.map<number>('m').update('k', (n) => n! + 1)).toBe(2);
    await b.map('newer').set('k', 5);
  });

  test('a write that times out is indeterminate, and is not repeated', async () => {
    const app = await replicas.join('a');
    const map = app.map<number>('m');
    await map.set('k', 70);
    loseReply(app.client, /"71"/, undefined, 'operationTimeout');
    await expect(map.update('k', (n) => n! + 1)).rejects.toMatchObject({ indeterminate: true });
    expect(await map.read('k')).toBe(71);
  });
});

describe('model', () => {
  const value = fc.option(fc.nat(2), { nil: undefined, freq: 3 });
  const kind = fc.constantFrom('set', 'delete', 'swap', 'add' as const);
  const step = fc.record({ kind, key: fc.constantFrom('a', 'b', 'c', 'd'), value, next: value });
  const turn = fc.record({
    replica: fc.nat(2),
    fault: fc.nat(40),
    steps: fc.array(step, { minLength: 1, maxLength: 8 }),
  });
  type Step = typeof step extends fc.Arbitrary<infer Made> ? Made : never;

  function run(map: SharedMap<number>, { key, ...given }: Step): Promise<unknown> {
    if (given.kind === 'set') return map.set(key, given.value ?? 0);
    if (given.kind === 'delete') return map.delete(key);
    if (given.kind === 'swap') return map.compareAndSet(key, given.value, given.next);
    return map.update(key, (n = 0) => n + 1);
  }

  function predict(model: Map<string, number>, { key, ...given }: Step): unknown {
    if (given.kind === 'set') return void model.set(key, given.value ?? 0);
    if (given.kind === 'delete') return model.delete(key);
    if (given.kind === 'add') return model.set(key, (model.get(key) ?? 0) + 1).get(key);
    if (model.get(key) !== given.value) return false;
    if (given.next === undefined) model.delete(key);
    else model.set(key, given.next);
    return true;
  }

  test('three replicas with lagging copies behave like one Map', async () => {
    const apps = await times(3, (i) => replicas.join(`r${i}`));
    let round = 0;
    const property = fc.property(fc.array(turn, { maxLength: 20, size: 'max' }), async (turns) => {
      const name = `m${round++}`;
      const model = new Map<string, number>();
      for (const { replica, fault, steps } of turns) {
        const map = apps[replica]!.map<number>(name);
        const other = apps[(replica + 1) % 3]!;
        const results = await Promise.all(steps.map((one) => run(map, one)));
        expect(results).toEqual(steps.map((one) => predict(model, one)));
        for (const { key } of steps) expect(map.get(key)).toBe(model.get(key));
        if (fault === 7 && !IS_ZOOKEEPER) await replicas.server.dropConnections(other.client);
        if (fault === 8 && !IS_ZOOKEEPER) await replicas.server.expireSession(other.client);
        if (fault > 30) expect(await other.map(name).read('a')).toBe(model.get('a'));
      }
      const copies = (): unknown[] => apps.map((app) => new Map(app.map(name)));
      await expect.poll(copies, POLL).toEqual([model, model, model]);
    });
    await fc.assert(property, { numRuns: Number(process.env['MAP_MODEL_RUNS'] ?? 20) });
  }, 600_000);

  test('no copy goes back while replicas race to update, delete and set', async () => {
    const maps = await times(3, async (i) => (await replicas.join(`r${i}`)).map<number>('m'));
    const backwards: MapChange[] = [];
    for (const map of maps) {
      map.on('change', (change) => {
        const isBack = change.key === 'n' && change.value! <= (change.previous ?? 0);
        if (isBack) backwards.push(change);
      });
    }
    // One token moves in and out of the map. Two holders at once would be a failed comparison.
    let holders = 0;
    await times(6, async (worker) => {
      const map = maps[worker % 3]!;
      for (let i = 0; i < 15; i++) {
        const written = await map.update('n', (n = 0) => n + 1);
        expect(map.get('n')).toBeGreaterThanOrEqual(written);
        if (!(await map.compareAndSet('token', undefined, worker))) continue;
        expect(++holders).toBe(1);
        expect(await map.read('token')).toBe(worker);
        holders--;
        expect(await map.compareAndSet('token', worker, undefined)).toBe(true);
      }
    });
    expect([backwards, await maps[0]!.read('n')]).toEqual([[], 90]);
  });
});
