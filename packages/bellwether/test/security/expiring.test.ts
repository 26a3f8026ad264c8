import { once } from 'node:events';
import { connect, type ConnectionOptions } from 'node:tls';
import { CertificateAuthority, titled, whyNoCertificates } from '@bellwether/testbed';
import { beforeAll, describe, expect, it } from 'vitest';
import { clusterHealth } from '../../src/remote/cluster-check/cluster-health.ts';
import { healthText } from '../../src/remote/cluster-check/health-text.ts';
import { CERTIFICATE_METRICS } from '../../src/node/metrics/certificate-metric.ts';
import type { TestServer } from '../server/support/test-server.ts';
import { HOST, identitiesAt, inDays, serverWith } from './issued-files.ts';

const missing = whyNoCertificates();
const YEAR = { to: inDays(365) };

const healthOf = ({ port }: TestServer) => clusterHealth([{ host: HOST, port }], 10_000);

/** Days left, by the name and labels of each sample. */
function metricsOf({ server }: TestServer): Record<string, number> {
  const report = server.inspection.report();
  const samples = CERTIFICATE_METRICS.flatMap(({ name, samples }) =>
    samples(report).map(({ labels, value }) => {
      const key = `${name.replace(/^bellwether_|_expires_in_seconds$/g, '')} ${labels?.['subject'] ?? labels?.['issuer']}`;
      return [key, Math.round(value / 86_400)] as const;
    }),
  );
  return Object.fromEntries(samples);
}

describe.skipIf(missing !== undefined)(titled('what expires', missing), () => {
  let authority: CertificateAuthority;
  beforeAll(() => void (authority = new CertificateAuthority()));
  const files = (host: string, terms: object = YEAR) => ({
    ...authority.issue([host], terms),
    ca: authority.certificate,
  });

  it('is announced in log, metric and health: an overdue revocation list', async () => {
    const crl = authority.revocationList({ from: inDays(-27), to: inDays(3.1) });
    const server = await serverWith({ ...files(HOST), crl });
    const what = 'the revocation list of CN=test CA expires in 3 days';
    expect(server.lines.join()).toContain(what);
    expect(metricsOf(server)).toMatchObject({ 'revocation_list CN=test CA': 3 });
    expect((await healthOf(server)).problems).toMatchObject([{ what: `node 1: ${what}` }]);
  });

  it('is shown, but is no problem: a short-lived list that is fresh', async () => {
    const crl = authority.revocationList({ to: inDays(3.1) });
    const health = await healthOf(await serverWith({ ...files(HOST), crl }));
    expect(health.status).toBe('well');
    expect(healthText(health)).toContain('the revocation list of CN=test CA expires in 3 days');
  });

  it('is named as the cause when an expired list locks clients out', async () => {
    const crl = authority.revocationList({ from: inDays(-9), to: inDays(-1) });
    const server = await serverWith({ ...files(HOST), crl });
    await expect(identitiesAt(server, files('ann'))).rejects.toThrow();
    expect(server.lines.join()).toContain('the revocation list of its CA has expired');
  });

  it("is announced until it is renewed: a client's certificate", async () => {
    const server = await serverWith(files(HOST));
    await identitiesAt(server, files('ann', { from: inDays(-88), to: inDays(2.1) }));
    await identitiesAt(server, files('short-lived', { from: inDays(-0.1), to: inDays(1) }));
    const what = 'the client certificate of CN=ann expires in 2 days';
    await expect.poll(() => server.lines.join(), { timeout: 15_000 }).toContain(what);
    expect(metricsOf(server)).toMatchObject({ 'client_certificate CN=ann': 2 });
    expect(await healthOf(server)).toMatchObject({ status: 'well', expiring: [what] });
    await identitiesAt(server, files('ann'));
    expect((await healthOf(server)).expiring).toBeUndefined();
  });

  it.each(['TLSv1.2', 'TLSv1.3'] as const)(
    "is verified on every connection, because no client's session is resumed: %s",
    async (maxVersion) => {
      const { port } = await serverWith(files(HOST));
      const options: ConnectionOptions = { ...files('ann'), host: HOST, port, maxVersion };
      const first = connect(options);
      let session: Buffer | undefined;
      first.on('session', (offered: Buffer) => (session = offered)).write('ruok');
      expect((await first.toArray()).join('')).toBe('imok');
      const second = connect({ ...options, session });
      await once(second, 'secureConnect');
      expect(second.isSessionReused()).toBe(false);
      second.destroy();
    },
  );
});
