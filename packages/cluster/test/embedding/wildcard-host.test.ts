import { join } from 'node:path';
import { Cluster } from '@bellwether/cluster';
import { findFreePorts } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { temporaryDirectory } from '../support.ts';
import { Accounts } from './accounts.ts';

it('records the real hosts of nodes that list themselves as 0.0.0.0', async () => {
  const ports = await findFreePorts(2);
  const directory = temporaryDirectory();
  const nodes = await Promise.all(
    [1, 2].map(async (id) => {
      const peers = ports.map((port, i) => ({
        id: i + 1,
        host: i + 1 === id ? '0.0.0.0' : '127.0.0.1',
        port,
      }));
      const dataDir = join(directory, String(id));
      const node = await Cluster.start({
        id,
        peers,
        dataDir,
        secret: 'the secret of this test',
        stateMachine: new Accounts(),
      });
      onTestFinished(() => node.stop());
      return node;
    }),
  );
  const hosts = () =>
    nodes.flatMap(({ status }) => status.members?.members.map(({ host }) => host));
  await expect.poll(hosts, { timeout: 15_000 }).toEqual(Array(4).fill('127.0.0.1'));
});
