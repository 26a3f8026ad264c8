import { chmodSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '@bellwether/client';
import { findFreePorts } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { TestNode } from '../interop/test-node.ts';
import { notPrivateBelow } from '../support/modes.ts';
import { scratchDirectory } from '../support/scratch.ts';

it.skipIf(process.platform === 'win32')(
  'makes all that a node creates private, and leaves an existing directory as it is',
  { timeout: 60_000 },
  async () => {
    const [port = 0, peerPort, groupPort] = await findFreePorts(3);
    const home = scratchDirectory({});
    const volume = join(home, 'volume');
    mkdirSync(volume);
    chmodSync(volume, 0o775);
    const file = join(scratchDirectory({}), 'node.yaml');
    const settings = {
      nodeId: 1,
      dataDir: volume,
      dataLogDir: join(home, 'new', 'log'),
      audit: { file: join(home, 'audit', 'audit.log') },
      client: { port },
      peers: [{ id: 1, host: '127.0.0.1', port: peerPort }],
      groups: [{ name: 'named', port: groupPort }],
    };
    writeFileSync(file, JSON.stringify(settings));
    const node = new TestNode(1, port, file);
    onTestFinished(() => node.kill());
    const umask = process.umask(0);
    node.start();
    process.umask(umask);
    await node.waitUntilServing();
    const client = await Client.connect(`127.0.0.1:${groupPort}`);
    await client.create('/secret', 'x');
    await client.close();

    expect(readdirSync(volume)).toEqual(expect.arrayContaining(['groups', 'lock']));
    expect(statSync(join(home, 'audit', 'audit.log')).isFile()).toBe(true);
    expect(notPrivateBelow(home)).toEqual(['volume 775']);
  },
);
