import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import {
  CertificateAuthority,
  findFreePorts,
  titled,
  whyNoCertificates,
} from '@bellwether/testbed';
import { expect, it } from 'vitest';
import { digestId } from '../../src/zookeeper/connections/digest-scheme.ts';
import { withCluster } from '../interop/cluster-fixture.ts';
import { titleOf, zkCli } from '../interop/requirements.ts';
import { runZkCli } from '../interop/zkcli.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { blockOf } from './blocks.ts';

/* Blocks that need a cluster and a super user. Their hosts are replaced by the test's own. */

const TEST_TIMEOUT_MS = 60_000;
const noCertificates = whyNoCertificates();

const superUser = (login: string): string =>
  `DigestAuthenticationProvider.superDigest=${digestId(login, 'SHA1')}`;

it.skipIf(zkCli.missing !== undefined)(
  `docs/operating/membership.md changes the members with ${titleOf(zkCli)}`,
  async () => {
    const ports = await findFreePorts(6);
    const [, ...commands] = blockOf('docs/operating/membership.md', '$ zkCli.sh')
      .replaceAll(/=[^:\s]+/g, '=127.0.0.1')
      .replaceAll(/\b\d{4}\b/g, () => String(ports.pop()))
      .trim()
      .split('\n');
    await withCluster(
      async ({ nodes }) => {
        const output = await runZkCli(nodes[0]!.address, commands);
        const lists = output.split(/^version=.*$/m).slice(0, -1);
        const ids = lists.map((list) => list.match(/(?<=^server\.)\d/gm)?.join(' '));
        expect(ids, output).toEqual(['1 2 3 4', '1 2 3', '1 2 5', '1 2 5']);
      },
      { config: ['reconfigEnabled=true', superUser('super:password')] },
    );
  },
  TEST_TIMEOUT_MS,
);

it.skipIf(noCertificates !== undefined)(
  titled('docs/operating/security.md hands over by HTTPS', noCertificates),
  async () => {
    const authority = new CertificateAuthority();
    const { key, cert } = authority.issue(['127.0.0.1']);
    const cwd = scratchDirectory({ 'certs/ca.pem': authority.certificate, 'node.pem': key + cert });
    const ports = await findFreePorts(2);
    const configOf = (id: number): readonly string[] => [
      `admin.serverPort=${ports[id - 1]}`,
      'admin.forceHttps=true',
      `ssl.quorum.keyStore.location=${join(cwd, 'node.pem')}`,
      `ssl.quorum.trustStore.location=${join(cwd, 'certs/ca.pem')}`,
      superUser('root:secret'),
    ];
    await withCluster(
      async (cluster) => {
        const leader = await cluster.waitForLeader();
        const command = blockOf('docs/operating/security.md', 'curl').replaceAll(
          /\/\/[^/]+/g,
          `//127.0.0.1:${ports[leader.id - 1]}`,
        );
        const { stdout } = await promisify(execFile)('sh', ['-c', command], { cwd });
        expect(JSON.parse(stdout)).toMatchObject({ error: null });
        await expect.poll(() => leader.mode()).toBe('follower');
      },
      { nodes: 2, configOf, without: ['tls', 'unprivileged', 'group', 'names'] },
    );
  },
  TEST_TIMEOUT_MS,
);
