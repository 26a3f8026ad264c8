import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findFreePorts } from '@bellwether/testbed';
import { ErrorCode } from '@bellwether/protocol';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TestClient } from '../server/support/test-client.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { withCluster, type TestCluster } from './cluster-fixture.ts';
import { poll } from './poll.ts';
import { SERVER } from './server-command.ts';
import { TestNode } from './test-node.ts';

const TEST_TIMEOUT_MS = 120_000;
const PROMOTED_DEADLINE_MS = 60_000;
const PATIENTLY = { timeout: PROMOTED_DEADLINE_MS };
const SUPER = ['--auth', 'super:test'];
const CONFIG = [
  'reconfigEnabled=true',
  'DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=',
];

interface Newcomer {
  readonly node: TestNode;
  readonly peerAddress: string;
}

/** As /zookeeper/config names them. */
async function peersOf(cluster: TestCluster) {
  const { out } = await members(cluster, 'list', '--json');
  const listing = JSON.parse(out) as { members: { id: number; host: string; port: number }[] };
  return listing.members.map(({ id, host, port }) => ({ id, host, port }));
}

/** A node that lists the members and itself, but is not yet a member. */
async function newcomer(cluster: TestCluster, id: number): Promise<Newcomer> {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-test-'));
  const [clientPort = 0, peerPort = 0] = await findFreePorts(2);
  const file = join(directory, 'node.yaml');
  const host = cluster.deployment.hostOf(id);
  const { certificates } = cluster.deployment;
  const settings = {
    nodeId: id,
    dataDir: join(directory, 'data'),
    client: { address: '127.0.0.1', port: clientPort },
    join: true,
    peers: [...(await peersOf(cluster)), { id, host, port: peerPort }],
    tls: certificates && { key: certificates.node(id, [host]), ca: certificates.ca },
    fourLetterWords: ['*'],
  };
  writeFileSync(file, JSON.stringify(settings));
  const node = new TestNode(id, clientPort, file);
  onTestFinished(async () => {
    await node.kill();
    rmSync(directory, { recursive: true, force: true });
  });
  return { node, peerAddress: `${host}:${peerPort}` };
}

function members(cluster: TestCluster, ...args: readonly string[]) {
  const [command = 'list', ...rest] = args;
  return outcomeOf('members', command, ...rest, '--server', cluster.connectString);
}

async function write(node: TestNode, path: string): Promise<void> {
  const client = await TestClient.open(node.clientPort);
  expect((await client.create(path)).error).toBe(ErrorCode.ok);
  await client.closeSession();
}

/** The leader says so in its log. */
function isDone(cluster: TestCluster, others: readonly TestNode[], version: number): Promise<true> {
  const text = `the membership has reached version ${version.toString(16)}`;
  return poll(`version ${version} is done`, PROMOTED_DEADLINE_MS, async () => {
    const all = [...cluster.nodes, ...others];
    return Promise.resolve(all.some(({ output }) => output.includes(text)) ? true : undefined);
  });
}

function versionIn({ out }: { readonly out: string }): number {
  return parseInt(/version ([0-9a-f]+)/.exec(out)?.[1] ?? '', 16);
}

describe.skipIf(SERVER !== 'bellwether')('a cluster that runs', () => {
  it(
    'replaces a dead node with a new one, and then survives the loss of another',
    () =>
      withCluster(
        async (cluster) => {
          const [one, two, three] = cluster.nodes;
          if (one === undefined || two === undefined || three === undefined) throw new Error('3');
          const { node: four, peerAddress } = await newcomer(cluster, 4);
          await write(one, '/before');
          await three.kill();
          const client = ['--client', four.address];
          const add = ['add', '4', peerAddress, ...client, '--replace', '3'];
          expect(await members(cluster, ...add)).toMatchObject({
            code: 1,
            err: expect.stringMatching(/noAuth.*--auth/) as string,
          });
          const added = await members(cluster, ...add, ...SUPER);
          expect(added).toMatchObject({ code: 0, err: '' });
          four.start();
          await four.waitUntilServing();
          await isDone(cluster, [four], versionIn(added));
          const leader = await cluster.waitForLeader().catch(() => four);
          await leader.kill();
          const rest = [one, two, four].filter((node) => node !== leader);
          for (const node of rest) await write(node, `/through-${node.id}`);
          if (leader === four) four.start();
          await expect
            .poll(async () => (await members(cluster, 'list')).out)
            .toMatch(/4 +node-4\.bellwether\.test:\d+ +127\.0\.0\.1:\d+ +voter +serving/);
        },
        { config: CONFIG },
      ),
    TEST_TIMEOUT_MS,
  );

  it(
    'gives a participant with a wrong peer port no vote, and says how to correct that',
    () =>
      withCluster(
        async (cluster) => {
          const { node: four, peerAddress } = await newcomer(cluster, 4);
          const [port] = await findFreePorts(1);
          const typo = peerAddress.replace(/\d+$/, String(port));
          const add = (address: string) =>
            members(cluster, 'add', '4', address, '--client', four.address, ...SUPER);
          expect(await add(typo)).toMatchObject({ code: 0 });
          four.start();
          await four.waitUntilServing();
          const health = (...flags: string[]) =>
            outcomeOf('health', ...flags, '--server', cluster.connectString);
          await expect
            .poll(async () => JSON.parse((await health('--json')).out) as object, PATIENTLY)
            .toMatchObject({
              voters: 3,
              problems: [{ code: 'wrongAddress', node: 4, address: typo, role: 'joining' }],
            });
          expect((await health()).out).toContain(`members add 4 ${peerAddress} --client`);
          expect(await four.mode()).toBe('follower');
          await isDone(cluster, [four], versionIn(await add(peerAddress)));
          await expect.poll(async () => (await health()).out, PATIENTLY).toContain('4 of 4 voters');
        },
        { config: CONFIG },
      ),
    TEST_TIMEOUT_MS,
  );

  it(
    'keeps a dead node whose replacement is undone, also after a restart',
    () =>
      withCluster(
        async (cluster) => {
          const [one, two, three] = cluster.nodes as [TestNode, TestNode, TestNode];
          const before = await peersOf(cluster);
          const [peerPort, clientPort] = await findFreePorts(2);
          const typo = ['4', `127.0.0.1:${peerPort}`, '--client', `${clientPort}`];
          const replace = async (): Promise<void> => {
            await cluster.waitUntilServing();
            const added = await members(cluster, 'add', ...typo, '--replace', '3', ...SUPER);
            expect(added.out, added.err).toMatch(/: 1, 2, 4$/m);
          };
          await three.kill();
          await replace();
          await cluster.killAll();
          for (const node of [one, two]) node.start();
          await cluster.waitUntilServing();
          const undone = await members(cluster, 'remove', '4', ...SUPER);
          expect(undone.out, undone.err).toMatch(/: 1, 2, 3$/m);
          expect(undone.out).toContain('node 3 stays a member: its removal is cancelled');
          await expect.poll(() => peersOf(cluster)).toEqual(before);

          await cluster.startAll();
          await one.kill();
          await cluster.waitUntilServing();
          await write(three, '/through-3');

          // A command that names the whole membership gets exactly that.
          await cluster.startAll();
          await replace();
          const scale = ['scale', '2', '--first-id', '1', '--address', 'node-{id}.test:1'];
          expect(await members(cluster, ...scale, '--wait', '60000', ...SUPER)).toMatchObject({
            code: 0,
          });
          await expect.poll(() => peersOf(cluster)).toEqual(before.slice(0, 2));
        },
        { config: CONFIG },
      ),
    TEST_TIMEOUT_MS,
  );

  it(
    'removes the leader, which disconnects its clients, and restores without it',
    () =>
      withCluster(
        async (cluster) => {
          const leader = await cluster.waitForLeader();
          const stays = await cluster.followers();
          const guest = await TestClient.open(leader.clientPort);
          const removed = await members(cluster, 'remove', String(leader.id), ...SUPER);
          expect(removed).toMatchObject({ code: 0, err: '' });
          await guest.closed;
          for (const node of stays) await write(node, `/after-${node.id}`);
          const list = async (): Promise<string> => (await members(cluster, 'list', '--json')).out;
          await expect.poll(list).not.toContain(`"id": ${leader.id},`);
          await expect
            .poll(async (): Promise<unknown> => JSON.parse(await list()))
            .toMatchObject({ tolerance: 0 });

          // A node that is no longer a member is not waited for.
          await leader.kill();
          const file = join(scratchDirectory(), 'backup.snapshot');
          const where = ['--server', stays[0]!.address, ...SUPER];
          expect(await outcomeOf('backup', file, ...where)).toMatchObject({ code: 0 });
          expect(await outcomeOf('restore', file, '--yes', ...where)).toMatchObject({ code: 0 });
        },
        { config: CONFIG },
      ),
    TEST_TIMEOUT_MS,
  );
});
