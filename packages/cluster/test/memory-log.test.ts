import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, ConsensusClient, type MakeConsensus } from '@bellwether/cluster/internal';
import { expect, it, onTestFinished } from 'vitest';
import { Accounts, bank, deposit } from './embedding/accounts.ts';

const inMemory: MakeConsensus = (options, onEvent) =>
  new ConsensusClient(
    { ...options, storage: 'memory', secrets: ['a secret for this test'] },
    onEvent,
  );

it('keeps a short log in memory, catches a node up by snapshot, and writes no file', async () => {
  const { peers, directory } = await bank(3);
  const start = async (id: number, members: typeof peers, begin: 'founds' | 'joins') => {
    const dataDir = join(directory, `${id}`);
    const options = { id, peers: members, start: begin, dataDir, stateMachine: new Accounts() };
    const cluster = await Cluster.startWithConsensus(options, inMemory);
    onTestFinished(() => cluster.stop());
    return cluster;
  };
  const first = await start(1, peers.slice(0, 1), 'founds');
  const large = { ...deposit('ann'), note: 'x'.repeat(256 * 1024) };
  for (let count = 0; count < 120; count += 1) await first.propose(large);
  await expect.poll(() => first.status.raft.firstIndex).toBeGreaterThan(60);

  const second = await start(2, peers.slice(0, 2), 'joins');
  await first.addNode({ ...peers[1]!, role: 'learner' });
  expect(await second.read({ account: 'ann' })).toBe(120);
  expect(readdirSync(directory)).toEqual([]);
});
