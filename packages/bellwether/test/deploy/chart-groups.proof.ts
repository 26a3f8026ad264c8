import { Client, type ClientOptions } from '@bellwether/client';
import { CertificateAuthority } from '@bellwether/testbed';
import { describe, expect, it } from 'vitest';
import { IN_NAMESPACE } from './control-plane.ts';
import { addSecret, HEADLESS, health, plane, release, runner } from './kubernetes.ts';
import { until, untilVoters, useKubernetes } from './kubernetes.ts';
import { outputOf } from './tools.ts';

useKubernetes();

/** The address to which the Service forwards this port, at pod 0. There is no kube-proxy. */
async function throughService(port: number): Promise<string> {
  const service = JSON.parse(await plane.ask('GET', `${IN_NAMESPACE}/services/zk`)) as {
    spec: { ports: { port: number; targetPort: string }[] };
  };
  const target = service.spec.ports.find((one) => one.port === port)?.targetPort;
  const ports = runner.pod('zk-0').pod.spec.containers[0].ports ?? [];
  return `zk-0.${HEADLESS}:${ports.find(({ name }) => name === target)?.containerPort}`;
}

async function using<T>(
  address: string,
  options: ClientOptions,
  work: (client: Client) => Promise<T>,
): Promise<T> {
  await untilVoters(3);
  await until(
    'the group is healthy',
    async () => (await health()).groups?.[0]?.state === 'healthy',
  );
  const client = await Client.connect(address, options);
  try {
    await client.sync();
    return await work(client);
  } finally {
    await client.close();
  }
}

const rootOf = async (client: Client): Promise<readonly string[]> =>
  (await client.getChildren('/')).children.toSorted();

describe('a release with a named group', { timeout: 900_000 }, () => {
  it('gets the group in an upgrade, and serves it through both Services', async () => {
    await outputOf(release('minReadySeconds=0'));
    await untilVoters(3);
    await outputOf(release('groups[0].name=kafka,groups[0].port=2191'));
    await using(await throughService(2191), {}, (client) => client.create('/brokers', ''));
    expect(await using(`_group-2191._tcp.${HEADLESS}`, {}, rootOf)).toEqual([
      'brokers',
      'zookeeper',
    ]);
    expect(await using(await throughService(2181), {}, rootOf)).toEqual(['zookeeper']);
  });

  it("keeps the Service's port when clients must use TLS, and on the way back", async () => {
    const authority = new CertificateAuthority();
    const ca = authority.certificate;
    const { key, cert } = authority.issue([`*.${HEADLESS}`, HEADLESS]);
    await addSecret('keys', { 'tls.key': key, 'tls.crt': cert, 'ca.crt': ca });
    const tls = { ca, ...authority.issue(['app']) };
    await outputOf(release('auth.allowPlaintext=migrating'));
    for (const clients of ['accepted', 'required', 'accepted']) {
      const keys = 'tls.enabled=true,tls.existingSecret=keys,tls.peers=accepted';
      await outputOf(release(keys, `tls.clients=${clients}`));
      expect(await using(await throughService(2191), { tls }, rootOf)).toContain('brokers');
    }
  });
});
