import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { Cluster, ClusterHost } from '@bellwether/cluster';
import { describe, expect, it } from 'vitest';
import { counter, counterOn, site, type Counter } from './hosts.ts';

const PATIENTLY = { timeout: 45_000 };

/** Once the replica has caught up: a snapshot would hide the outcomes. */
async function add(group: Counter, times: number): Promise<number[]> {
  await group.readBarrier();
  expect(group.status.leadership).toEqual(group.leadership);
  return Promise.all(Array.from({ length: times }, () => group.propose(1)));
}

const countOn = async (host: ClusterHost, name: string): Promise<number> =>
  (await counterOn(host, name)).read(undefined);

describe('hosts', { timeout: 120_000 }, () => {
  it('catch up an absent node, and give it its share of the leaders', async () => {
    const { start, directory } = await site(3);
    const [one, two, three] = await Promise.all([start(1), start(2), start(3)]);
    const names = ['gone', 'a', 'b', 'c', 'd', 'e', 'f'];
    const gone = await counterOn(three, 'gone');
    await add(gone, 100);
    await expect.poll(() => gone.status.raft.firstIndex, PATIENTLY).toBeGreaterThan(1);
    await three.stop();

    expect(await one.removeGroup('gone')).toBe(true);
    const groups = await Promise.all(names.map((name) => counterOn(one, name)));
    await Promise.all(groups.map((group, at) => add(group, 100 + at)));
    const hasSnapshots = (host: ClusterHost): boolean =>
      names.every((name) => (host.find(name)?.status.raft.firstIndex ?? 0) > 1);
    await expect.poll(() => [one, two].every(hasSnapshots), PATIENTLY).toBe(true);

    const back = await start(3);
    const counts = await Promise.all(names.map((name) => countOn(back, name)));
    expect(counts).toEqual([100, 101, 102, 103, 104, 105, 106]);
    expect(readdirSync(`${directory}/3/groups/1`)).toEqual([]);
    const ledBy = (id: number) => groups.filter((it) => it.leadership.leaderId === id).length;
    await expect
      .poll(() => [1, 2, 3].map(ledBy).sort((a, b) => a - b), PATIENTLY)
      .toEqual([2, 2, 3]);
    const balanced = { cause: 'transfer', reason: 'balancing', newLeaderId: 3 };
    await expect
      .poll(() => groups.flatMap(({ failovers }) => failovers.recent), PATIENTLY)
      .toContainEqual(expect.objectContaining(balanced));
  });

  it('migrate their groups when one replaces another', async () => {
    const { start, peers } = await site(1);
    const [one, two] = await Promise.all([start(1), start(2)]);
    await one.createGroup('pinned', { nodes: [1] });
    await add(await counterOn(one, 'pinned'), 3);
    await add(await counterOn(one, 'everywhere'), 5);
    await one.addNode(peers[1]!);
    await expect(two.group('pinned')).rejects.toMatchObject({ code: 'NO_GROUP' });

    await expect(two.removeNode(1)).rejects.toThrow('group pinned has no voter other than');
    const moved = await one.moveGroup('pinned', { nodes: [2] });
    expect(moved).toEqual({ name: 'pinned', nodes: [2], isMoving: false });
    expect(one.find('pinned')).toBeUndefined();
    expect(await countOn(two, 'everywhere')).toBe(5);
    await two.removeNode(1);
    await one.stop();
    expect(await add(await counterOn(two, 'pinned'), 1)).toEqual([4]);
    expect(await add(await counterOn(two, 'everywhere'), 1)).toEqual([6]);
    expect(await countOn(two, 'new')).toBe(0);
  });
});

describe('a host', { timeout: 60_000 }, () => {
  it('keeps a group across a stop of the group or the node, and emits events', async () => {
    const { start } = await site(1, {});
    const first = await start(1);
    const orders = await first.group('orders', counter());
    expect(first.find('orders')).toBe(orders);
    await orders.propose(7);
    await orders.stop();
    expect(first.find('orders')).toBeUndefined();
    expect(await (await first.group('orders', counter())).propose(1)).toBe(8);
    await first.stop();

    const host = await start(1);
    expect(await once(host, 'group')).toEqual([{ name: 'orders', nodes: [1], isMoving: false }]);
    const again = await host.group('orders', counter());
    expect(await again.read(undefined)).toBe(8);
    const [told] = await Promise.all([once(host, 'groupRemoved'), host.removeGroup('orders')]);
    expect([told, host.groups, await host.removeGroup('orders')]).toEqual([['orders'], [], false]);
    await expect(again.propose(1)).rejects.toMatchObject({ code: 'STOPPED' });
  });

  it('stops a group whose state machine throws, and no other', async () => {
    const host = await (await site(1)).start(1);
    const [bad, good] = await Promise.all([counterOn(host, 'bad'), counterOn(host, 'good')]);
    const told = once(host, 'error');
    await expect(bad.propose(-1)).rejects.toMatchObject({ code: 'STATE_MACHINE_FAILED' });
    expect(await told).toMatchObject([{ code: 'STATE_MACHINE_FAILED' }, 'bad']);
    expect(await good.propose(2)).toBe(2);
  });

  it('rejects an invalid request, and creates nothing', async () => {
    const { start, peers } = await site(1, {});
    const host = await start(1);
    const group = await host.group('orders', counter());
    await expect(host.group('../x', counter())).rejects.toThrow('the name of a group must be');
    await expect(host.group('x')).rejects.toThrow('pass either a state machine to group()');
    await expect(host.group('x', {} as never)).rejects.toThrow('apply() is missing');
    await expect(host.group('orders', counter())).rejects.toThrow('another state machine');
    await expect(host.createGroup('x', { nodes: [7] })).rejects.toThrow('node 7 is not a member');
    await expect(host.createGroup('x', { nodes: [] })).rejects.toThrow('there is no voter');
    await expect(host.createGroup('x', { node: [1] } as never)).rejects.toThrow('nodes');
    await expect(host.moveGroup('x', {})).rejects.toMatchObject({ code: 'NO_GROUP' });
    await expect(group.addNode(peers[1]!)).rejects.toThrow('moveGroup');
    await expect(ClusterHost.start({ onLeadership() {} } as never)).rejects.toThrow('onLeadership');
    expect(host.groups.map(({ name }) => name)).toEqual(['orders']);
  });

  it('waits for a majority only until its timeout or its stop', async () => {
    const host = await (await site(3)).start(1);
    const waiting = host.group('x').catch((error: unknown) => error);
    const timedOut = { code: 'TIMED_OUT' };
    await expect(host.createGroup('x', { timeoutMs: 20 })).rejects.toMatchObject(timedOut);
    await host.stop();
    expect(await waiting).toMatchObject({ code: 'STOPPED' });
  });

  it('refuses the directory of a plain cluster', async () => {
    const { start, peers, directory } = await site(1);
    const dataDir = `${directory}/1`;
    await (await Cluster.start({ id: 1, peers, dataDir, stateMachine: counter() })).stop();
    await expect(start(1)).rejects.toMatchObject({ code: 'wrongCluster' });
  });
});
