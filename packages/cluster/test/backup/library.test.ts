import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { backupStoppedNodes, Cluster, ClusterHost, inspectBackup } from '@bellwether/cluster';
import { recoverCluster, restoreBackup } from '@bellwether/cluster';
import { findFreePorts } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { counter, counterOn, site, type Counter } from '../groups/hosts.ts';
import { temporaryDirectory } from '../support.ts';

const PATIENTLY = { timeout: 45_000 };

async function peersOf(ids: readonly number[]) {
  const ports = await findFreePorts(ids.length);
  return ids.map((id, at) => ({ id, host: 'localhost', port: ports[at]! }));
}

async function startClusters(ids: readonly number[], directory: string): Promise<Counter[]> {
  const peers = await peersOf(ids);
  const start = async (id: number): Promise<Counter> => {
    const dataDir = join(directory, String(id));
    const node = await Cluster.start({ id, peers, dataDir, stateMachine: counter() });
    onTestFinished(() => node.stop());
    return node;
  };
  return Promise.all(ids.map(start));
}

async function startHosts(
  ids: readonly number[],
  directory: string,
  addresses?: Awaited<ReturnType<typeof peersOf>>,
): Promise<ClusterHost[]> {
  const peers = addresses ?? (await peersOf(ids));
  const start = async (id: number): Promise<ClusterHost> => {
    const dataDir = join(directory, String(id));
    const host = await ClusterHost.start({ id, peers, dataDir, stateMachineFor: counter });
    onTestFinished(() => host.stop());
    return host;
  };
  return Promise.all(ids.map(start));
}

function tokenOf(nodes: readonly Counter[]): Promise<number> {
  return new Promise((resolve) => {
    for (const node of nodes) void node.lead(({ fencingToken }) => resolve(fencingToken));
  });
}

const stopAll = (nodes: readonly { stop(): Promise<void> }[]): Promise<unknown> =>
  Promise.all(nodes.map((node) => node.stop()));
const countOn = async (host: ClusterHost, name: string): Promise<number> =>
  (await counterOn(host, name)).read(undefined);

describe('a Cluster', { timeout: 120_000 }, () => {
  it('is restored and recovered into other nodes, whose tokens and indexes are higher', async () => {
    const directory = temporaryDirectory();
    const at = (name: string | number): string => join(directory, String(name));
    const old = await startClusters([1, 2, 3], directory);
    await old[0]!.propose(5);
    const info = await old[1]!.backup(at('backup.gz'));
    expect(await inspectBackup(at('backup.gz'))).toEqual(info);
    await old[2]!.propose(2);
    const tokens = [await tokenOf(old)];
    const stopped = { from: [at(3)], stateMachine: counter() };
    await expect(recoverCluster({ ...stopped, to: at(9) })).rejects.toMatchObject({
      code: 'locked',
    });
    await stopAll(old);

    await restoreBackup(at('backup.gz'), { to: [at(4), at(5)] });
    const restored = await startClusters([4, 5], directory);
    expect(await restored[0]!.propose(10)).toBe(15);
    tokens.push(await tokenOf(restored));
    await stopAll(restored);
    await expect(recoverCluster({ ...stopped, from: [at(3), at(4)], to: at(9) })).rejects.toThrow(
      /2 histories/,
    );

    const declined = await recoverCluster({ ...stopped, to: at(9), confirm: () => false });
    expect(declined).toMatchObject({
      recovered: false,
      groups: [{ voters: [1, 2, 3], votersRead: [3], isComplete: false }],
    });
    await recoverCluster({ ...stopped, stateMachine: counter(), to: at(9) });
    const [alone] = await startClusters([9], directory);
    expect(await alone!.propose(1)).toBe(8);
    expect(alone!.appliedIndex).toBeGreaterThan(restored[0]!.appliedIndex);
    tokens.push(await tokenOf([alone!]));
    expect(tokens[1]).toBeGreaterThan(tokens[0]!);
    expect(tokens[2]).toBeGreaterThan(tokens[1]!);
  });

  it('gives its restored state to an empty node, from a leader that joined with a copy', async () => {
    const directory = temporaryDirectory();
    const at = (name: string | number): string => join(directory, String(name));
    const [old] = await startClusters([9], directory);
    await old!.propose(5);
    await old!.backup(at('backup'));
    await restoreBackup(at('backup'), { to: [at(1), at(2)] });
    const peers = await peersOf([1, 2, 3]);
    const start = async (id: number): Promise<Counter> => {
      const node = await Cluster.start({
        id,
        peers: peers.slice(0, id),
        start: id === 1 ? 'founds' : 'joins',
        dataDir: at(id),
        stateMachine: counter(),
      });
      onTestFinished(() => node.stop());
      return node;
    };
    const [founder, joiner] = [await start(1), await start(2)];
    await founder.addNode(peers[1]!);
    await expect.poll(() => joiner.status.raft.membership.voters, PATIENTLY).toEqual([1, 2]);
    await founder.removeNode(1);
    await expect.poll(() => joiner.leadership.role, PATIENTLY).toBe('leader');

    const empty = await start(3);
    await joiner.addNode(peers[2]!);
    expect(await Promise.race([empty.read(undefined), once(joiner, 'error')])).toBe(5);
  });

  it.each(['last.backup', 'last.backup.gz'])('keeps the %s of another history', async (name) => {
    const file = join(temporaryDirectory(), name);
    const [lost] = await startClusters([1], temporaryDirectory());
    await lost!.backup(file);
    await lost!.propose(5);
    expect(await lost!.backup(file)).not.toHaveProperty('kept');
    const good = readFileSync(file);
    const [empty] = await startClusters([1], temporaryDirectory());
    const { kept } = await empty!.backup(file);
    expect(await empty!.backup(file)).not.toHaveProperty('kept');
    expect(readFileSync(kept!)).toEqual(good);
  });

  it('keeps a file that is not a backup, and names what is wrong with one that is', async () => {
    const directory = temporaryDirectory();
    const file = join(directory, 'file');
    const [node] = await startClusters([1], directory);
    writeFileSync(file, 'notes');
    await expect(node!.backup(file)).rejects.toMatchObject({ code: 'BACKUP_FAILED' });
    expect(readFileSync(file, 'utf8')).toBe('notes');
    await node!.backup(`${file}.backup`);
    const bytes = readFileSync(`${file}.backup`);
    for (let at = 0; at < bytes.length; at += 3) {
      for (const broken of [bytes.subarray(0, at), bytes.with(at, bytes[at]! ^ 4)]) {
        writeFileSync(file, broken);
        await expect(inspectBackup(file)).rejects.toMatchObject({ code: 'BAD_BACKUP' });
      }
    }
  });
});

describe('hosts', { timeout: 120_000 }, () => {
  it('with one voter start a group on that alone, and then give it to their learner', async () => {
    const { start, peers, directory } = await site(2);
    const members = [peers[0]!, { ...peers[1]!, role: 'learner' as const }];
    const startIn = (place: string) =>
      Promise.all([1, 2].map((id) => start(id, { peers: members, dataDir: join(place, `${id}`) })));
    const expectOnBoth = async (hosts: ClusterHost[], count: number): Promise<void> => {
      const learner = await counterOn(hosts[1]!, 'all');
      expect(await learner.propose(1)).toBe(count);
      const raft = () => learner.status.raft;
      await expect
        .poll(raft, PATIENTLY)
        .toMatchObject({ membership: { voters: [1], learners: [2] } });
      // The initial members have version 0.
      expect(learner.status.members?.version).toBeGreaterThan(0);
    };
    const hosts = await startIn(directory);
    await hosts[0]!.createGroup('all');
    await expectOnBoth(hosts, 1);
    await hosts[0]!.backup(join(directory, 'backup'));
    await stopAll(hosts);

    const fresh = temporaryDirectory();
    await restoreBackup(join(directory, 'backup'), { to: [join(fresh, '1'), join(fresh, '2')] });
    const restored = await startIn(fresh);
    await expectOnBoth(restored, 2);
    await stopAll(restored);
    await expectOnBoth(await startIn(fresh), 3);
  });

  it('are backed up and recovered with their groups, also those on other nodes', async () => {
    const { start, directory } = await site(3);
    const at = (name: string | number): string => join(directory, String(name));
    const [one, two, three] = await Promise.all([start(1), start(2), start(3)]);
    await one.createGroup('far', { nodes: [3] });
    await one.createGroup('near', { nodes: [1, 2] });
    const add = async (host: ClusterHost, name: string, times: number): Promise<unknown> => {
      const group = await counterOn(host, name);
      await group.readBarrier();
      return Promise.all(Array.from({ length: times }, () => group.propose(1)));
    };
    await Promise.all([add(three, 'far', 70), add(one, 'near', 80), add(two, 'all', 90)]);
    const { groups } = await one.backup(at('online'));
    expect(groups.map(({ name, nodes }) => [name, nodes])).toEqual([
      [null, undefined],
      ['far', [3]],
      ['near', [1, 2]],
      ['all', undefined],
    ]);
    await three.stop();
    await expect(one.backup(at('online'))).rejects.toThrow(/group far cannot be backed up/);
    expect(await inspectBackup(at('online.partial'))).toMatchObject({
      groups: [{ name: null }, { name: 'near' }, { name: 'all' }],
      missing: [{ name: 'far' }],
    });
    await add(one, 'all', 1);
    await stopAll([one, two]);

    const fresh = temporaryDirectory();
    await restoreBackup(at('online'), { to: [join(fresh, '3'), join(fresh, '7')] });
    const [third, seventh] = await startHosts([3, 7], fresh);
    const counts = ['far', 'near', 'all'].map((name) => countOn(third!, name));
    expect(await Promise.all(counts)).toEqual([70, 80, 90]);
    const places = () => seventh!.groups.map(({ nodes }) => nodes);
    await expect.poll(places, PATIENTLY).toEqual([[3], [3, 7], [3, 7]]);
    await stopAll([third!, seventh!]);

    const stopped = { from: [at(1), at(2)], stateMachineFor: counter };
    const offline = await backupStoppedNodes(at('offline'), stopped);
    expect(offline.groups.map(({ name }) => name)).toEqual([null, 'near', 'all']);
    const result = await recoverCluster({ ...stopped, inPlace: true });
    expect(result.lostGroups).toEqual(['far']);
    expect(result.groups.map(({ isComplete }) => isComplete)).toEqual([true, true, true]);
    const addresses = await peersOf([1, 2]);
    for (const expected of [91, 92]) {
      const peers = await startHosts([1, 2], directory, addresses);
      expect(await countOn(peers[1]!, 'all')).toBe(expected);
      expect([await countOn(peers[0]!, 'near'), await countOn(peers[0]!, 'far')]).toEqual([80, 0]);
      await add(peers[0]!, 'all', 1);
      await stopAll(peers);
    }
  });
});

describe('a backup in format 1', { timeout: 120_000 }, () => {
  const restore = async (name: string): Promise<string> => {
    const directory = temporaryDirectory();
    const file = join(import.meta.dirname, 'testdata', name);
    await restoreBackup(file, { to: join(directory, '1') });
    return directory;
  };

  it('restores a Cluster', async () => {
    const [node] = await startClusters([1], await restore('cluster-format-1.backup'));
    expect(await node!.read(undefined)).toBe(42);
  });

  it('restores a host with its groups', async () => {
    const [host] = await startHosts([1], await restore('host-format-1.backup'));
    expect([await countOn(host!, 'a'), await countOn(host!, 'b')]).toEqual([7, 11]);
  });
});
