import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '@bellwether/client';
import { findFreePorts } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { digestId } from '../../src/zookeeper/connections/digest-scheme.ts';
import { TestNode } from '../interop/test-node.ts';
import { scratchDirectory } from '../support/scratch.ts';

const IDS = [1, 2, 3];
const SUPER = 'super:secret';
const SUPER_DIGEST = digestId(SUPER, 'SHA1');
const PORTS_OF_CLUSTER = 3 * IDS.length;

/** Starts three nodes on the disks in `home`. */
async function start(home: string, ports: number[]) {
  const members = IDS.map((id) => {
    const [peer = 0, election = 0, client = 0] = ports.splice(0, 3);
    const line = `server.${id}=127.0.0.1:${peer}:${election}:participant;127.0.0.1:${client}`;
    return { id, client, line };
  });
  const lines = members.map(({ line }) => line);
  const nodes = members.map(({ id, client }) => {
    const file = join(home, `${id}.cfg`);
    const own = [`dataDir=${join(home, `${id}`)}`, 'admin.enableServer=false'];
    const reconfig = [
      'reconfigEnabled=true',
      `DigestAuthenticationProvider.superDigest=${SUPER_DIGEST}`,
    ];
    writeFileSync(file, [...own, ...reconfig, ...lines].join('\n'));
    const node = new TestNode(id, client, file);
    onTestFinished(() => node.kill());
    node.start();
    return node;
  });
  await Promise.all(nodes.map((node) => node.waitUntilServing()));
  return { lines, nodes };
}

async function connect(node: TestNode): Promise<Client> {
  const client = await Client.connect(node.address, { auth: [{ scheme: 'digest', auth: SUPER }] });
  onTestFinished(() => client.close());
  return client;
}

const linesIn = (data: Uint8Array | null): string[] =>
  Buffer.from(data ?? [])
    .toString()
    .split('\n')
    .filter((line) => line.startsWith('server.'));

it('a moved cluster lists its present addresses for clients', { timeout: 60_000 }, async () => {
  const home = scratchDirectory(Object.fromEntries(IDS.map((id) => [`${id}/myid`, `${id}`])));
  // Reserved together, so that no new port is an old one.
  const ports = await findFreePorts(2 * PORTS_OF_CLUSTER);
  const source = await start(home, ports.splice(0, PORTS_OF_CLUSTER));
  await Promise.all(source.nodes.map((node) => node.stop()));

  const { lines, nodes } = await start(home, ports);
  const client = await connect(nodes[0]!);
  const { data, stat } = await client.getConfig();
  expect(linesIn(data)).toEqual(lines);
  expect(stat.dataLength).toBe(data?.length);

  // Recording one address leaves the others as they were listed.
  const recorded = await client.reconfig({ joining: lines[1]! });
  expect(linesIn(recorded.data)).toEqual(lines);
  expect(linesIn((await client.getConfig()).data)).toEqual(lines);
});
