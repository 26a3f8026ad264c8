import { once } from 'node:events';
import { Client, type ClientError } from '@bellwether/client';
import { CertificateAuthority, titled, whyNoCertificates } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { TestServer } from '../server/support/test-server.ts';
import { HOST, settingsWith } from './issued-files.ts';

const missing = whyNoCertificates();

it.skipIf(missing !== undefined).each(['plaintext', 'TLS'])(
  titled('a %s client waits for an election at a port that accepts both', missing),
  async (kind) => {
    const authority = new CertificateAuthority();
    const files = { ...authority.issue([HOST]), ca: authority.certificate };
    const server = await TestServer.startLeaderless(settingsWith(files));
    onTestFinished(() => server.stop());
    const client = new Client(`${HOST}:${server.port}`, { tls: kind === 'TLS' && files });
    onTestFinished(() => client.close());
    const connected = client.connected();
    const [problem] = (await once(client, 'problem')) as [ClientError];
    expect(problem.tlsFailure).toBeUndefined();
    server.consensus.release();
    server.consensus.lead();
    await connected;
    expect(server.lines.join()).not.toContain('Unsuccessful handshake');
  },
);
