import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { CertificateAuthority, findPortsInARow } from '@bellwether/testbed';
import { describe, expect, it } from 'vitest';
import type { ClusterHealth } from '../../src/remote/cluster-check/cluster-health.ts';
import { outcomeOf } from '../support/outcome.ts';
import { withCluster, type TestCluster } from './cluster-fixture.ts';
import { poll } from './poll.ts';
import { SERVER } from './server-command.ts';
import { SteadyWriter } from './steady-writer.ts';
import type { TestNode } from './test-node.ts';

/** The steps of docs/operating/security.md, with each node's `hlth` output after each. */
const STEPS = [
  { lines: ['portUnification=true', 'sslQuorum=false'], plaintext: /plaintext peers: \d, \d/ },
  { lines: ['portUnification=true', 'sslQuorum=true'], plaintext: /plaintext peers: none/ },
  { lines: ['sslQuorum=true'], plaintext: /plaintext peers: none/ },
];

/** The same steps backwards, down to a node without TLS, whose `hlth` does not mention it. */
const STEPS_BACK = [STEPS[1]!, STEPS[0]!, { lines: [], plaintext: /^(?!.*plaintext).+/s }];

const RECONFIG = [
  'reconfigEnabled=true',
  'DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=',
];

function storesIn(directory: string, prefix: string): string[] {
  const authority = new CertificateAuthority();
  const { key, cert } = authority.issue(['127.0.0.1']);
  const [own, ca] = [join(directory, 'node.pem'), join(directory, 'ca.pem')];
  writeFileSync(own, key + cert);
  writeFileSync(ca, authority.certificate);
  return [`${prefix}.keyStore.location=${own}`, `${prefix}.trustStore.location=${ca}`];
}

async function restartUnderWrites(cluster: TestCluster, node: TestNode, path: string) {
  const other = cluster.nodes.find((each) => each !== node)!;
  const writer = await SteadyWriter.start(other, path);
  await node.stop();
  await writer.writesReached(writer.writes + 10);
  node.start();
  await node.waitUntilServing();
  await writer.stop();
  expect(writer.failure).toBeUndefined();
}

const title = 'an ensemble in clear';

describe.skipIf(SERVER === 'zookeeper')(title, () => {
  it('gets TLS by three rolling restarts, and back, and no write fails', { timeout: 180_000 }, () =>
    withCluster(
      async (cluster) => {
        const { nodes } = cluster;
        const stores = storesIn(dirname(nodes[0]!.configFile), 'ssl.quorum');
        const settings = nodes.map(({ configFile }) => readFileSync(configFile, 'utf8'));
        for (const [step, { lines, plaintext }] of [...STEPS, ...STEPS_BACK].entries()) {
          for (const [at, node] of nodes.entries()) {
            const tls = lines.length > 0 ? [...stores, ...lines] : [];
            writeFileSync(node.configFile, [settings[at], ...tls].join('\n'));
            await restartUnderWrites(cluster, node, `/step-${step}-${at}`);
          }
          for (const node of nodes) {
            await poll(`node ${node.id} says ${plaintext.source}`, 20_000, async () => {
              return plaintext.exec((await node.fourLetterWord('hlth')) ?? '') ?? undefined;
            });
          }
        }
        const digests = await cluster.digestsAtSameZxid();
        expect(new Set(digests.map(({ digest }) => digest)).size).toBe(1);
      },
      { without: ['tls', 'unprivileged', 'names'] },
    ),
  );
});

describe.skipIf(SERVER === 'zookeeper')('an ensemble whose member list has its TLS ports', () => {
  it('is not asked there in plaintext', { timeout: 120_000 }, () =>
    withCluster(
      async (cluster) => {
        const { nodes } = cluster;
        const stores = storesIn(dirname(nodes[0]!.configFile), 'ssl');
        const settings = nodes.map(({ configFile }) => readFileSync(configFile, 'utf8'));
        const ports = await findPortsInARow(nodes.length);
        for (const [at, node] of nodes.entries()) {
          const tls = [`secureClientPort=${ports[at]}`, 'secureClientPortAddress=127.0.0.1'];
          writeFileSync(node.configFile, [settings[at], ...stores, ...tls].join('\n'));
          await node.stop();
          await cluster.startAll();
        }
        for (const [at, { id, address }] of nodes.entries()) {
          const [, peer] = new RegExp(`^server\\.${id}=(.+):\\d+$`, 'm').exec(settings[at]!)!;
          const how = [`--client=${ports[at]}`, `--server=${address}`, '--auth=super:test'];
          expect(await outcomeOf('members', 'add', `${id}`, peer!, ...how)).toMatchObject({
            code: 0,
          });
        }
        await cluster.digestsAtSameZxid();
        for (const { address } of nodes) {
          const health = await poll(`${address} reports a healthy cluster`, 20_000, async () => {
            const { code, out } = await outcomeOf('health', '--json', `--server=${address}`);
            return code === 0 ? (JSON.parse(out) as ClusterHealth) : undefined;
          });
          expect(health.nodes.map(({ reason }) => reason)).toEqual([null, null, null]);
        }
      },
      { without: ['tls', 'unprivileged', 'names'], config: RECONFIG },
    ),
  );
});
