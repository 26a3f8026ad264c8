import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  BUILT_COMMAND,
  CertificateAuthority,
  type Certified,
  findFreePortBlock,
  ManagedProcess,
  runToEnd,
  titled,
  whyNoCertificates,
} from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { scratchDirectory } from '../support/scratch.ts';
import { HOST, inDays } from './issued-files.ts';

const missing = whyNoCertificates();
const POLL = { timeout: 30_000 };

it.skipIf(missing)(
  titled('`follow` checks its keys as a server does', missing),
  { timeout: 90_000 },
  async () => {
    const ca = new CertificateAuthority();
    const port = await findFreePortBlock(4);
    const pem = ({ key, cert }: Certified): string => key + cert;
    const config = {
      nodeId: 1,
      dataDir: 'data',
      peers: [{ id: 1, host: HOST, port }],
      client: { address: HOST, port: 0 },
      tls: { key: 'node.pem', ca: 'ca.pem' },
    };
    const directory = scratchDirectory({
      'node.yaml': JSON.stringify(config),
      'node.pem': pem(ca.issue([HOST], { from: inDays(-90), to: inDays(2) })),
      'ca.pem': ca.certificate,
      secret: 'a'.repeat(32),
    });
    const [file, secret, keys] = ['node.yaml', 'secret', 'node.pem'].map((it) =>
      join(directory, it),
    );
    const link = ['--config', file!, '--secret-file', secret!, '--port-offset', '1'];
    const command = (...args: string[]) =>
      [process.execPath, BUILT_COMMAND, ...args, ...link] as const;
    // The ports are free, so there is no ZooKeeper to follow.
    const follow = new ManagedProcess(
      command('follow', `${HOST}:${port + 2}:${port + 3}`, '--plain-quorum'),
      { name: 'follow' },
    );
    follow.start();
    onTestFinished(() => follow.kill());
    const logged = (text: RegExp) => expect.poll(() => follow.output, POLL).toMatch(text);
    const check = async () => JSON.stringify(await runToEnd(command('takeover', '--check')));
    await logged(/event=certificateEnds/);

    writeFileSync(keys!, pem(new CertificateAuthority('other').issue([HOST])));
    await logged(/not signed by a CA.*the previous files stay in use.*event=certificatesRefused/);
    expect(await check()).toContain('its TLS files would not work');

    writeFileSync(keys!, pem(ca.issue([HOST])));
    await logged(/for=peers.*event=certificatesRenewed/);
    const renewed = await check();
    expect(renewed).toContain('node 1 is not following');
    expect(renewed).not.toContain('its TLS files would not work');
  },
);
