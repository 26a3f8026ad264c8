import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Deployment, Network, WallClocks, whyNoWallClocks } from '@bellwether/testbed';
import type { Environment, NodeFaults } from '@bellwether/testbed';
import type { Target } from '../wire/target.ts';
import { DISK_BYTES, LONG_FLUSH_MS, POLL_MS, START_MS_MAX } from '../limits.ts';
import { ChaosNode } from './chaos-node.ts';
import { HarmedNodes } from './harmed-nodes.ts';
import { PORTS } from './node-config.ts';

export interface ChaosClusterOptions {
  readonly nodes: number;
  /** An existing directory for configuration, logs, data and fault files. */
  readonly directory: string;
  readonly environment: Environment;
  /** The CLI of a build other than this checkout's. */
  readonly cli: string | undefined;
}

/** The exit code and output of a CLI command. */
export interface CommandResult {
  readonly code: number;
  readonly output: string;
}

const COMMAND_MS_MAX = 20_000;

const living = new Set<ChaosCluster>();
process.on('exit', () => living.forEach((cluster) => cluster.destroy()));

/** Real nodes, each with its own network, disk and clock. */
export class ChaosCluster {
  readonly network: Network;
  readonly faults: NodeFaults;
  /** Undefined if clocks cannot be skewed here. */
  readonly clocks: WallClocks | undefined;
  readonly nodes: readonly ChaosNode[];
  /** The client port of each group, the default one first. */
  readonly ports: readonly number[];
  readonly harmed: HarmedNodes;
  readonly deployment: Deployment;
  readonly #bellwether: readonly [string, ...string[]];

  private constructor(options: ChaosClusterOptions, network: Network, deployment: Deployment) {
    const { directory, cli } = options;
    this.#bellwether = cli === undefined ? deployment.bellwether : [process.execPath, cli];
    this.network = network;
    this.deployment = deployment;
    this.faults = deployment.faults;
    this.ports = deployment.environment.group ? [PORTS.client, PORTS.group] : [PORTS.client];
    this.harmed = new HarmedNodes(options.nodes, this.ports);
    const hasClocks = whyNoWallClocks() === undefined;
    this.clocks = hasClocks ? new WallClocks(join(directory, 'clocks')) : undefined;
    this.nodes = this.network.hosts.map((id) => this.#makeNode(id, join(directory, `node-${id}`)));
    for (const node of this.nodes) node.configure(network.hosts, 'founder');
    living.add(this);
  }

  /** Resolves once all nodes are serving. */
  static async start(options: ChaosClusterOptions): Promise<ChaosCluster> {
    const network = Network.create(options.nodes);
    const deployment = await Deployment.create({ ...options, network, longFlushMs: LONG_FLUSH_MS });
    const cluster = new ChaosCluster(options, network, deployment);
    try {
      cluster.nodes.forEach((node) => node.start());
      await cluster.#waitForFirstLeader();
      return cluster;
    } catch (error) {
      cluster.destroy();
      throw error;
    }
  }

  /** Returns the client endpoints of the group with this port. */
  targetsAt(port: number): readonly Target[] {
    const { certificates } = this.deployment;
    const own = certificates && readFileSync(certificates.client('app'), 'utf8');
    const keys = certificates && {
      ca: readFileSync(certificates.ca, 'utf8'),
      cert: own!,
      key: own!,
    };
    return this.nodes.map(({ address }) => ({ host: address, port, keys }));
  }

  node(id: number): ChaosNode {
    const found = this.nodes.find((node) => node.id === id);
    if (found === undefined) throw new Error(`there is no node ${id}`);
    return found;
  }

  /** Returns a reachable node that reports itself as the leader, if any. */
  async findLeader(port: number = PORTS.client): Promise<ChaosNode | undefined> {
    const running = this.nodes.filter(({ isRunning }) => isRunning);
    const modes = await Promise.all(running.map((node) => node.mode(port)));
    return running.find((_node, i) => modes[i] === 'leader');
  }

  /** Runs `bellwether ...` on the clients' machine. */
  command(...args: readonly string[]): Promise<CommandResult> {
    return this.#run([...this.#bellwether, ...args]);
  }

  /** Runs `bellwether ...` on a node's machine. */
  commandOn({ id }: ChaosNode, ...args: readonly string[]): Promise<CommandResult> {
    return this.#run(this.deployment.commandOn(id, [...this.#bellwether, ...args]));
  }

  /** host:port,... of all nodes. */
  serversAt(port: number): string {
    return this.nodes.map((node) => node.addressAt(port)).join(',');
  }

  /** Kills all nodes and saves their data. */
  async save(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill()));
    for (const node of this.nodes) node.saveData();
  }

  /** Kills all nodes and removes the networks and disks. Other files stay. */
  destroy(): void {
    living.delete(this);
    this.harmed.clear();
    for (const node of this.nodes) {
      node.expectExit();
      node.killNow();
    }
    this.deployment.destroy();
    this.network.destroy();
  }

  #run([program, ...args]: readonly [string, ...string[]]): Promise<CommandResult> {
    return new Promise((resolve) => {
      const options = { encoding: 'utf8', timeout: COMMAND_MS_MAX } as const;
      execFile(program, args, options, (error, stdout, stderr) => {
        const code = error === null ? 0 : typeof error.code === 'number' ? error.code : 1;
        resolve({ code, output: `${stdout}${stderr}` });
      });
    });
  }

  #makeNode(id: number, directory: string): ChaosNode {
    const disk = join(directory, 'disk');
    const { deployment } = this;
    mkdirSync(disk, { recursive: true });
    const mounted = deployment.mount(disk, DISK_BYTES);
    const dataDirectory = deployment.environment.mountPoint ? disk : join(disk, 'data');
    // Set only for the node's own command: libfaketime does not survive a change of user.
    const clock = Object.entries(this.clocks?.environmentOf(id) ?? {}).map((pair) =>
      pair.join('='),
    );
    return new ChaosNode({
      id,
      deployment,
      dataDirectory,
      configFile: join(directory, 'node.yaml'),
      logFile: join(directory, 'log'),
      disk: mounted,
      command: (config) =>
        deployment.commandOn(id, ['env', ...clock, ...this.#bellwether, 'serve', config]),
      environment: deployment.variablesOf(id),
    });
  }

  async #waitForFirstLeader(): Promise<void> {
    const untilMs = performance.now() + START_MS_MAX;
    for (;;) {
      const asked = this.ports.flatMap((port) => this.nodes.map((node) => node.mode(port)));
      const modes = await Promise.all(asked);
      if (modes.includes('leader') && !modes.includes(undefined)) return;
      const ended = this.nodes.flatMap(({ unexpectedEnds }) => unexpectedEnds);
      if (ended.length > 0) throw new Error(ended.join('\n'));
      if (performance.now() > untilMs) throw new Error(`no leader within ${START_MS_MAX / 1000} s`);
      await sleep(POLL_MS);
    }
  }
}
