import { rmSync } from 'node:fs';
import { Client } from '@bellwether/client';
import { findFreePortBlock } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it, onTestFailed, onTestFinished } from 'vitest';
import { outcomeOf } from '../support/outcome.ts';
import { GROUP } from './cluster-config.ts';
import { TestCluster } from './cluster-fixture.ts';
import { SERVER } from './server-command.ts';

const PATIENTLY = { timeout: 45_000 };
const LOGIN = 'super:test';
const SUPER = ['--auth', LOGIN];
const CONFIG = [
  'reconfigEnabled=true',
  'DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=',
];

let cluster: TestCluster;
let firstPort: number;

const KINDS = ['health', 'admin', 'solo', 'pair'] as const;
const port = (kind: (typeof KINDS)[number], id = 1): number =>
  firstPort + 3 * KINDS.indexOf(kind) + id - 1;
const node = (id: number) => cluster.nodes[id - 1]!;

/** Runs a command against one node, and returns the exit code with everything that it printed. */
async function run(id: number, ...args: readonly string[]): Promise<string> {
  const { code, out, err } = await outcomeOf(...args, '--server', node(id).address);
  return `${code} ${out}${err}`;
}

async function probe(id: number, path: string): Promise<string> {
  const answer = await fetch(`http://127.0.0.1:${port('health', id)}${path}`);
  return `${answer.status} ${(await answer.text()).trim()}`;
}

async function reconfig(change: Parameters<Client['reconfig']>[0]): Promise<void> {
  const auth = [{ scheme: 'digest', auth: LOGIN }];
  const client = await Client.connect(node(1).address, { auth });
  onTestFinished(() => client.close());
  await client.reconfig(change);
}

async function removeByDashboard(id: number): Promise<string> {
  const answer = await fetch(`http://127.0.0.1:${port('admin')}/api/members`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'x-bellwether-change': '1' },
    body: JSON.stringify({ change: 'remove', ids: [id] }),
  });
  return `${answer.status} ${await answer.text()}`;
}

const untilHealthy = () => expect.poll(() => run(1, 'health'), PATIENTLY).toMatch(/^0 healthy/);
const showLogs = () => onTestFailed(() => console.error(cluster.logs()));

describe.skipIf(SERVER === 'zookeeper')('groups on chosen nodes', { timeout: 120_000 }, () => {
  beforeAll(async () => {
    firstPort = await findFreePortBlock(3 * KINDS.length);
    cluster = await TestCluster.start({
      config: CONFIG,
      configOf: (id) => [
        `bellwether.healthPort=${port('health', id)}`,
        `admin.serverPort=${port('admin', id)}`,
      ],
    });
    const add = (name: 'solo' | 'pair', nodes: string) =>
      run(1, 'groups', 'add', name, '--nodes', nodes, '--port', String(port(name)));
    expect(await add('solo', '3')).toMatch(/^0 .*solo +serving +3 +3 /s);
    expect(await add('pair', '2,3')).toMatch(/^0 /);
  }, 120_000);

  afterAll(() => cluster?.destroy());

  it('are probed one by one', async () => {
    showLogs();
    await untilHealthy();
    expect(await probe(3, '/leader?group=solo')).toBe('200 yes: the node is the leader');
    expect(await probe(1, '/ready?group=solo')).toBe(
      '503 no: the node is not a member of the group',
    );
    expect(await probe(1, '/ready?group=typo')).toBe('404 there is no such group');
    for (const id of [1, 2, 3]) {
      await expect.poll(() => probe(id, `/ready?group=${GROUP}`), PATIENTLY).toMatch(/^200/);
    }
    expect(await probe(3, '/heartbeat?group=solo')).toContain('"ready":true,"role":"leader"');
  });

  it('keep a node with a new disk unready until it has copied them', async () => {
    showLogs();
    await node(1).stop();
    rmSync(node(1).dataDirectory, { recursive: true });
    node(1).start();
    const answers: string[] = [];
    while (answers.at(-1)?.startsWith('200') !== true) {
      answers.push(await probe(1, '/ready').catch(String));
    }
    const copied = new RegExp(`^(?=.*event=repairDone).*${GROUP}`, 'm');
    expect(answers).toContain(
      `503 no: the node is rebuilding: it does not have its copy of group ${GROUP} yet`,
    );
    await expect.poll(() => node(1).output, PATIENTLY).toMatch(copied);
    await untilHealthy();
  });

  it('are listed with the port of each node, which zoo.cfg does not name', async () => {
    await expect
      .poll(() => run(1, 'groups', 'list'), PATIENTLY)
      .toMatch(
        new RegExp(`^0 .*pair +serving .*:${port('pair', 2)},\\S+:${port('pair', 3)}\n`, 's'),
      );
  });

  it('keep their nodes from being stopped, unless their outage is allowed', async () => {
    showLogs();
    await expect
      .poll(() => run(3, 'upgrade-check'), PATIENTLY)
      .toMatch(/^1 no: groups solo, pair have fewer than three/);
    expect(await run(3, 'prepare-stop', '--wait', '600000')).toMatch(
      /^1 the cluster still needs it: groups solo, pair/,
    );
    await expect
      .poll(() => run(3, 'upgrade-check', '--allow-outage', 'solo'), PATIENTLY)
      .toMatch(/^1 no: group pair/);
    expect(await run(3, 'upgrade-check', '--allow-outage', '--wait', '30000')).toMatch(/^0 yes/);
  });

  it('keep their last voter from being removed or demoted, by any means', async () => {
    showLogs();
    const reason = 'group solo has no voter other than node 3';
    await expect
      .poll(() => run(1, 'members', 'remove', '3', ...SUPER), PATIENTLY)
      .toMatch(new RegExp(`^1 .*refused: ${reason}.*groups move solo`, 's'));
    const scale = ['scale', '2', '--address', 'node-{id}:1', '--client', '1', '--wait', '0'];
    await expect
      .poll(() => run(1, 'members', ...scale, ...SUPER), PATIENTLY)
      .toContain(`refused: ${reason}`);
    await expect
      .poll(() => removeByDashboard(3), PATIENTLY)
      .toMatch(new RegExp(`^409 .*${reason}`, 's'));

    const line = /^server\.3=.*/m.exec(await run(1, 'get', '/zookeeper/config'))![0];
    for (const change of [{ leaving: '3' }, { joining: line.replace('participant', 'observer') }]) {
      await expect(reconfig(change)).rejects.toMatchObject({ code: 'badArguments' });
    }
    await expect.poll(() => node(1).output, PATIENTLY).toContain(reason);
  });

  it('are named while they are down, and recover with their node', async () => {
    showLogs();
    await node(3).kill();
    await expect
      .poll(() => run(1, 'health'), PATIENTLY)
      .toMatch(/^2 down: groups solo, pair; the default group is serving/);
    expect(await run(1, 'health', '--group', 'solo')).toMatch(/^2 group solo is down.*node 3/s);
    await expect
      .poll(() => run(1, 'health', '--group', GROUP), PATIENTLY)
      .toMatch(/^1 group beside is degraded/);
    expect(await run(1, 'health', '--group', 'typo')).toMatch(/^3 .*there is no group typo/);
    expect(await run(1, 'groups', 'list')).toMatch(/^1 .*solo +down .*! group solo is down/s);
    const byAdmin = await outcomeOf('groups', '--admin', `127.0.0.1:${port('admin')}`);
    expect(`${byAdmin.code} ${byAdmin.out}`).toMatch(/^1 .*solo +down /s);
    expect(await run(1, 'upgrade-check')).toMatch(/^1 no: node 3 .*groups solo, pair are down/);
    await expect
      .poll(() => probe(2, '/ready?group=pair'), PATIENTLY)
      .toBe('503 no: the node has no leader');
    expect(await probe(2, '/ready')).toMatch(/^200/);

    expect(await run(1, 'members', 'remove', '3', ...SUPER)).toMatch(
      /^1 .*group solo has no quorum.*also affected: pair.*groups remove solo --yes/s,
    );
    await expect(reconfig({ leaving: '3' })).rejects.toMatchObject({ code: 'newConfigNoQuorum' });
    expect(await run(1, 'groups', 'move', 'pair', '--nodes', '2')).toMatch(/^1 .*start node 3/);

    await cluster.startAll();
    await untilHealthy();
    for (const id of [2, 3]) {
      await expect.poll(() => probe(id, '/ready?group=pair'), PATIENTLY).toMatch(/^200/);
    }
  });

  it('release a node once they are moved, or removed if they are lost', async () => {
    showLogs();
    expect(await run(1, 'groups', 'move', 'pair', '--nodes', '1,2')).toMatch(/^0 /);
    await node(3).kill();
    await expect
      .poll(() => run(1, 'groups', 'remove', 'solo', '--yes', ...SUPER), PATIENTLY)
      .toMatch(/^0 /);
    await expect
      .poll(() => run(1, 'members', 'remove', '3', ...SUPER), PATIENTLY)
      .toMatch(/^0 removed: 3/);
    await untilHealthy();

    // Of two voters, the removed one is needed until every group has committed its removal.
    expect(await run(1, 'members', 'remove', '2', ...SUPER)).toMatch(/^0 removed: 2/);
    await node(2).kill();
    await untilHealthy();
    expect(await run(1, 'health', '--group', 'pair')).toContain('1 of 1 voters up');
  });
});
