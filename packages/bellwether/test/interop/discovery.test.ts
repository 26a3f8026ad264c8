import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '@bellwether/client';
import { findFreePorts } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { publish, SERVICE, useNameServer } from '../discovery/records.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { poll } from './poll.ts';
import { SERVER } from './server-command.ts';
import { TestNode, THIS_MACHINE } from './test-node.ts';

useNameServer();

const title = 'nodes and clients that know one name';

// Other systems have one address on loopback.
describe.runIf(process.platform === 'linux' && SERVER === 'bellwether')(title, () => {
  it('bootstrap a cluster, and follow it to other addresses', { timeout: 180_000 }, async () => {
    const [port = 0, peerPort] = await findFreePorts(2);
    const directory = scratchDirectory({ password: 'secret\n' });
    const start = (id: number, address: string, name: string): TestNode => {
      const file = join(directory, `${id}.yaml`);
      const settings = {
        nodeId: id,
        dataDir: `data-${id}`,
        client: { address, port, reconfig: true },
        peerListenAddress: address,
        discovery: { name, founders: 2, peerPort },
        digest: { superPasswordFile: 'password' },
      };
      writeFileSync(file, JSON.stringify(settings));
      const node = new TestNode(id, port, file, {}, { ...THIS_MACHINE, address });
      onTestFinished(() => node.kill());
      node.start();
      return node;
    };
    publish({ 'db0.test': '127.0.0.10', 'db1.test': '127.0.0.11' }, port);
    const founders = [start(0, '127.0.0.10', SERVICE), start(1, '127.0.0.11', 'zk.test')];
    await Promise.all(founders.map((node) => node.waitUntilServing()));
    const connect = (name: string) => Client.connect(name, { sessionTimeoutMs: 60_000 });
    const clients = await Promise.all([SERVICE, `zk.test:${port}`].map(connect));
    const sessions = clients.map(({ sessionId }) => sessionId);
    try {
      // Node 1 moves, and node 2 replaces node 0, so none of the old addresses is left.
      await founders[1]!.stop();
      publish({ 'db1.test': '127.0.0.21', 'db2.test': '127.0.0.22' }, port);
      start(2, '127.0.0.22', SERVICE);
      await start(1, '127.0.0.21', 'zk.test').waitUntilServing();
      const login = `--password-file=${join(directory, 'password')}`;
      const args = [`--server=${SERVICE}`, `--peer-port=${peerPort}`, '--wait=60000', login];
      const { out, err } = await outcomeOf('members', 'sync', SERVICE, ...args, '--timeout=60000');
      expect(out, err).toBe('added: 2\nremoved: 0\nmembers: 1, 2\n');
      await founders[0]!.kill();
      for (const client of clients) {
        await poll('it writes', 60_000, () => client.setData('/', 'x').catch(() => undefined));
      }
      expect(clients.map(({ sessionId }) => sessionId)).toEqual(sessions);
    } finally {
      await Promise.all(clients.map((client) => client.close()));
    }
  });
});
