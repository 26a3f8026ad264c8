import { join } from 'node:path';
import { ClusterHost, type NodeStatus } from '@bellwether/cluster';
import { expect, it } from 'vitest';
import { bank, deposit } from '../embedding/accounts.ts';

const PATIENTLY = { timeout: 45_000 };
const SLOW = { timeout: 120_000 };
const QUIET = { onEvent: (): void => undefined };

type Node = { readonly cluster: { readonly status: NodeStatus } };

const serves = ({ cluster }: Node): boolean => cluster.status.leadership.isServing;

it('two nodes that have lost their disks start no cluster without the third', SLOW, async () => {
  const { start, startAll, directory } = await bank(3, { more: QUIET });
  const before = await startAll();
  await before[0].cluster.propose(deposit('a', 7));
  for (const { cluster } of before) await cluster.readBarrier();
  await Promise.all(before.map(({ cluster }) => cluster.stop()));

  const waiting = new Set<number>();
  const startEmpty = (id: number) =>
    start(id, {
      dataDir: join(directory, `empty-${id}`),
      onEvent: (text) => void (text.includes('waits for node 3') && waiting.add(id)),
    });
  const empty = await Promise.all([startEmpty(1), startEmpty(2)]);
  await expect.poll(() => waiting.size === 2 || empty.some(serves), PATIENTLY).toBe(true);
  await start(3);
  for (const { cluster } of empty) {
    await expect.poll(() => cluster.status.repair?.phase, PATIENTLY).toBe('blocked');
    expect(cluster.status.raft.lastIndex).toBe(0);
  }

  await Promise.all(empty.map(({ cluster }) => cluster.stop()));
  expect(await (await start(1)).cluster.propose(deposit('a'))).toBe(8);
});

it('a cluster without any write restarts with a majority', SLOW, async () => {
  const { start, startAll } = await bank(3, { more: QUIET });
  await Promise.all((await startAll()).map(({ cluster }) => cluster.stop()));
  const [one] = await Promise.all([start(1), start(2)]);
  expect(await one.cluster.propose(deposit('a'))).toBe(1);
});

it('a listed learner does not delay a new cluster', SLOW, async () => {
  const { start, peers: all } = await bank(3, { more: QUIET });
  const peers = all.with(2, { ...all[2]!, role: 'learner' } as (typeof all)[number]);
  const [one] = await Promise.all([start(1, { peers }), start(2, { peers })]);
  expect(await one.cluster.propose(deposit('a'))).toBe(1);
});

it('the option firstElection is refused with the rule that holds', async () => {
  const { start, peers, directory } = await bank(1);
  const removed: object = { firstElection: 'all' };
  const rule = 'was removed: a new cluster always waits for all its listed voters';
  await expect(start(1, removed)).rejects.toThrow(rule);
  const host = ClusterHost.start({ id: 1, peers, dataDir: directory, ...removed });
  await expect(host).rejects.toThrow(rule);
});
