import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { askMode, findFreePorts } from '@bellwether/testbed';
import { describe, expect, it } from 'vitest';
import { readBlocks } from '../docs/blocks.ts';
import { withCluster, type TestCluster } from './cluster-fixture.ts';
import { poll } from './poll.ts';
import { haproxy, titleOf } from './requirements.ts';
import { ServerProcess } from './server-process.ts';
import type { TestNode } from './test-node.ts';

const NOTICED_MS = 20_000;

/** The example of the page, with the places of this cluster. */
function configFor(cluster: TestCluster, health: readonly number[], doors: readonly number[]) {
  const block = readBlocks().find(({ language }) => language === 'haproxy');
  let text = block!.code.replace(':2181', `127.0.0.1:${doors[0]}`);
  text = text.replace(':2182', `127.0.0.1:${doors[1]}`);
  for (const [i, node] of cluster.nodes.entries()) {
    text = text.replaceAll(`db${i + 1}.example:2181`, `${node.address} port ${health[i]}`);
  }
  expect(text).not.toContain('example');
  const file = join(dirname(cluster.nodes[0]!.configFile), 'haproxy.cfg');
  writeFileSync(file, text);
  return file;
}

describe.skipIf(haproxy.missing !== undefined)(titleOf(haproxy), () => {
  it(
    'routes clients to serving nodes, and writers to the leader',
    { timeout: 90_000 },
    async () => {
      const [health, doors] = [await findFreePorts(3), await findFreePorts(2)];
      const config = (id: number) => [`bellwether.healthPort=${health[id - 1]}`];
      await withCluster(
        async (cluster) => {
          const proxy = new ServerProcess([
            'haproxy',
            '-db',
            '-f',
            configFor(cluster, health, doors),
          ]);
          const [clients, writers] = doors.map((port) => `127.0.0.1:${port}`);
          const status = async (node: TestNode, path: string): Promise<number> => {
            const port = health[cluster.nodes.indexOf(node)];
            return (await fetch(`http://127.0.0.1:${port}${path}`)).status;
          };
          const leads = (): Promise<string> =>
            poll('the leader is reached', NOTICED_MS, async () => {
              const mode = await askMode(writers!);
              return mode === 'leader' ? mode : undefined;
            });
          try {
            await leads();
            const first = await cluster.waitForLeader();
            await first.kill();
            await leads();
            await poll('clients are served', NOTICED_MS, () => askMode(clients!));
            // Without a majority no client is routed anywhere, and no node needs a restart.
            const second = await cluster.waitForLeader();
            await second.kill();
            const last = cluster.nodes.find((node) => node.isRunning)!;
            await poll('no node is ready', NOTICED_MS, async () =>
              (await status(last, '/ready')) === 503 ? true : undefined,
            );
            expect(await status(last, '/live')).toBe(200);
            await poll('clients are refused', NOTICED_MS, async () =>
              (await askMode(clients!)) === undefined ? true : undefined,
            );
            await cluster.startAll();
            await leads();
            await poll('clients are served again', NOTICED_MS, () => askMode(clients!));
          } finally {
            await proxy.end('SIGKILL');
          }
        },
        { configOf: config },
      );
    },
  );
});
