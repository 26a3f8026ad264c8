import { ConsensusClient, Cluster, type MakeConsensus } from '@bellwether/cluster/internal';
import { expect, it } from 'vitest';
import { Accounts, bank } from './embedding/accounts.ts';

it('reports why its thread cannot start, and can then be stopped', async () => {
  const { peers, directory } = await bank(1);
  let consensus: ConsensusClient | undefined;
  // A thread's options are cloned, which fails for a function.
  const refused: MakeConsensus = (options, onEvent) => {
    const notCloneable = { ...options, onEvent };
    return (consensus = new ConsensusClient(notCloneable, onEvent));
  };
  const options = { id: 1, peers, dataDir: directory, stateMachine: new Accounts() };
  await expect(Cluster.startWithConsensus(options, refused)).rejects.toThrow(/could not be cloned/);
  await expect(consensus!.stop()).resolves.toBeUndefined();
});
