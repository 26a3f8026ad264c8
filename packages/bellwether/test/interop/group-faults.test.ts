import { Client } from '@bellwether/client';
import { signalNode } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it, onTestFailed, onTestFinished } from 'vitest';
import type { FailoversJson } from '../../src/node/reports/failover-report.ts';
import type { GroupReport } from '../../src/remote/reports/group-report.ts';
import type { FullView } from '../../src/remote/reports/node-view.ts';
import { outcomeOf } from '../support/outcome.ts';
import { GROUP } from './cluster-config.ts';
import { TestCluster } from './cluster-fixture.ts';
import { poll } from './poll.ts';
import { SERVER } from './server-command.ts';
import type { TestNode } from './test-node.ts';

const PATIENTLY = { timeout: 45_000 };

let cluster: TestCluster;

async function groupOn(node: TestNode): Promise<GroupReport | undefined> {
  const view = await node.fourLetterWord('view');
  return view?.startsWith('{') ? (JSON.parse(view) as FullView).groups?.[0] : undefined;
}

/** Starts all nodes, and waits until they follow one leader of the group. */
async function wholeGroup() {
  onTestFailed(() => console.error(cluster.logs()));
  await cluster.startAll();
  const reports = await poll('the group serves', PATIENTLY.timeout, async () => {
    const all = await Promise.all(cluster.nodes.map(groupOn));
    const agrees = (it?: GroupReport) => it?.state === 'serving' && it.leader === all[0]?.leader;
    return all.every(agrees) ? (all as GroupReport[]) : undefined;
  });
  const leader = cluster.nodes.find(({ id }) => id === reports[0]!.leader)!;
  const others = cluster.nodes.filter((node) => node !== leader);
  // The members list no client ports, so each node knows only its own.
  const addressOn = (node: TestNode): string => {
    const at = cluster.nodes.indexOf(node);
    return node.address.replace(/\d+$/, reports[at]!.servers.split(',')[at]!.split(':').at(-1)!);
  };
  return { leader, others, addressOn };
}

async function connect(address: string): Promise<Client> {
  const client = await Client.connect(address);
  onTestFinished(() => client.close());
  return client;
}

/** The cause with which each of `nodes` lists the latest loss of `leader` in the group. */
async function causesOn(nodes: readonly TestNode[], leader: TestNode): Promise<unknown[]> {
  const servers = nodes.map(({ address }) => address).join(',');
  const { out } = await outcomeOf('failovers', '--group', GROUP, '--json', '--server', servers);
  return (JSON.parse(out) as FailoversJson[]).map(({ failovers }) => {
    const { cause, reason } = failovers.findLast((it) => it.oldLeaderId === leader.id) ?? {};
    return reason === undefined ? cause : `${cause} (${reason})`;
  });
}

describe.skipIf(SERVER !== 'bellwether')('a named group', { timeout: 120_000 }, () => {
  beforeAll(async () => {
    cluster = await TestCluster.start({ config: ['enforceQuota=true'] });
  }, 120_000);
  afterAll(() => cluster.destroy());

  it('lists its own failovers, with the real cause when its leader is killed', async () => {
    const { leader, others, addressOn } = await wholeGroup();
    const other = others[0]!;
    process.kill(leader.pid!, 'SIGKILL');
    await expect.poll(() => causesOn(others, leader), PATIENTLY).toEqual(['crash', 'crash']);
    await leader.kill();

    const named = await outcomeOf('failovers', '--group', GROUP, '--server', other.address);
    expect(named.out).toMatch(new RegExp(`^node ${other.id}, group ${GROUP}\n`));
    expect(named.out).toMatch(new RegExp(` crash +${leader.id} -> `));
    expect(await outcomeOf('failovers', '--server', addressOn(other))).toEqual(named);
    const wrong = (server: string) => outcomeOf('failovers', '--group', 'x', '--server', server);
    expect(await wrong(other.address)).toMatchObject({ code: 1, out: '' });
    expect((await wrong(other.address)).err).toContain('there is no group "x"');
    expect((await wrong(addressOn(other))).err).toContain(`this is the port of group ${GROUP}`);
  });

  it('enforces its own quotas on every node, also after a shutdown of its leader', async () => {
    const { leader, others, addressOn } = await wholeGroup();
    const [client, unnamed] = [
      await connect(addressOn(others[0]!)),
      await connect(others[0]!.address),
    ];
    await client.create('/app', '');
    await client.create('/zookeeper/quota/app', '');
    const limits = 'count=2,bytes=-1=;byteHardLimit=10;countHardLimit=3';
    await client.create('/zookeeper/quota/app/zookeeper_limits', limits);
    await client.create('/zookeeper/quota/app/zookeeper_stats', 'count=0,bytes=0');
    for (const path of ['/app/a', '/app/b']) await client.create(path, '1');
    const refused = { code: 'quotaExceeded' };
    await expect(client.create('/app/c', '')).rejects.toMatchObject(refused);
    await expect(client.setData('/app/a', 'x'.repeat(10))).rejects.toMatchObject(refused);
    await expect
      .poll(() => others[0]!.output)
      .toMatch(new RegExp(`group:${GROUP}.*quota exceeded`));
    for (const path of ['/app', '/app/a', '/app/b', '/app/c']) await unnamed.create(path, '');

    await leader.stop();
    const shutdown = ['transfer (shutdown)', 'transfer (shutdown)'];
    await expect.poll(() => causesOn(others, leader), PATIENTLY).toEqual(shutdown);
    await wholeGroup();
    const restarted = await connect(addressOn(leader));
    await expect(restarted.create('/app/c', '')).rejects.toMatchObject(refused);
    await restarted.delete('/app/a');
    await restarted.create('/app/c', '');
  });

  it('reports a frozen leader as silent, also on that node', async () => {
    const { leader, others } = await wholeGroup();
    signalNode(leader.pid!, 'SIGSTOP');
    await expect.poll(() => causesOn(others, leader), PATIENTLY).toEqual(['silence', 'silence']);
    signalNode(leader.pid!, 'SIGCONT');
    await expect.poll(() => causesOn([leader], leader), PATIENTLY).toEqual(['silence']);
  });

  it('names a disk failure of its leader', async () => {
    const { leader, others, addressOn } = await wholeGroup();
    const client = await connect(addressOn(others[0]!));
    cluster.deployment.faults.begin(leader.id, 'diskFails');
    await client.create('/written', '');
    const failed = ['disk failure', 'disk failure'];
    await expect.poll(() => causesOn(others, leader), PATIENTLY).toEqual(failed);
  });
});
