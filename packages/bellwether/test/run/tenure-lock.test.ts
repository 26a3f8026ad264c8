import type { Hold } from '@bellwether/client/recipes';
import { expect, it } from 'vitest';
import type { ProgramRecord, RunApp } from '../../src/run/shared-state.ts';
import { TenureLock } from '../../src/run/tenure-lock.ts';

/** A tenure 5, whose next lock has the token 9. Its copy of the record is stale. */
function frozen(tenure: number, peer: object = { recordsFirst: true }) {
  const cluster = { record: { tenure } as ProgramRecord, released: [] as number[] };
  const holdOf = (fencingToken: number) =>
    ({
      fencingToken,
      signal: new AbortController().signal,
      release: async () => void cluster.released.push(fencingToken),
    }) as unknown as Hold;
  const update = async (_: string, change: (old: ProgramRecord) => ProgramRecord) =>
    (cluster.record = change(cluster.record));
  const app = {
    lock: () => ({ acquire: async () => holdOf(9) }),
    map: () => ({ get: () => ({ tenure: 5 }), update }),
    members: { list: () => [{ id: '1', name: 'b', metadata: { run: peer } }] },
  } as unknown as RunApp;
  const lock = new TenureLock(app, holdOf(5), () => undefined);
  return { cluster, lock, isOurs: lock.reclaim(new AbortController().signal) };
}

it('takes the new lock for its own if the record still has its tenure', async () => {
  const { cluster, lock, isOurs } = frozen(5);
  expect([await isOurs, lock.hold.fencingToken]).toEqual([true, 9]);
  expect(cluster).toEqual({ record: { tenure: 9 }, released: [5] });
});

it('gives it back if another replica has come and gone unseen', async () => {
  const { cluster, lock, isOurs } = frozen(7);
  expect([await isOurs, lock.hold.fencingToken]).toEqual([false, 5]);
  expect(cluster).toEqual({ record: { tenure: 7 }, released: [5, 9] });
});

it('does not trust the record while a replica of release 0.5.0 is listed', async () => {
  expect(await frozen(5, { format: 1 }).isOurs).toBe(false);
});
