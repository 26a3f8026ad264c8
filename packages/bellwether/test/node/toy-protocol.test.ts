import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DEFAULT_TIMING } from '@bellwether/cluster';
import { CertificateAuthority, findFreePorts } from '@bellwether/testbed';
import { whyNoCertificates, whyNoLoopbackAliases } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { CHANGE_HEADER } from '../../src/common/admin-headers.ts';
import { createLogger } from '../../src/common/log/logger.ts';
import { METRICS_DEFAULT } from '../../src/config/defaults.ts';
import type { NodeConfig } from '../../src/node/node-config.ts';
import { type RunningNode, startNode } from '../../src/node/start-node.ts';
import { ServerTls } from '../../src/remote/server-tls.ts';
import { publish, SERVICE, useNameServer } from '../discovery/records.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { ask, counterProtocol, type CounterService } from './counter-protocol.ts';

useNameServer();

const SLOW = { timeout: 30_000, interval: 20 };
const hostOf = (id: number): string => `db${id}.test`;
const addressOf = (id: number): string => `127.0.0.${id + 1}`;

/** Nodes that find each other in DNS, and use TLS with their clients and each other. */
class CounterCluster {
  readonly nodes = new Map<number, RunningNode<CounterService>>();
  readonly #directory = scratchDirectory();
  readonly #authority = new CertificateAuthority();
  readonly clientPort: number;
  readonly peerPort: number;

  constructor([clientPort, peerPort]: readonly number[]) {
    this.clientPort = clientPort!;
    this.peerPort = peerPort!;
    onTestFinished(() => this.stop());
  }

  async start(...ids: readonly number[]): Promise<void> {
    publish(
      Object.fromEntries([1, 2, 3, ...ids].map((id) => [hostOf(id), addressOf(id)])),
      this.clientPort,
    );
    await Promise.all(ids.map(async (id) => this.nodes.set(id, await this.#startNode(id))));
  }

  async stop(): Promise<void> {
    await Promise.all([...this.nodes.values()].map((node) => node.stop()));
    this.nodes.clear();
  }

  increment(id: number, port = this.clientPort): Promise<string> {
    const tls = new ServerTls({ ca: this.#authority.certificate });
    return ask({ host: hostOf(id), port, tls }, '+');
  }

  http(id: number, port: 'admin' | 'health' | 'metrics', path: string, method = 'GET') {
    const url = `http://127.0.0.1:${this.nodes.get(id)![`${port}Address`]!.port}${path}`;
    return fetch(url, { method, headers: { [CHANGE_HEADER]: 'yes' } });
  }

  async command(id: number, name: string, method?: 'POST'): Promise<Record<string, unknown>> {
    const response = await this.http(id, 'admin', `/commands/${name}`, method);
    return (await response.json()) as Record<string, unknown>;
  }

  /** Waits until every node is ready and all agree on the leader. */
  async leader(): Promise<number> {
    const ids = [...this.nodes.keys()];
    const heartbeat = async (id: number) =>
      (await (await this.http(id, 'health', '/heartbeat')).json()) as Record<string, unknown>;
    let leader: unknown;
    const agree = async (): Promise<boolean> => {
      const all = await Promise.all(ids.map(heartbeat));
      leader = all[0]!['leader'];
      return all.every((one) => one['ready'] && one['leader'] !== null && one['leader'] === leader);
    };
    await expect.poll(agree, SLOW).toBe(true);
    return leader as number;
  }

  #startNode(nodeId: number): Promise<RunningNode<CounterService>> {
    const { key, cert } = this.#authority.issue([hostOf(nodeId)]);
    const files = {
      keyStore: this.#file(`${nodeId}.pem`, key + cert),
      trustStore: this.#file('ca.pem', this.#authority.certificate),
    };
    const address = addressOf(nodeId);
    const anyPort = { address: '127.0.0.1', port: 0 };
    const listen = { address, port: this.clientPort };
    const config: NodeConfig = {
      clusterId: 'counter',
      nodeId,
      dataDir: join(this.#directory, String(nodeId)),
      client: { address, port: undefined },
      security: {
        clients: { files, callers: 'none', listen, otherPort: 'plain' },
        peers: { files, call: 'tls', accept: 'tls', checkNames: true },
      },
      peerListen: { address, port: this.peerPort },
      members: [],
      start: 'founds',
      discovery: { name: SERVICE, founders: 3, peerPort: this.peerPort, emptyVoter: 'waits' },
      removeDeadAfterMs: undefined,
      admin: { ...anyPort, commandPath: '/commands', changes: 'local' },
      health: anyPort,
      metrics: { ...METRICS_DEFAULT, ...anyPort, prefix: 'toy_' },
      timing: { ...DEFAULT_TIMING, silenceMsMin: 2_000, silenceMsMax: 4_000 },
      log: { level: 'error', format: 'text' },
    };
    const log = createLogger(config.log, 'counter');
    const protocol = counterProtocol(config, log);
    const onFatal = (error: Error): never => expect.unreachable(error.message);
    return startNode({ config, protocol, log, consensusAs: 'thread', onFatal });
  }

  #file(name: string, content: string): { path: string } {
    const path = join(this.#directory, name);
    writeFileSync(path, content);
    return { path };
  }
}

const cannotRun = (whyNoLoopbackAliases() ?? whyNoCertificates()) !== undefined;

it.skipIf(cannotRun)(
  'the node layer serves a protocol other than ZooKeeper',
  async () => {
    const [groupPort, ...ports] = await findFreePorts(3);
    const cluster = new CounterCluster(ports);
    await cluster.start(1, 2, 3);

    // Discovery, TLS and probes.
    const leader = await cluster.leader();
    const follower = (leader % 3) + 1;
    expect([await cluster.increment(1), await cluster.increment(2)]).toEqual(['1', '2']);
    expect((await cluster.http(leader, 'health', '/leader')).status).toBe(200);
    expect((await cluster.http(follower, 'health', '/leader')).status).toBe(503);
    expect(await cluster.command(2, 'view')).toMatchObject({ voters: [1, 2, 3], peersInClear: [] });

    // Metrics and admin commands, the node's and the protocol's.
    const metrics = await (await cluster.http(2, 'metrics', '/metrics')).text();
    expect(metrics).toContain('\ntoy_counter_total 2\n');
    expect(metrics).toContain('\nbellwether_is_serving 1\n');
    expect(await cluster.command(2, 'count')).toEqual({ command: 'count', error: null, n: 2 });
    const transferred = await cluster.command(leader, `transfer?to=${follower}`, 'POST');
    expect(transferred).toMatchObject({ error: null, leader: follower });

    // A named group has its own state and port.
    const added = await cluster.command(1, `groups?add=jobs&port=${groupPort}`, 'POST');
    expect(added).toMatchObject({ error: null, groups: [{ name: 'jobs' }] });
    const jobs = (id: number) => cluster.command(id, 'groups/jobs/count');
    await expect.poll(() => jobs(3), SLOW).toMatchObject({ n: 0 });
    expect(await cluster.increment(3, groupPort)).toBe('1');

    // A fourth node waits until it is added, then receives both groups.
    await cluster.start(4);
    expect((await cluster.http(4, 'health', '/ready')).status).toBe(503);
    const { options, members } = cluster.nodes.get(1)!.defaultGroup;
    const { version, members: three } = members.newest!;
    const fourth = { ...three[0]!, id: 4, host: hostOf(4) };
    options.consensus.changeMembers({ ifVersion: version, members: [...three, fourth] });
    await expect
      .poll(() => cluster.command(4, 'view'), SLOW)
      .toMatchObject({ voters: [1, 2, 3, 4] });
    await expect.poll(() => jobs(4), SLOW).toMatchObject({ n: 1 });

    // All of it survives a restart.
    await cluster.stop();
    await cluster.start(1, 2, 3, 4);
    await cluster.leader();
    expect(await cluster.increment(4)).toBe('3');
    await expect.poll(() => jobs(1), SLOW).toMatchObject({ n: 1 });
    const removed = await cluster.command(2, 'groups?remove=jobs', 'POST');
    expect(removed).toMatchObject({ error: null, groups: [] });
  },
  120_000,
);
