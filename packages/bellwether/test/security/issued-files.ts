import { join } from 'node:path';
import { Client, type TlsOptions } from '@bellwether/client';
import type { Certified } from '@bellwether/testbed';
import { onTestFinished } from 'vitest';
import type { ClientTlsConfig } from '../../src/tls/security-config.ts';
import { TestServer } from '../server/support/test-server.ts';
import { scratchDirectory } from '../support/scratch.ts';

export const HOST = '127.0.0.1';

export const inDays = (days: number): Date => new Date(Date.now() + days * 86_400_000);

/** The contents of a node's files, in PEM. */
export interface IssuedFiles extends Certified {
  readonly ca: string;
  readonly crl?: string;
}

/** Writes `node.pem`, `ca.pem` and `lists.pem`, and returns their directory. */
export function writeFiles({ key, cert, ca, crl = '' }: IssuedFiles): string {
  return scratchDirectory({ 'node.pem': `${cert}${key}`, 'ca.pem': ca, 'lists.pem': crl });
}

/** Settings for one port that accepts TLS and plaintext. */
export function settingsWith(issued: IssuedFiles) {
  const directory = writeFiles(issued);
  const files = {
    keyStore: { path: join(directory, 'node.pem') },
    trustStore: { path: join(directory, 'ca.pem') },
    revocationLists: issued.crl === undefined ? [] : [join(directory, 'lists.pem')],
  };
  const clients: ClientTlsConfig = { files, callers: 'need', listen: undefined, otherPort: 'both' };
  return { security: { clients } };
}

export async function serverWith(issued: IssuedFiles): Promise<TestServer> {
  const server = await TestServer.start(settingsWith(issued));
  server.wallAheadMs = Date.now() - server.wallMs;
  onTestFinished(() => server.stop());
  return server;
}

/** Connects, and returns the identities that the server has for the client. */
export async function identitiesAt({ port }: TestServer, tls: TlsOptions): Promise<string[]> {
  const client = await Client.connect(`${HOST}:${port}`, { tls });
  const identities = await client.whoAmI();
  await client.close();
  return identities.map(({ user }) => user);
}
