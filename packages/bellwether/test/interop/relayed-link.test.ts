import { Client } from '@bellwether/client';
import { bothWays, Network, runLater, whyNoNetworks, type Heal } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it, onTestFailed, onTestFinished } from 'vitest';
import type { ClusterHealth } from '../../src/remote/cluster-check/cluster-health.ts';
import type { FullView } from '../../src/remote/reports/node-view.ts';
import { outcomeOf } from '../support/outcome.ts';
import { GROUP } from './cluster-config.ts';
import { TestCluster } from './cluster-fixture.ts';
import { SERVER } from './server-command.ts';
import type { TestNode } from './test-node.ts';

const PATIENTLY = { timeout: 30_000, interval: 200 };
/** The goal is 400; the bound allows for a busy machine. */
const PAUSE_MS_MAX = 2_000;
const METRICS_PORT = 7_000;

const reason = whyNoNetworks();
const title = `a cut link to the leader${reason === undefined ? '' : ` (skipped: ${reason})`}`;

describe.skipIf(SERVER !== 'bellwether' || reason !== undefined)(title, { timeout: 90_000 }, () => {
  let network: Network;
  let cluster: TestCluster;
  let leader: TestNode;
  let follower: TestNode;
  let relay: TestNode;
  let heal: Heal;

  beforeAll(async () => {
    network = Network.create(3);
    const config = [
      'admin.serverAddress=0.0.0.0',
      'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
      `metricsProvider.httpPort=${METRICS_PORT}`,
    ];
    cluster = await TestCluster.start({ network, config });
    leader = await cluster.waitForLeader();
    [follower, relay] = (await cluster.followers()) as [TestNode, TestNode];
  }, 60_000);
  afterAll(async () => {
    try {
      await cluster.destroy();
    } finally {
      network.destroy();
    }
  });

  const viewOf = async (node: TestNode): Promise<FullView> =>
    JSON.parse((await node.fourLetterWord('view')) ?? '{}') as FullView;

  async function groupAddressOf(node: TestNode): Promise<string> {
    const { servers = '' } = (await viewOf(node)).groups?.[0] ?? {};
    const port = servers.split(',')[cluster.nodes.indexOf(node)]!.split(':').at(-1)!;
    return node.address.replace(/\d+$/, port);
  }

  /** Returns a client of the default group and one of the named group, both at `node`. */
  async function clientsAt(node: TestNode): Promise<readonly Client[]> {
    const addresses = [node.address, await groupAddressOf(node)];
    const clients = await Promise.all(addresses.map((address) => Client.connect(address)));
    for (const client of clients) onTestFinished(() => client.close());
    return clients;
  }

  /** Makes the default group's leader lead the named group too. Only its own machine may ask. */
  async function gatherLeaders(): Promise<void> {
    const { deployment, nodes } = cluster;
    const { leader: current } = (await viewOf(leader)).groups![0]!;
    if (current === leader.id) return;
    const from = nodes.find(({ id }) => id === current)!;
    const transfer = ['transfer', `--to=${leader.id}`, `--server=${await groupAddressOf(from)}`];
    const [program, ...args] = deployment.commandOn(from.id, [
      ...deployment.bellwether,
      ...transfer,
    ]);
    await runLater(program, args);
  }

  const urlOf = (node: TestNode, port: number, path: string): string =>
    `http://${node.address.replace(/\d+$/, String(port))}${path}`;

  /** Returns the first report on the cluster in the stream that the dashboard's page reads. */
  async function dashboardOf(node: TestNode): Promise<unknown> {
    const { body } = await fetch(urlOf(node, (await viewOf(node)).admin!.port, '/api/live'));
    let events = '';
    for await (const text of body!.pipeThrough(new TextDecoderStream())) {
      events += text;
      const data = /^event: cluster\ndata: (.*)\n/m.exec(events)?.[1];
      if (data !== undefined) return JSON.parse(data);
    }
    throw new Error(`the stream has ended after: ${events}`);
  }

  async function health(...args: readonly string[]): Promise<ClusterHealth> {
    const { out } = await outcomeOf('health', '--json', '--server', cluster.connectString, ...args);
    return JSON.parse(out) as ClusterHealth;
  }

  function relayedLink(): Pick<ClusterHealth, 'status'> & { readonly badLinks: object[] } {
    const nodes = [leader.id, follower.id].toSorted((a, b) => a - b);
    return { status: 'impaired', badLinks: [{ nodes, state: 'relayed', via: [relay.id] }] };
  }

  it('only pauses the writes at that follower, in every group', async () => {
    onTestFailed(() => console.error(cluster.logs()));
    await expect.poll(() => health(), PATIENTLY).toMatchObject({ status: 'well' });
    await gatherLeaders();
    const clients = await clientsAt(follower);
    const term = await leader.term();
    heal = await network.lose(bothWays(leader.id, follower.id));
    const startMs = performance.now();
    await Promise.all(clients.map((client) => client.create('/during', 'the cut')));
    const pauseMs = performance.now() - startMs;
    console.log(`writes at the follower paused for ${pauseMs.toFixed()} ms`);
    expect(pauseMs).toBeLessThan(PAUSE_MS_MAX);
    expect(await leader.term(), 'no term was begun').toBe(term);
  });

  it('is named by health, the metrics and the dashboard', async () => {
    await expect.poll(() => health(), PATIENTLY).toMatchObject(relayedLink());
    expect(await health('--group', GROUP)).toMatchObject(relayedLink());
    expect(await health()).toMatchObject({ plaintextLinks: [], problems: [{}] });
    const metrics = await (await fetch(urlOf(follower, METRICS_PORT, '/metrics'))).text();
    expect(metrics).toContain(`bellwether_peer_relayed{peer="${leader.id}"} 1`);
    expect(metrics).toContain(`bellwether_peer_relayed{peer="${relay.id}"} 0`);
    expect(metrics).toContain(`bellwether_peer_round_trip_seconds{peer="${relay.id}"} 0.`);
    expect(await dashboardOf(follower)).toMatchObject({ health: relayedLink() });
  });

  it('keeps the relay from being stopped, even if no other node can be asked', async () => {
    const { code, out } = await outcomeOf('upgrade-check', '--server', relay.address);
    expect([code, out]).toEqual([1, expect.stringContaining('would be cut off')]);
  });

  it('does not keep the restarted follower from catching up by snapshot', async () => {
    onTestFailed(() => console.error(cluster.logs()));
    await follower.kill();
    const before = follower.output.length;
    const data = new Uint8Array(1_024);
    for (const client of await clientsAt(relay)) {
      for (let round = 0; round < 10; round++) {
        await Promise.all(Array.from({ length: 100 }, () => client.setData('/during', data)));
      }
    }
    await cluster.startAll();
    await expect
      .poll(() => health(), PATIENTLY)
      .toMatchObject({ ...relayedLink(), problems: [{}] });
    for (const client of await clientsAt(follower)) {
      expect(await client.setData('/during', 'last')).toMatchObject({ version: 1_001 });
    }
    const snapshots = follower.output.slice(before).match(/receiving snapshot/g);
    expect(snapshots?.length, 'one for each group').toBeGreaterThanOrEqual(2);
  });

  it('is no longer reported after its repair', async () => {
    await heal();
    await expect.poll(() => health(), PATIENTLY).toMatchObject({ status: 'well', badLinks: [] });
  });
});
