import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { CertificateAuthority, titled, whyNoCertificates } from '@bellwether/testbed';
import { expect, onTestFinished, test } from 'vitest';
import { askAdmin } from '../../src/remote/admin/ask-admin.ts';
import { tlsFrom } from '../../src/remote/tls-flags.ts';
import { scratchDirectory } from '../support/scratch.ts';

test.skipIf(whyNoCertificates() !== undefined)(
  titled(
    "an admin server on loopback is reached over HTTPS, and must have the node's certificate",
    whyNoCertificates(),
  ),
  async () => {
    const authority = new CertificateAuthority();
    const server = createServer(authority.issue(['db1.test']), ({ method, url }, response) => {
      response.end(`${method} ${url}`);
    });
    onTestFinished(() => void server.close());
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const ca = join(scratchDirectory({ 'ca.pem': authority.certificate }), 'ca.pem');
    const tls = tlsFrom({ ca }, {})!;
    const { port } = server.address() as AddressInfo;
    const endpoint = { host: '127.0.0.1', port, path: '/commands', isLocal: true, tls };
    const request = { method: 'POST', command: 'transfer', timeoutMs: 5_000 } as const;
    const ask = async (nodeName: string): Promise<string> =>
      text(await askAdmin({ ...endpoint, nodeName }, { ...request, content: 'public' }));
    expect(await ask('db1.test')).toBe('POST /commands/transfer');
    await expect(ask('db2.test')).rejects.toThrow('not for db2.test, but for db1.test');
  },
);
