import { Client } from '@bellwether/client';
import { expect, it, onTestFinished } from 'vitest';
import { outcomeOf } from '../support/outcome.ts';
import { withCluster } from './cluster-fixture.ts';
import { SERVER } from './server-command.ts';

const QUOTA = 1_050_000;
const DATA = 'x'.repeat(100_000);
const REFUSED = { code: 'quotaExceeded' };

function connect(address: string): Client {
  const client = new Client(address);
  onTestFinished(() => client.close());
  return client;
}

it.skipIf(SERVER !== 'bellwether')(
  'all groups share the quota of the smallest member, also after a restart',
  { timeout: 120_000 },
  () =>
    withCluster(
      async (cluster) => {
        const node = cluster.nodes[0]!;
        const quota = async () => (await node.view())?.quotas?.[0];
        const health = async () => (await outcomeOf('health', '--server', node.address)).out;
        const port = Number((await node.process!.waitForOutput(/group:.* port=(\d+) /))[1]);
        const [client, inGroup] = [connect(node.address), connect(node.addressAt(port))];
        await expect.poll(quota).toMatchObject({ max: QUOTA, setBy: 3 });
        for (let i = 0; i < 10; i++) await (i < 5 ? client : inGroup).create(`/${i}`, DATA);
        await expect(inGroup.create('/more', DATA)).rejects.toMatchObject(REFUSED);

        await cluster.killAll();
        await cluster.startAll();
        await expect.poll(health).toMatch(/node 1 uses 9\d% of the memory quota.*limit of node 3/);
        await expect(client.create('/more', DATA)).rejects.toMatchObject(REFUSED);

        for (const path of ['/7', '/8', '/9']) await inGroup.delete(path);
        await expect.poll(health).not.toContain('quota');
        await client.create('/more', DATA);
        const digests = await cluster.digestsAtSameZxid();
        expect(new Set(digests.map(({ digest }) => digest)).size).toBe(1);
      },
      { configOf: (id) => (id === 3 ? [`bellwether.memoryQuotaBytes=${QUOTA}`] : []) },
    ),
);
