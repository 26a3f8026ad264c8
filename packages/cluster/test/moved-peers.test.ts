import { join } from 'node:path';
import { findFreePorts } from '@bellwether/testbed';
import { Cluster, ConsensusClient, type MakeConsensus } from '@bellwether/cluster/internal';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Accounts, bank, deposit } from './embedding/accounts.ts';
import { transports } from './transports.ts';

it.each([1, 2])('connects when only node %i learns the new address', async (informed) => {
  const { start, connected, members } = await transports(4);
  const stale = [1, 2].map((id) => ({ ...members[id + 1]!, id }));
  const nodes = [await start(1, {}, stale), await start(2, {}, stale)] as const;
  nodes[informed - 1]!.transport.setAddresses(members);
  await connected(...nodes);
  expect(nodes.map(({ recorder }) => recorder.connections)).toEqual([['+2'], ['+1']]);
});

it('treats a member as down while another node has its address, and logs that once', async () => {
  const { start, events, members } = await transports(3);
  const stranger = await start(3, { listenOn: members[0] }, []);
  let dials = 0;
  const histories = { claim: () => String(dials++), refusalOf: () => undefined, onConnected() {} };
  const two = await start(2, { histories }, members.slice(0, 2));
  await expect.poll(() => dials).toBeGreaterThan(3);
  expect([two.recorder.connections, stranger.recorder.connections]).toEqual([[], []]);
  expect(events).toEqual([
    '3: refused node 2: node 1 was meant, but this is node 3',
    '2: node 1: refused: node 1 was meant, but this is node 3',
  ]);
});

it('restarts a cluster whose nodes all have new addresses', async () => {
  const { startAll, peers, directory } = await bank(3);
  const before = await startAll();
  await before[0].cluster.propose(deposit('ann', 5));
  await Promise.all(before.map(({ cluster }) => cluster.stop()));
  const [free] = await findFreePorts(1);
  // Nodes 1 and 2 get addresses that other members had.
  const moved = peers.map((peer, i) => ({ ...peer, port: peers[i + 1]?.port ?? free! }));
  const make: MakeConsensus = (options, onEvent) => {
    const consensus = new ConsensusClient({ ...options, listenOn: moved[options.id - 1] }, onEvent);
    consensus.setAddresses(moved);
    return consensus;
  };
  const restart = async ({ id }: { id: number }) => {
    const options = { id, peers, dataDir: join(directory, `${id}`), stateMachine: new Accounts() };
    const cluster = await Cluster.startWithConsensus(options, make);
    onTestFinished(() => cluster.stop());
    return cluster.read({ account: 'ann' });
  };
  expect(await Promise.all(peers.map(restart))).toEqual([5, 5, 5]);
});

it('soon dials a new member with a higher id, which does not know this node', async () => {
  // No link check runs.
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const { start, connected, members } = await transports(2);
  const [one, two] = [await start(1, {}, []), await start(2, {}, [])];
  two.recorder.guests = [1];
  one.transport.setPeers(members);
  await connected(one, two);
  expect(two.transport.isConnected(1)).toBe(true);
});
