import { findFreePorts } from '@bellwether/testbed';
import { Client } from '@bellwether/client';
import { describe, expect, it } from 'vitest';
import { outcomeOf } from '../support/outcome.ts';
import { withCluster, type TestCluster } from './cluster-fixture.ts';
import { SERVER } from './server-command.ts';

const TEST_TIMEOUT_MS = 120_000;
const WORDS = ['conf', 'fovr', 'hlth', 'mntr', 'srvr', 'stat'];
const COMMANDS = ['configuration', 'failovers', 'health', 'initial_configuration', 'leader'];
/** The internal node id of server 0. */
const INTERNAL = '4294967295';

/** All that operators can read of these nodes. */
async function reportsOn(cluster: TestCluster, admin: readonly string[]): Promise<string> {
  const words = cluster.nodes.flatMap((node) => WORDS.map((word) => node.fourLetterWord(word)));
  const pages = admin.flatMap((address) =>
    [...COMMANDS, 'voting_view', 'zabstate'].map(async (command) =>
      (await fetch(`http://${address}/commands/${command}`)).text(),
    ),
  );
  const failovers = await outcomeOf('failovers', '--server', cluster.connectString);
  const all = [...(await Promise.all([...words, ...pages])), failovers.out];
  return [...all, ...cluster.nodes.map(({ output }) => output)].join('\n');
}

/** Makes node 0 the leader. */
async function haveNode0Lead(cluster: TestCluster, admin: readonly string[]): Promise<void> {
  const leader = await cluster.waitForLeader();
  if (leader.id === 0) return;
  const done = await outcomeOf('transfer', '--to', '0', '--admin', admin.join(','));
  expect(done).toEqual({ code: 0, out: 'node 0 leads\n', err: '' });
}

/** Node 0 leaves and joins; resolves with what /zookeeper/config said before. */
async function replaceNode0({ nodes, connectString }: TestCluster): Promise<string> {
  const client = new Client(connectString);
  const { data, stat } = await client.getConfig();
  await client.close();
  const before = Buffer.from(data ?? []).toString();
  expect(stat.dataLength).toBe(before.length);
  const [, address = ''] = /^server\.0=([^:]*:\d+)/.exec(before) ?? [];
  const rest = ['--server', connectString, '--auth', 'super:test'];
  const removed = await outcomeOf('members', 'remove', '0', ...rest);
  expect(removed.out).toMatch(/: 1, 2\n$/);
  const clients = ['--client', nodes[0]!.address];
  const added = await outcomeOf('members', 'add', '0', address, ...clients, ...rest);
  expect(added.out).toMatch(/: 0, 1, 2\n$/);
  return before;
}

describe.skipIf(SERVER !== 'bellwether')('a cluster whose ids begin at 0', () => {
  it(
    'has a server 0 that leads, leaves and rejoins, and is called 0 everywhere',
    async () => {
      const ports = await findFreePorts(3);
      const admin = ports.map((port) => `127.0.0.1:${port}`);
      const configOf = (id: number): readonly string[] => [
        `admin.serverPort=${ports[id]}`,
        'reconfigEnabled=true',
        'DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=',
      ];
      await withCluster(
        async (cluster) => {
          await haveNode0Lead(cluster, admin);
          const configuration = await replaceNode0(cluster);
          expect(configuration).toMatch(/^server\.0=.*\nserver\.1=.*\nserver\.2=.*\nversion=0$/);
          await cluster.waitUntilServing();
          const reports = await reportsOn(cluster, admin);
          expect(reports).toMatch(/"newLeaderId":0/);
          expect(reports).not.toContain(INTERNAL);
        },
        { firstId: 0, configOf },
      );
    },
    TEST_TIMEOUT_MS,
  );
});
