import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createServer } from 'node:tls';
import { CertificateAuthority, titled, whyNoCertificates } from '@bellwether/testbed';
import { expect, onTestFinished, test } from 'vitest';
import { ownAddress } from '../../src/node/own-address.ts';
import { askWord } from '../../src/remote/ask-word.ts';
import type { ServerConfig } from '../../src/zookeeper/server-config.ts';
import { scratchDirectory } from '../support/scratch.ts';

test('a node with a plaintext port queries itself there', () => {
  const config = { client: { port: 2181 } } as ServerConfig;
  const address = { address: '0.0.0.0', family: 'IPv4', port: 2181 };
  expect(ownAddress(address, config)).toEqual({ host: 'localhost', port: 2181 });
});

test.skipIf(whyNoCertificates() !== undefined)(
  titled(
    'a TLS-only node queries itself with its own keys, whatever name they certify',
    whyNoCertificates(),
  ),
  async () => {
    const authority = new CertificateAuthority();
    const own = authority.issue(['db1.test']);
    const wanting = { requestCert: true, rejectUnauthorized: true, ca: authority.certificate };
    const server = createServer({ ...own, ...wanting }, (socket) => {
      socket.once('data', (word) => socket.end(`heard ${String(word)}`));
    });
    onTestFinished(() => void server.close());
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const directory = scratchDirectory({
      'own.pem': `${own.key}${own.cert}`,
      'ca.pem': authority.certificate,
    });
    const files = {
      keyStore: { path: join(directory, 'own.pem') },
      trustStore: { path: join(directory, 'ca.pem') },
    };
    const config = { client: {}, security: { clients: { files } } } as ServerConfig;
    const place = ownAddress(server.address() as AddressInfo, config);
    expect(await askWord(place, 'srvr', 5_000)).toBe('heard srvr');
  },
);
