import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  CertificateAuthority,
  type Certified,
  titled,
  whyNoCertificates,
} from '@bellwether/testbed';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { loadConfig } from '../../src/config/load-config.ts';
import { renewalCheck } from '../../src/node/check-keys.ts';
import { clusterHealth } from '../../src/remote/cluster-check/cluster-health.ts';
import { restartProblem } from '../../src/remote/cluster-check/expiries.ts';
import { askServer } from '../../src/remote/server-answer.ts';
import { RenewedKeys } from '../../src/tls/renewed-keys.ts';
import { TestServer } from '../server/support/test-server.ts';
import { HOST, inDays, settingsWith, writeFiles } from './issued-files.ts';

const missing = whyNoCertificates();
const WAIT = { timeout: 15_000 };

describe.skipIf(missing !== undefined)(titled('a renewal', missing), () => {
  let ca: CertificateAuthority;
  let next: CertificateAuthority;
  beforeAll(() => {
    ca = new CertificateAuthority();
    next = new CertificateAuthority('next');
  });
  const issue = (terms = {}, by = ca) => by.issue(['db1.example'], terms);

  function watch(own = issue(), crl = '') {
    const directory = writeFiles({ ...own, ca: ca.certificate, crl });
    const peers = [1, 2].map((id) => ({ id, host: `db${id}.example`, port: 2888 }));
    const tls = { key: 'node.pem', ca: 'ca.pem', ...(crl && { revocationLists: ['lists.pem'] }) };
    const file = join(directory, 'node.yaml');
    writeFileSync(file, JSON.stringify({ nodeId: 1, dataDir: 'data', peers, tls }));
    const { config } = loadConfig(file);
    const port = config.security!.peers!;
    const keys = new RenewedKeys({
      files: port.files,
      faultsIn: async (loaded) => [await renewalCheck(config)(loaded, port)],
      onRenewed: () => undefined,
      onError: () => undefined,
    });
    onTestFinished(() => keys.close());
    const write = (name: string, text: string) => {
      writeFileSync(join(directory, name), text);
      return keys.check();
    };
    return { keys, write, renew: ({ key, cert }: Certified) => write('node.pem', key + cert) };
  }

  it.each([
    ['not for db1.example', () => ca.issue(['db2.example'])],
    ['not signed by a CA', () => issue({}, new CertificateAuthority('other'))],
    ['not valid yet', () => issue({ from: inDays(1) })],
    ['extendedKeyUsage', () => issue({ onlyFor: 'serverAuth' })],
  ])('is refused, without holding up a new CA: %s', async (text, bad) => {
    const own = issue();
    const { keys, write, renew } = watch(own);
    await renew(bad());
    await write('ca.pem', ca.certificate + next.certificate);
    expect(keys.fault).toMatch(new RegExp(`node.pem: .*${text}`));
    expect(keys.material).toMatchObject({ cert: own.cert, ca: [ca.certificate, next.certificate] });
    await renew(own);
    expect(keys.fault).toBeUndefined();
  });

  it.each([0, 1])('changes the CA, whichever file is first: %i', async (first) => {
    const { keys, write, renew } = watch();
    const [before, own] = [keys.material, issue({}, next)];
    const steps = [() => renew(own), () => write('ca.pem', next.certificate)];
    await steps[first]!();
    expect(keys.material).toBe(before);
    await steps[1 - first]!();
    expect(keys).toMatchObject({ fault: undefined, material: { cert: own.cert } });
  });

  it('replaces an expired certificate', async () => {
    const { keys, renew } = watch(issue({ from: inDays(-9), to: inDays(-1) }));
    const own = issue();
    await renew(own);
    expect(keys).toMatchObject({ fault: undefined, material: { cert: own.cert } });
  });

  it("applies a list that revokes the node's own certificate", async () => {
    const own = issue();
    const { keys, write } = watch(own, ca.revocationList());
    const before = keys.material.crl;
    ca.revoke(own);
    await write('lists.pem', ca.revocationList());
    expect(keys.material.crl).not.toEqual(before);
    expect(keys.fault).toContain('revoked');
  });

  it('takes effect once it is valid', WAIT, async () => {
    const { keys, renew } = watch();
    const own = issue({ from: new Date(Date.now() + 1_500) });
    await renew(own);
    await expect.poll(() => [keys.material.cert, keys.fault], WAIT).toEqual([own.cert, undefined]);
  });

  it('that is refused is a problem, and an obstacle to a restart', WAIT, async () => {
    const settings = settingsWith({ ...issue(), ca: ca.certificate });
    const server = await TestServer.start(settings);
    onTestFinished(() => server.stop());
    const { path } = settings.security.clients.files.keyStore!;
    const { key, cert } = issue({ onlyFor: 'clientAuth' });
    writeFileSync(path, key + cert);
    const address = { host: HOST, port: server.port };
    await expect
      .poll(async () => (await clusterHealth([address], 10_000)).problems[0]?.advice, WAIT)
      .toContain(path);
    const { view } = await askServer(address, performance.now() + 10_000);
    expect(restartProblem({ node: 1 }, view)).toMatchObject({
      code: 'keyFilesFaulty',
      detail: expect.stringContaining(path),
    });
  });
});
