import { Client } from '@bellwether/client';
import { Lock, ServiceRegistry } from '@bellwether/client/recipes';
import { runLater } from '@bellwether/testbed';
import { expect, it } from 'vitest';
import type { LocksReport } from '../../src/zookeeper/recipes/locks.ts';
import { outcomeOf } from '../support/outcome.ts';
import { GROUP } from './cluster-config.ts';
import { withCluster } from './cluster-fixture.ts';
import { SERVER } from './server-command.ts';

const PATIENTLY = { timeout: 45_000 };

it.skipIf(SERVER !== 'bellwether')(
  '`locks` and `services` show any group from any node, also after a restart',
  { timeout: 120_000 },
  () =>
    withCluster(async (cluster) => {
      const [first, , third] = cluster.nodes;
      const command = (...args: string[]) => outcomeOf(...args, '--server', cluster.connectString);
      const output = async (...args: string[]) => (await command(...args)).out;
      expect(await command('groups', 'move', GROUP, '--nodes', '2,3')).toMatchObject({ code: 0 });
      const groupPort = /group:\S+ listening for clients port=(\d+)/.exec(third!.output)![1]!;
      const options = { sessionTimeoutMs: 40_000 };
      const plain = await Client.connect(third!.address, options);
      const grouped = await Client.connect(`127.0.0.1:${groupPort}`, options);

      expect(await output('locks')).toBe('No lock is held, as far as your user may read.\n');
      await new Lock(plain, '/billing', { id: 'web-1\u001b[2J' }).acquire();
      await new Lock(grouped, '/deploy', { id: 'runner' }).acquire();
      new Lock(grouped, '/deploy', { id: 'next' }).acquire().catch(() => undefined);
      const instance = { id: 'api-1', address: '10.0.0.1', port: 80 };
      await new ServiceRegistry(grouped, '/services').register('api', instance);

      const expectReports = async (): Promise<void> => {
        await expect
          .poll(() => output('locks'), PATIENTLY)
          .toMatch(
            /^\/billing \(lock\)\n.*\n {2}holder +\S*web-1\S+ .* 0x\w+ +127\.0\.0\.1:\d+\n$/,
          );
        await expect
          .poll(() => output('locks', '--group', GROUP), PATIENTLY)
          .toMatch(/^\/deploy \(lock\)\n.*\n {2}holder +runner .*:\d+\n {2}waiter 1 +next .*\n$/);
        await expect
          .poll(() => output('services', '--group', GROUP), PATIENTLY)
          .toMatch(/^\/services\/api \(1 instance\)\n.*\n {2}api-1 +10\.0\.0\.1:80 +enabled /);
      };
      await expectReports();
      expect(await output('locks')).not.toContain('\u001b');
      expect((await command('locks', '--group', 'other')).err).toContain('no group "other"');

      const alone = await outcomeOf('locks', '--group', GROUP, '--server', first!.address);
      expect(alone.err).toContain(`no node of group ${GROUP} answers: add one of its nodes (2, 3)`);

      await cluster.killAll();
      await cluster.startAll();
      await expectReports();
      const [node, program] = cluster.deployment.bellwether;
      const json = await runLater(node, [program!, 'locks', '--json', '--server', first!.address]);
      expect((JSON.parse(json) as LocksReport).locks).toMatchObject([
        { path: '/billing', holders: [{ session: { name: plain.sessionId, node: 3 } }] },
      ]);
      await Promise.all([plain.close(), grouped.close()]);
    }),
);
