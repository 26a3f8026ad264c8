import { describe, expect, it } from 'vitest';
import { withCluster } from './cluster-fixture.ts';
import { SERVER } from './server-command.ts';
import { SteadyWriter } from './steady-writer.ts';

const PATIENTLY = { timeout: 30_000 };
const BELLWETHER_SECRET = 'the secret of these servers';

describe.skipIf(SERVER === 'zookeeper')('servers in plaintext', { timeout: 180_000 }, () => {
  it('get a secret in two rolling restarts, and then admit no node without it', () =>
    withCluster(
      async (cluster) => {
        for (const BELLWETHER_ALLOW_PLAINTEXT of ['migrating', undefined]) {
          for (const node of cluster.nodes) {
            const other = cluster.nodes.find((it) => it !== node)!;
            const path = `/${BELLWETHER_ALLOW_PLAINTEXT}-${node.id}`;
            const writer = await SteadyWriter.start(other, path);
            await node.stop();
            await writer.writesReached(writer.writes + 10);
            Object.assign(node.variables, { BELLWETHER_SECRET, BELLWETHER_ALLOW_PLAINTEXT });
            await cluster.startAll();
            await writer.stop();
            expect(writer.failure).toBeUndefined();
          }
        }
        const [first, , last] = cluster.nodes;
        expect(await first!.fourLetterWord('hlth')).toContain('plaintext peers: none');
        for (const word of ['conf', 'envi', 'view']) {
          expect(await first!.fourLetterWord(word)).not.toContain(BELLWETHER_SECRET);
        }

        await last!.stop();
        last!.variables['BELLWETHER_SECRET'] = undefined;
        last!.start();
        await last!.exitAfter('a start without the secret');
        expect(last!.output).toContain('could read and change all data');
        last!.variables['BELLWETHER_ALLOW_PLAINTEXT'] = 'true';
        last!.start();
        await expect.poll(() => last!.output, PATIENTLY).toContain("requires the cluster's secret");
        expect(await last!.mode()).toBeUndefined();
      },
      { without: ['tls', 'group', 'slowFlushes'] },
    ));
});
