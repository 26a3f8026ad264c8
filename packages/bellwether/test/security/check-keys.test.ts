import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CertificateAuthority, titled, whyNoCertificates } from '@bellwether/testbed';
import { beforeAll, describe, expect, it } from 'vitest';
import { formatFinding } from '../../src/config/findings.ts';
import { loadConfig } from '../../src/config/load-config.ts';
import { checkKeys } from '../../src/node/check-keys.ts';
import { outcomeOf } from '../support/outcome.ts';
import { inDays, type IssuedFiles, writeFiles } from './issued-files.ts';

const missing = whyNoCertificates();
const PAST = { from: inDays(-9), to: inDays(-1) };
const YEAR = { to: inDays(365) };

describe.skipIf(missing !== undefined)(titled('serve --check', missing), () => {
  let root: CertificateAuthority;
  let issuing: CertificateAuthority;
  beforeAll(() => {
    root = new CertificateAuthority('root');
    issuing = new CertificateAuthority('issuing', root);
  });

  function files(terms: object = {}, host = 'db1.example'): IssuedFiles {
    return { ...issuing.issue([host], { ...YEAR, ...terms }), ca: issuing.certificate };
  }
  const withLists = (own: IssuedFiles, terms = YEAR): IssuedFiles => ({
    ...own,
    ca: root.certificate + issuing.certificate,
    crl: root.revocationList(YEAR) + issuing.revocationList(terms),
  });

  function settingsFile(issued: IssuedFiles, more: object = {}): string {
    const file = join(writeFiles(issued), 'node.yaml');
    const peers = [1, 2].map((id) => ({ id, host: `db${id}.example.`, port: 2888 }));
    const lists = issued.crl && { revocationLists: ['lists.pem'] };
    const tls = { key: 'node.pem', ca: 'ca.pem', clients: { port: 2281 }, ...lists, ...more };
    writeFileSync(file, JSON.stringify({ nodeId: 1, dataDir: 'data', peers, tls }));
    return file;
  }

  async function findings(issued: IssuedFiles, more?: object): Promise<string[]> {
    const found = await checkKeys(loadConfig(settingsFile(issued, more)).config);
    const place = { file: '', line: 1, column: 1 };
    return found.map((each) => `${each.severity}${formatFinding({ ...each, place })}`);
  }

  it('fails for a node certificate that is for serverAuth only', async () => {
    const file = settingsFile(files({ onlyFor: 'serverAuth' }));
    const { code, err } = await outcomeOf('serve', '--check', file);
    expect(code).toBe(2);
    expect(err).toMatch(/node\.pem.*extendedKeyUsage must name clientAuth and serverAuth/);
  });

  it('has no findings for files that work', async () => {
    expect(await findings(files())).toEqual([]);
    expect(await findings(withLists(files()))).toEqual([]);
    const serverOnly = { peers: 'off', clients: { plainPort: 'both' } };
    expect(await findings(files({ onlyFor: 'serverAuth' }), serverOnly)).toEqual([]);
  });

  it('warns when a node with only a TLS port cannot be its own client', async () => {
    const found = await findings(files({ onlyFor: 'serverAuth' }), { peers: 'off' });
    expect(found).toEqual([
      expect.stringMatching(/^warning.*the dashboard cannot query the nodes/),
    ]);
  });

  function revoked(): IssuedFiles {
    const own = files();
    issuing.revoke(own);
    return withLists(own);
  }

  it.each<[string, () => IssuedFiles, object?]>([
    ['is not for servers', () => files({ onlyFor: 'clientAuth' }), { peers: 'off' }],
    ['is not for this use', () => files({ extensions: ['keyUsage = nonRepudiation'] })],
    ['is for db2.example, not for db1.example.', () => files({}, 'db2.example')],
    ['CN=db1.example has expired', () => files(PAST)],
    ['is not valid yet', () => files({ from: inDays(1) })],
    ['missing intermediate CA', () => ({ ...files(), ca: root.certificate })],
    [
      'CA whose own certificate has expired',
      () => ({ ...files(), ca: root.certify(issuing, PAST) }),
    ],
    ['does not match the private key', () => ({ ...files(), key: files().key })],
    ['no TLS handshake succeeds', files, { ciphers: 'UNKNOWN' }],
    ['was revoked', revoked],
    ['revocation list of CN=issuing has expired', () => withLists(files(), PAST)],
    ['trust the root too', () => ({ ...files(), crl: issuing.revocationList(YEAR) })],
    [
      'without a revocation list',
      () => ({ ...withLists(files()), crl: root.revocationList(YEAR) }),
    ],
  ])('reports the error "%s"', async (text, issued, more) => {
    const errors = (await findings(issued(), more)).filter((each) => each.startsWith('error'));
    expect(errors.join('\n')).toContain(text);
  });

  it('warns when no cipher of TLS 1.2 fits the key', async () => {
    const found = await findings(files(), { ciphers: 'ECDHE-RSA-AES128-GCM-SHA256' });
    expect(found).toEqual([expect.stringMatching(/^warning.*clients without TLS 1.3/)]);
  });

  it("warns when clients' certificates could pass as peers", async () => {
    const unchecked = { checkNames: false };
    expect(await findings(files(), unchecked)).toEqual([
      expect.stringMatching(/^warning.*peerNames/),
    ]);
    expect(await findings(files(), { ...unchecked, peerNames: ['db*.example'] })).toEqual([]);
  });
});
