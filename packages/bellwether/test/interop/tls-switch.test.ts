import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { CertificateAuthority } from '@bellwether/testbed';
import { describe, expect, it } from 'vitest';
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

function storesIn(directory: string): string[] {
  const authority = new CertificateAuthority();
  const { key, cert } = authority.issue(['127.0.0.1']);
  const [own, ca] = [join(directory, 'node.pem'), join(directory, 'ca.pem')];
  writeFileSync(own, key + cert);
  writeFileSync(ca, authority.certificate);
  return [`ssl.quorum.keyStore.location=${own}`, `ssl.quorum.trustStore.location=${ca}`];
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
  it('gets TLS by three rolling restarts, and no write fails', { timeout: 180_000 }, () =>
    withCluster(
      async (cluster) => {
        const { nodes } = cluster;
        const stores = storesIn(dirname(nodes[0]!.configFile));
        const settings = nodes.map(({ configFile }) => readFileSync(configFile, 'utf8'));
        for (const [step, { lines, plaintext }] of STEPS.entries()) {
          for (const [at, node] of nodes.entries()) {
            writeFileSync(node.configFile, [settings[at], ...stores, ...lines].join('\n'));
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
