import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CertificateAuthority, titled, whyNoCertificates } from '@bellwether/testbed';
import { beforeAll, describe, expect, it } from 'vitest';
import { certificateDaysLeft } from '../../src/node/reports/node-report.ts';
import { Authority } from '../../src/tls/authority.ts';
import { loadKeys } from '../../src/tls/load-keys.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { HOST, identitiesAt, inDays, serverWith, writeFiles } from './issued-files.ts';

const missing = whyNoCertificates();
const EXPIRED = { from: inDays(-9), to: inDays(-1) };

describe.skipIf(missing !== undefined)(titled('chains of real issuers', missing), () => {
  let root: CertificateAuthority;
  let other: CertificateAuthority;
  let issuing: CertificateAuthority;
  beforeAll(() => {
    root = new CertificateAuthority('root');
    other = new CertificateAuthority('other root');
    issuing = new CertificateAuthority('issuing', root);
  });

  it.each<[string, () => [trusted: string, before: string, after: string]]>([
    ['only the intermediate CA is trusted', () => [issuing.certificate, '', '']],
    [
      'the chain begins at the root',
      () => [root.certificate, root.certificate + issuing.certificate, ''],
    ],
    [
      'the trust store has the intermediate CA',
      () => [issuing.certificate + root.certificate, '', ''],
    ],
    [
      'an unrelated CA is in the file',
      () => [root.certificate, other.certificate, issuing.certificate],
    ],
  ])('work for server and client when %s', async (_what, parts) => {
    const [ca, before, after] = parts();
    const filesOf = (host: string) => {
      const { key, cert } = issuing.issue([host]);
      return { ca, key, cert: `${before}${cert}${after}` };
    };
    expect(await identitiesAt(await serverWith(filesOf(HOST)), filesOf('ann'))).toContain('CN=ann');
  });

  it.each<[string, () => string]>([
    ['an expired copy', () => root.certify(issuing, EXPIRED)],
    ['a copy cross-signed by an untrusted root', () => other.certify(issuing)],
  ])('are presented with the usable intermediate CA after %s', async (_what, copy) => {
    const { key, cert } = issuing.issue([HOST]);
    const ca = root.certificate;
    const server = await serverWith({ ca, key, cert: cert + copy() + issuing.certificate });
    expect(await identitiesAt(server, { ca, ...root.issue(['ann']) })).toContain('CN=ann');
  });

  it('leave out an expired cross-signature above the trusted root', async () => {
    const { key, cert } = issuing.issue([HOST]);
    const bundle = cert + issuing.certificate + other.certify(root, EXPIRED);
    const server = await serverWith({ ca: root.certificate, key, cert: bundle });
    expect(certificateDaysLeft(server.replica.report())).toBeGreaterThan(0);
  });

  it('work for commands that trust only the intermediate CA', async () => {
    const ca = issuing.certificate;
    const { port } = await serverWith({ ca, ...issuing.issue([HOST]) });
    const { key, cert } = issuing.issue(['ann']);
    const directory = writeFiles({ ca, key, cert: ca + cert });
    // As Windows PowerShell redirects text.
    writeFileSync(join(directory, 'ca.pem'), `\uFEFF${ca}`, 'utf16le');
    const flags = ['--ca', join(directory, 'ca.pem'), '--cert', join(directory, 'node.pem')];
    for (const command of [['ls', '/'], ['status']]) {
      const outcome = await outcomeOf(...command, '--server', `${HOST}:${port}`, ...flags);
      expect(outcome).toMatchObject({ code: 0, err: '' });
    }
  });

  it('do not make the siblings of a trusted intermediate CA trusted', async () => {
    const ca = issuing.certificate;
    const server = await serverWith({ ca, ...issuing.issue([HOST]) });
    const { key, cert } = root.issue(['ann']);
    const refused = identitiesAt(server, { ca, key, cert: cert + root.certificate });
    await expect(refused).rejects.toMatchObject({ tlsFailure: 'certificateRefused' });
  });

  it('are refused with the true cause when an intermediate CA is missing', async () => {
    const ca = root.certificate;
    const incomplete = await serverWith({ ca, ...issuing.issue([HOST]) });
    await expect(identitiesAt(incomplete, { ca })).rejects.toThrow('missing intermediate CA');
    const server = await serverWith({ ca, ...root.issue([HOST]) });
    await expect(identitiesAt(server, { ca, ...issuing.issue(['ann']) })).rejects.toThrow();
    expect(server.lines.join()).toMatch(/missing intermediate CA .*its issuer is CN=issuing/);
  });

  it('are refused with the true cause when revocation lists lack their root', async () => {
    const ca = issuing.certificate;
    const server = await serverWith({
      ca,
      ...issuing.issue([HOST]),
      crl: issuing.revocationList(),
    });
    await expect(identitiesAt(server, { ca, ...issuing.issue(['ann']) })).rejects.toThrow();
    expect(server.lines.join()).toMatch(/Unsuccessful handshake.*(trusted root|trust the root)/);
  });

  it.each(['PEM', 'DER'])('are read from PKCS7 in %s', (form) => {
    const directory = scratchDirectory({ 'ca.pem': issuing.certificate + root.certificate });
    const convert = ['crl2pkcs7', '-nocrl', '-certfile', 'ca.pem', '-outform', form];
    const path = join(directory, 'chain.p7b');
    writeFileSync(path, execFileSync('openssl', convert, { cwd: directory }));
    const { certificates } = loadKeys({ trustStore: { path } });
    expect(certificates.map(({ subject }) => subject)).toEqual(['CN=issuing', 'CN=root']);
  });
});

it('issues a certificate without the trailing dot of a host name', () => {
  const subscriber = { kind: 'node', name: 'zk-1.zk.test.', hosts: ['zk-1.zk.test.'] } as const;
  const { file } = new Authority(scratchDirectory(), 30, Date.now()).issue(subscriber, 30);
  const { cert = '' } = loadKeys({ keyStore: { path: file } }).material;
  expect(new X509Certificate(cert).subjectAltName).toBe('DNS:zk-1.zk.test');
});
