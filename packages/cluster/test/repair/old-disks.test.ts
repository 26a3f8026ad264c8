import { cpSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { backupStoppedNodes, type ClusterHost } from '@bellwether/cluster';
import { findFreePorts } from '@bellwether/testbed';
import { describe, expect, it } from 'vitest';
import { counter, counterOn, site } from '../groups/hosts.ts';

const POLL = { timeout: 20_000, interval: 20 };

const add = async (host: ClusterHost, amount: number, group = 'g'): Promise<number> =>
  (await counterOn(host, group)).propose(amount);
const read = async (host: ClusterHost, group = 'g'): Promise<number> =>
  (await counterOn(host, group)).read(undefined);
const stop = (...hosts: ClusterHost[]) => Promise.all(hosts.map((host) => host.stop()));

/** Three nodes that have all applied one write of group `g`. */
async function threeNodes() {
  const { start, directory, peers } = await site(3);
  const events: string[] = [];
  const run: typeof start = (id, more) =>
    start(id, { onEvent: (text) => events.push(`${id}: ${text}`), ...more });
  const hosts = await Promise.all([run(1), run(2), run(3)]);
  await add(hosts[0], 1);
  await untilWhole(hosts, 1);
  const path = (name: string | number): string => join(directory, String(name));
  const copy = (id: number): void => cpSync(path(id), path(`${id}.old`), { recursive: true });
  const putBack = (id: number): void => {
    rmSync(path(id), { recursive: true });
    renameSync(path(`${id}.old`), path(id));
  };
  const salvage = (...ids: number[]) =>
    backupStoppedNodes(path('backup'), { from: ids.map(path), stateMachineFor: counter });
  return { hosts, run, path, copy, putBack, salvage, events, peers };
}

async function untilWhole(hosts: readonly ClusterHost[], count: number): Promise<void> {
  for (const host of hosts) {
    expect(await read(host)).toBe(count);
    await expect.poll(() => host.status.peers.every((it) => it.connected), POLL).toBe(true);
    await expect.poll(() => host.status.repair, POLL).toBeUndefined();
  }
}

describe('a disk that is not the latest of its node', { timeout: 60_000 }, () => {
  it.each(['replaced', 'rolled back'])('counts as lost after it was %s', async (how) => {
    const { hosts, run, path, copy, putBack, events, salvage } = await threeNodes();
    const [one, two] = hosts;
    await hosts[2].stop();
    copy(3);
    if (how === 'replaced') rmSync(path(3), { recursive: true });
    const three = await run(3);
    await untilWhole([one, two, three], 1);
    expect(three.status.history?.disk?.repair?.found).toBe(
      how === 'replaced' ? 'empty' : undefined,
    );
    await two.stop();
    await add(one, 100);
    await stop(one, three);
    putBack(3);
    const { groups } = (await salvage(2, 3)).report;
    expect(groups.map(({ votersRead }) => votersRead)).toEqual([[2], [2]]);

    const again = await Promise.all([run(2), run(3)]);
    const waiting = { finding: 'outdatedDisk', phase: 'waiting' };
    await expect.poll(() => again[1].status.repair, POLL).toMatchObject(waiting);
    expect(events.join('\n')).toContain('3: this data directory is outdated: node 2 knows');
    // It remembers without its witness.
    await stop(...again);
    const last = await run(3);
    await expect.poll(() => last.status.repair, POLL).toMatchObject(waiting);
    await untilWhole([last, ...(await Promise.all([run(1), run(2)]))], 101);
    expect(last.status.history?.disk?.repair?.found).toBe('outdated');
  });

  it('is recognized by the membership alone, and still has the group that only it held', async () => {
    const { hosts, run, path, putBack } = await threeNodes();
    const [one, two] = hosts;
    await one.group('own', undefined, { nodes: [1] });
    await add(one, 7, 'own');
    await one.stop();
    renameSync(path(1), path('1.old'));
    const empty = await run(1);
    const recorded = (): string => Buffer.from(two.status.raft.membership.context!).toString();
    await expect.poll(recorded, POLL).toMatch(/"disks":{"1":/);
    await stop(empty, two, hosts[2]);
    putBack(1);
    rmSync(join(path(2), 'peer-disks'));

    const [old] = await Promise.all([run(1), run(2)]);
    await expect.poll(() => old.status.repair?.finding, POLL).toBe('outdatedDisk');
    await run(3);
    expect(await read(old, 'own')).toBe(7);
  });

  it('counts as lost after its running node has written it back elsewhere', async () => {
    const { hosts, run, path, putBack, events } = await threeNodes();
    renameSync(path(3), path('3.old'));
    await expect.poll(() => events.join(), POLL).toContain('3: the lost files are written back');
    const known = (): string => readFileSync(join(path(2), 'peer-disks'), 'utf8');
    await expect.poll(known, POLL).toContain('"starts":2');
    await stop(...hosts);
    putBack(3);
    const [old] = await Promise.all([run(3), run(2)]);
    await expect.poll(() => old.status.repair?.finding, POLL).toBe('outdatedDisk');
  });

  it('stays valid if its replacement could not be repaired', async () => {
    const { hosts, run, path, putBack } = await threeNodes();
    await stop(...hosts);
    renameSync(path(3), path('3.old'));
    const [two, empty] = await Promise.all([run(2), run(3)]);
    await expect.poll(() => empty.status.repair?.phase, POLL).toBe('waiting');
    await empty.stop();
    putBack(3);
    await run(3);
    expect(await add(two, 1)).toBe(2);
  });

  it('cannot make a node give up its writes, even if no witness saw the rollback', async () => {
    const { hosts, run, path, copy, putBack, events } = await threeNodes();
    await stop(...hosts);
    copy(3);
    const pair = await Promise.all([run(1), run(3)]);
    await add(pair[0], 100);
    await pair[0].group('later');
    await stop(...pair);
    putBack(3);
    const [two] = await Promise.all([run(2), run(3)]);
    // Enough for a snapshot, so that the logs no longer overlap.
    for (let count = 0; count < 150; count += 1) await add(two, 1);
    await two.group('other');

    const one = await run(1);
    const conflict = { cause: 'diverged', finding: 'conflict', phase: 'blocked' };
    await expect.poll(() => one.status.repair, POLL).toMatchObject(conflict);
    await expect.poll(() => events.join('\n'), POLL).toMatch(/1: .*committed other entries/);
    expect(await add(two, 1)).toBe(152);
    await one.stop();
    rmSync(path(1), { recursive: true });
    expect(await read(await run(1))).toBe(152);
  });

  it('is not merged by a recovery with one that conflicts in a group', async () => {
    const { hosts, run, copy, putBack, salvage } = await threeNodes();
    await stop(...hosts);
    copy(3);
    for (const id of [1, 2]) {
      const pair = await Promise.all([run(id), run(3)]);
      await add(pair[0], id);
      await stop(...pair);
      if (id === 1) putBack(3);
    }
    await expect(salvage(1, 2, 3)).rejects.toThrow('the directories hold 2 histories');
  });
});

describe('a clone', { timeout: 60_000 }, () => {
  it('keeps away from its source, also while it records its addresses', async () => {
    const { hosts, run, path, copy, events, peers: sourcePeers } = await threeNodes();
    await stop(...hosts);
    [1, 2, 3].forEach(copy);
    const [source] = await Promise.all([run(1), run(2)]);
    events.length = 0;
    const ports = await findFreePorts(3);
    const peers = ports.map((port, at) => ({ id: at + 1, host: '127.0.0.1', port }));
    const clone = (id: number, more = {}) =>
      run(id, { peers, dataDir: path(`${id}.old`), onEvent: () => undefined, ...more });
    const clones = await Promise.all([clone(1), clone(2), clone(3)]);
    expect(await add(clones[2], 10)).toBe(11);
    await untilWhole(clones, 11);
    expect(clones[2].status.moved).toEqual([1, 2, 3]);
    await clones[2].addNode(peers[2]!);
    await clones[2].stop();
    const restarted = await clone(3);
    expect(await read(restarted)).toBe(11);
    expect(restarted.status.moved).toEqual([1, 2]);
    expect(events.join('\n')).not.toMatch(/(accepted|refused) node 3/);

    await restarted.stop();
    await clone(3, { peers: [...sourcePeers.slice(0, 2), peers[2]] });
    await expect.poll(() => events.join('\n'), POLL).toContain('belongs to a clone');
    expect(await add(source, 1)).toBe(2);
  });
});
