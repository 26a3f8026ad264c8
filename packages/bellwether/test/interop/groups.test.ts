import { once } from 'node:events';
import { createServer } from 'node:net';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client, CREATOR_ALL_ACL } from '@bellwether/client';
import { findFreePortBlock } from '@bellwether/testbed';
import { describe, expect, it, onTestFailed, onTestFinished } from 'vitest';
import type { GroupReport } from '../../src/remote/reports/group-report.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { SERVER } from './server-command.ts';
import { TestNode } from './test-node.ts';

const PATIENTLY = { timeout: 45_000 };
const KINDS = ['client', 'peer', 'admin', 'metrics', 'kafka', 'solr'] as const;

/** Servers whose settings name the group `kafka`. */
async function startNodes(ids: readonly number[]) {
  const directory = scratchDirectory();
  const first = await findFreePortBlock(KINDS.length * ids.length);
  const port = (kind: (typeof KINDS)[number], id = 1): number =>
    first + KINDS.indexOf(kind) * ids.length + id - 1;
  const host = '127.0.0.1';
  const peers = ids.map((id) => ({
    id,
    host,
    port: port('peer', id),
    clientPort: port('client', id),
  }));
  const nodes = ids.map((id) => {
    const file = join(directory, `${id}.yaml`);
    const settings = {
      nodeId: id,
      dataDir: join(directory, String(id)),
      client: { address: host, port: port('client', id) },
      admin: { port: port('admin', id) },
      metrics: { address: host, port: port('metrics', id) },
      peers,
      audit: { file: join(directory, `audit-${id}`), events: ['admin'] },
      groups: [{ name: 'kafka', port: port('kafka', id) }],
    };
    writeFileSync(file, JSON.stringify(settings));
    return new TestNode(id, port('client', id), file);
  });
  onTestFailed(() => nodes.forEach(({ output }) => console.error(output.slice(-3000))));
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.kill()))));
  for (const node of nodes) node.start();
  await Promise.all(nodes.map((node) => node.waitUntilServing()));
  const at = (kind: (typeof KINDS)[number], id = 1): string => `${host}:${port(kind, id)}`;
  const groupsAt = async (id: number): Promise<GroupReport[]> => {
    const answer = await fetch(`http://${at('admin', id)}/commands/groups`);
    return ((await answer.json()) as { groups: GroupReport[] }).groups;
  };
  const untilServing = (id: number): Promise<void> =>
    expect.poll(async () => (await groupsAt(id))[0]?.state, PATIENTLY).toBe('serving');
  await Promise.all(ids.map(untilServing));
  return { nodes, directory, port, at, groupsAt, untilServing };
}

async function connect(address: string): Promise<Client> {
  const client = await Client.connect(address);
  onTestFinished(() => client.close());
  return client;
}

describe.skipIf(SERVER === 'zookeeper')('a named group', { timeout: 120_000 }, () => {
  it('has its own tree and ports, and keeps its sessions when its leader is killed', async () => {
    const { nodes, at, port, groupsAt, untilServing } = await startNodes([1, 2, 3]);
    const leader = (await groupsAt(1))[0]?.leader ?? 1;
    const other = (leader % 3) + 1;
    const kafka = await connect(at('kafka', other));
    await kafka.create('/broker', 'here', { kind: 'ephemeral' });
    expect((await outcomeOf('ls', '/', '--server', at('client', other))).out).toBe('zookeeper\n');
    const config = await outcomeOf('get', '/zookeeper/config', '--server', at('kafka', other));
    expect(config.out).not.toContain(`:${port('client')}`);

    await nodes[leader - 1]!.kill();
    await kafka.create('/after', '');
    const squatter = createServer().listen(port('kafka', leader), '127.0.0.1').unref();
    await once(squatter, 'listening');
    nodes[leader - 1]!.start();
    await expect.poll(() => nodes[leader - 1]!.output, PATIENTLY).toContain('groupPortTaken');
    const verdict = async () =>
      (await outcomeOf('upgrade-check', '--server', at('client', other))).out;
    await expect
      .poll(verdict, PATIENTLY)
      .toContain(`node ${leader} does not serve 1 of its groups`);
    squatter.close();
    await untilServing(leader);
    const listed = async () => (await outcomeOf('ls', '/', '--server', at('kafka', leader))).out;
    await expect.poll(listed, PATIENTLY).toBe('after\nbroker\nzookeeper\n');
    const metrics = await (await fetch(`http://${at('metrics', leader)}/metrics`)).text();
    expect(metrics).toMatch(/^bellwether_group_sessions\{group="kafka",?\} [1-9]/m);
  });

  it('is added, filled from a backup of another, kept through a snapshot, and removed', async () => {
    const { nodes, directory, at, port, untilServing } = await startNodes([1]);
    const groups = (...args: string[]) => outcomeOf('groups', ...args, '--server', at('client'));
    const taken = await groups('add', 'solr', '--port', String(port('kafka')));
    expect(taken.err).toContain('is used by group kafka');
    expect((await groups('add', 'a/b')).err).toContain('the name of a group must be');
    expect((await groups('move', 'kafka', '--nodes', '0')).err).toContain('node 0 is not a member');
    const added = await groups('add', 'solr', '--port', String(port('solr')));
    expect(added.out).toMatch(new RegExp(`solr +serving +1 +1 +0 +${at('solr')}`));

    const file = join(directory, 'kafka.snapshot');
    await outcomeOf('create', '/topic', 'orders', '--server', at('kafka'));
    expect((await outcomeOf('backup', file, '--server', at('kafka'))).code).toBe(0);
    expect((await outcomeOf('restore', file, '--yes', '--server', at('solr'))).code).toBe(0);

    const unnamed = await connect(at('client'));
    await unnamed.create('/ballast', '');
    const hasSnapshot = () => readdirSync(join(directory, '1')).some((it) => it.endsWith('.state'));
    while (!hasSnapshot()) await unnamed.setData('/ballast', Buffer.alloc(1_000_000));
    await unnamed.close();
    await nodes[0]!.stop();
    expect((await outcomeOf('inspect', join(directory, '1'))).code).toBe(0);
    nodes[0]!.start();
    await untilServing(1);
    await expect.poll(async () => (await groups('list')).code, PATIENTLY).toBe(0);
    expect((await outcomeOf('get', '/topic', '--server', at('solr'))).out).toContain('orders');

    const unmeant = await fetch(`http://${at('admin')}/commands/groups?remove=solr`, {
      method: 'POST',
    });
    expect([unmeant.status, (await groups('remove', 'solr')).code]).toEqual([403, 2]);
    expect((await groups('remove', 'solr', '--yes')).out).toBe('group solr was removed\n');
    expect((await groups('remove', 'solr', '--yes')).err).toContain('there is no group solr');
  });

  it('is removed only by a user whom its ACLs allow it, also through a node without it', async () => {
    const { directory, at, port } = await startNodes([1, 2]);
    const groups = (...args: string[]) => outcomeOf('groups', ...args, '--admin', at('admin'));
    await groups('add', 'solr', '--port', String(port('solr')), '--nodes', '2');
    const failovers = () => outcomeOf('failovers', '--group', 'solr', '--server', at('client'));
    await expect
      .poll(async () => (await failovers()).out, PATIENTLY)
      .toMatch(/^node 2, group solr\n.*\n.* start /);
    for (const address of [at('kafka'), at('solr', 2)]) {
      const auth = [{ scheme: 'digest', auth: 'ann:secret' }];
      const ann = await Client.connect(address, { auth });
      await ann.create('/own', '', { acls: CREATOR_ALL_ACL });
      await ann.close();
    }
    const backup = await outcomeOf('backup', join(directory, 'file'), '--server', at('kafka'));
    expect(backup.err).toContain('1 znode that this user may not read');
    for (const name of ['kafka', 'solr']) {
      const refused = await groups('remove', name, '--yes', '--auth', 'bob:secret');
      expect(refused.err).toContain(`group ${name}: the tree has 1 znode that this user may not`);
      expect((await groups('remove', name, '--yes', '--auth', 'ann:secret')).code).toBe(0);
    }
    const lineOf = (user: string, result: string): string =>
      `user=127.0.0.1,${user}\tip=127.0.0.1\toperation=adminCommand:removeGroup\tresult=${result}\tgroup=solr`;
    const audit = (): string => readFileSync(join(directory, 'audit-1'), 'utf8');
    await expect.poll(audit, PATIENTLY).toContain(lineOf('ann', 'success'));
    expect(audit()).toContain(lineOf('bob', 'failure'));
  });
});
