import { expect, it } from 'vitest';
import { loadConfig } from '../../src/config/load-config.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';

it('a TLS-only node lists its TLS port among the peers', async () => {
  const directory = scratchDirectory({
    'node.yaml': `nodeId: 1
dataDir: data
tls: { key: keys/node-localhost.pem, ca: keys/ca.pem, clients: { port: 2281 } }
peers: [{ id: 1, host: localhost, port: 2888, clientPort: 2281 }]
`,
  });
  await outcomeOf('certificates', '--out', `${directory}/keys`, '--node', 'localhost');
  const { client, members } = loadConfig(`${directory}/node.yaml`).config;
  expect([client.port, members[0]?.clientPort]).toEqual([undefined, 2281]);
});
