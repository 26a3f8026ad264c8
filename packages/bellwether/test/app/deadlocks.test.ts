import { describe, expect, it } from 'vitest';
import type { App } from '../../src/app/app.ts';
import { findCycles, type NestedWait } from '../../src/objects/locks/wait-graph.ts';
import { gate, useReplicas } from './replicas.ts';

const replicas = useReplicas();
const SLOW = { timeout: 30_000 };

/** Resolves with the message of each call's error, or 'done'. */
async function outcomesOf(calls: readonly Promise<unknown>[]): Promise<string[]> {
  const ofError = ({ code, message }: { code: string; message: string }) => `${code}: ${message}`;
  return (await Promise.all(calls.map((it) => it.then(() => 'done', ofError)))).toSorted();
}

/** Each caller asks for its inner lock when all have their outer one. */
function nest(pairs: readonly (readonly ReturnType<App['lock']>[])[]): Promise<unknown>[] {
  const all = gate();
  let holders = 0;
  return pairs.map(([outer, inner]) =>
    outer!.use(async () => {
      if (++holders === pairs.length) all.open();
      await all.opened;
      await inner!.use(() => undefined);
    }),
  );
}

it('gives one caller of each cycle an error that names it, and no other', SLOW, async () => {
  const [a, b] = [await replicas.join('a'), await replicas.join('b')];
  const slow = await b.lock('slow').acquire();
  const patient = a.lock('outer').use(() => a.lock('slow').use(() => 'in time'));
  const [opposite, own, pool] = await Promise.all(
    [
      [
        [a.lock('left'), a.lock('right')],
        [b.lock('right'), b.lock('left')],
      ],
      [[a.lock('own'), a.lock('own')]],
      [a, b].map((it) => [it.semaphore('pool', 2), it.semaphore('pool', 2)]),
    ].map((pairs) => outcomesOf(nest(pairs))),
  );
  const chain = /^DEADLOCK: .* for lock "(left|right)", whose holder waits for lock "(left|right)"/;
  expect(opposite).toEqual([expect.stringMatching(chain), 'done']);
  expect(own).toEqual([expect.stringMatching(/^DEADLOCK: .*lock "own".*not reentrant/)]);
  expect(pool).toEqual([expect.stringMatching(/^DEADLOCK: .*semaphore "pool"/), 'done']);
  await slow.release();
  expect(await patient).toBe('in time');
  const lists = () => a.client.getChildren(`${a.root}/candidates/waits`);
  await expect.poll(lists, { timeout: 10_000 }).toMatchObject({ children: [] });
});

it('reads the list of format 1', SLOW, async () => {
  const app = await replicas.join('a');
  const { client, root } = app;
  const other = await app.lock('right').acquire();
  const list = `{"format":1,"waits":[{"id":"0-b-1","wants":"${root}/locks/left","leases":1,"holds":["${other.path}"]}]}`;
  await client.ensurePath(`${root}/candidates/waits`);
  await client.create(`${root}/candidates/waits/b`, list, { kind: 'ephemeral' });
  const nested = app.lock('left').use(() => app.lock('right').acquire());
  await expect(nested).rejects.toMatchObject({ code: 'DEADLOCK' });
  await other.release();
});

describe('the graph of waits', () => {
  const wait = (id: string, wants: string, ...held: readonly string[]): NestedWait => {
    const holds = held.map((it) => `/apps/a/locks/${it}/hold`);
    return { id, wants: `/apps/a/locks/${wants}`, leases: 1, holds };
  };
  const idsOf = (...waits: NestedWait[]) =>
    findCycles(waits).map((cycle) => cycle.map(({ id }) => id).join(''));

  it('has no cycle in a chain', () => {
    expect(idsOf(wait('1', 'b', 'a'), wait('2', 'c', 'b'), wait('3', 'd', 'c'))).toEqual([]);
  });

  it('spares the waits behind a cycle, and between two', () => {
    const first = [wait('1', 'b', 'a'), wait('2', 'c', 'b'), wait('3', 'a', 'c')];
    expect(idsOf(...first, wait('4', 'a', 'x'))).toEqual(['312']);
    const second = [wait('5', 'q', 'p'), wait('6', 'p', 'q'), wait('7', 'x', 'p')];
    expect(idsOf(...first, ...second, wait('8', 'a', 'x'))).toEqual(['65', '312']);
  });

  it('has no cycle while a lease of a semaphore is free, or has a holder that runs', () => {
    const wants = '/apps/a/semaphores/s';
    const nested = (id: string) => ({ id, wants, leases: 2, holds: [`${wants}/leases/${id}`] });
    expect([idsOf(nested('1')), idsOf(nested('1'), nested('2'))]).toEqual([[], ['2']]);
  });
});
