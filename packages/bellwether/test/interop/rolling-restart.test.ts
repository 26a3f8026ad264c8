import { Client, isClientError } from '@bellwether/client';
import { describe, expect, it } from 'vitest';
import type { StopVerdict } from '../../src/remote/cluster-check/stop-verdict.ts';
import { outcomeOf } from '../support/outcome.ts';
import { withCluster } from './cluster-fixture.ts';
import { SERVER } from './server-command.ts';

const title = 'a rolling restart';

/** Writes until `isOver`, and retries writes that lost their connection. */
async function writeUntil(client: Client, isOver: () => boolean): Promise<number> {
  let writes = 0;
  while (!isOver()) {
    try {
      await client.setData('/n', String(writes));
      writes += 1;
    } catch (error) {
      if (!isClientError(error) || !error.retryable) throw error;
    }
  }
  return writes;
}

async function check(...args: readonly string[]): Promise<StopVerdict> {
  const { code, out } = await outcomeOf('upgrade-check', '--json', ...args);
  const verdict = JSON.parse(out) as StopVerdict;
  expect(code).toBe(verdict.canStop ? 0 : 1);
  return verdict;
}

describe.skipIf(SERVER === 'zookeeper')(title, () => {
  it('goes as fast as upgrade-check lets it, while a client writes', { timeout: 90_000 }, () =>
    withCluster(async (cluster) => {
      const client = await Client.connect(cluster.connectString);
      await client.create('/n', '');
      let isOver = false;
      const writing = writeUntil(client, () => isOver);
      const leader = await cluster.waitForLeader();
      const { order } = await check('--server', leader.address);
      expect(order).toHaveLength(3);
      expect(order.at(-1)).toBe(leader.id);
      for (const id of order) {
        const node = cluster.nodes.find((one) => one.id === id)!;
        // The one before has only been started again.
        const verdict = await check('--server', node.address, '--wait', '20000');
        expect(verdict).toMatchObject({ node: id, canStop: true });
        await node.stop();
        const other = cluster.nodes.find((one) => one !== node)!;
        const next = await check('--server', other.address);
        expect(next).toMatchObject({ node: other.id, canStop: false });
        node.start();
      }
      isOver = true;
      expect(await writing).toBeGreaterThan(100);
      await client.close();
    }),
  );
});
