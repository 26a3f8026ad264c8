import { join } from 'node:path';
import { Cluster, type KeyMaterial, type PeerTls } from '@bellwether/cluster';
import { CertificateAuthority, findFreePorts, whyNoCertificates } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { temporaryDirectory } from '../support.ts';
import { Accounts, deposit } from './accounts.ts';

const reason = whyNoCertificates();
const title = `a cluster with TLS${reason === undefined ? '' : ` (skipped: ${reason})`}`;
const DAY_MS = 86_400_000;

describe.skipIf(reason !== undefined)(title, () => {
  const events: string[] = [];
  const onEvent = (text: string): void => void events.push(text);
  const start = async (count: number, tls: (id: number) => PeerTls | undefined) => {
    const ports = await findFreePorts(count);
    const directory = temporaryDirectory();
    const peers = ports.map((port, i) => ({ id: i + 1, host: '127.0.0.1', port }));
    return Promise.all(
      peers.map(async ({ id }) => {
        const stateMachine = new Accounts();
        const dataDir = join(directory, String(id));
        const cluster = await Cluster.start({
          id,
          peers,
          dataDir,
          stateMachine,
          tls: tls(id),
          onEvent,
        });
        onTestFinished(() => cluster.stop());
        return cluster;
      }),
    );
  };

  it('executes commands, and its certificates can be renewed', async () => {
    const authority = new CertificateAuthority();
    const issue = (): Partial<KeyMaterial> => ({
      ...authority.issue(['127.0.0.1']),
      ca: [authority.certificate],
    });
    const [one, two] = await start(2, () => ({ material: issue() }));
    expect(await one!.propose(deposit('a'))).toBe(1);
    expect(await two!.propose(deposit('a'))).toBe(2);
    one!.renewCertificates(issue());
    expect(() => one!.renewCertificates({ ...issue(), key: issue().key })).toThrow(
      "material.cert: its first certificate, which is the node's, belongs to another key",
    );
    const misnamed = { ...issue(), ...authority.issue(['other.example']) };
    expect(() => one!.renewCertificates(misnamed)).toThrow('not for 127.0.0.1');
    const foreign = { ...issue(), ...new CertificateAuthority('other').issue(['127.0.0.1']) };
    expect(() => one!.renewCertificates(foreign)).toThrow('no CA in material.ca has signed it');
    const yesterday = new Date(Date.now() - DAY_MS / 2);
    const expired = authority.issue(['127.0.0.1'], { to: yesterday });
    expect(() => one!.renewCertificates({ ...issue(), ...expired })).toThrow(
      `material.cert: it expired on ${yesterday.toISOString().slice(0, 10)}`,
    );
    expect(await one!.propose(deposit('a'))).toBe(3);
  });

  it('accepts chains in any order below an intermediate CA, and announces what expires', async () => {
    const root = new CertificateAuthority('root');
    const issuing = new CertificateAuthority('issuing', root);
    const issue = (terms = {}): Partial<KeyMaterial> => {
      const { key, cert } = issuing.issue(['127.0.0.1'], terms);
      return { key, cert: issuing.certificate + cert, ca: [issuing.certificate] };
    };
    const [one] = await start(2, () => ({ material: issue() }));
    expect(await one!.propose(deposit('a'))).toBe(1);
    expect(() => one!.renewCertificates(issue({ onlyFor: 'serverAuth' }))).toThrow(
      'its extendedKeyUsage lacks clientAuth',
    );
    const ending = { from: new Date(Date.now() - 9 * DAY_MS), to: new Date(Date.now() + DAY_MS) };
    const crl = [root.revocationList() + issuing.revocationList(ending)];
    one!.renewCertificates({ ...issue(), ca: [root.certificate], crl });
    await expect
      .poll(() => events.join(), { timeout: 15_000 })
      .toContain('tls.material.crl: the revocation list of CN=issuing expires in less than a day');
  });

  it('has no certificates to renew if it was started without TLS', async () => {
    const [cluster] = await start(1, () => undefined);
    expect(() => cluster!.renewCertificates({})).toThrow('this node was started without `tls`');
  });
});
