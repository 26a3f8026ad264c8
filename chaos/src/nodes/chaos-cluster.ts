import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  Deployment,
  Network,
  runToEnd,
  ServerSet,
  WallClocks,
  whyNoWallClocks,
} from '@bellwether/testbed';
import type { Command, CommandResult, Environment, NodeFaults } from '@bellwether/testbed';
import type { Target } from '../wire/target.ts';
import { LONG_FLUSH_MS } from '../limits.ts';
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
  /** The command of an earlier release, which the nodes run until `upgrade`. */
  readonly earlier?: Command | undefined;
}

/** The fields of `bellwether health --json` that are judged. */
export interface Health {
  readonly status: 'well' | 'impaired' | 'down';
  readonly problems: readonly Problem[];
}

export interface Problem {
  readonly code: string;
  readonly node?: number | null;
  /** The voters that an outage is waiting for. */
  readonly silent?: readonly { readonly node: number | null }[];
}

const COMMAND_MS_MAX = 20_000;

/** Real nodes, each with its own network, disk and clock. */
export class ChaosCluster extends ServerSet<ChaosNode> {
  readonly network: Network;
  readonly faults: NodeFaults;
  /** Undefined if clocks cannot be skewed here. */
  readonly clocks: WallClocks | undefined;
  readonly nodes = this.servers;
  /** The client port of each group, the default one first. */
  readonly ports: readonly number[];
  readonly harmed: HarmedNodes;
  readonly deployment: Deployment;
  readonly #bellwether: Command;
  readonly #release: { command: Command };

  private constructor(options: ChaosClusterOptions, network: Network, deployment: Deployment) {
    const { directory, cli } = options;
    const bellwether: Command = cli === undefined ? deployment.bellwether : [process.execPath, cli];
    const hasClocks = whyNoWallClocks() === undefined;
    const clocks = hasClocks ? new WallClocks(join(directory, 'clocks')) : undefined;
    const release = { command: options.earlier ?? bellwether };
    const shared = { deployment, bellwether: () => release.command, clocks };
    const nodes = network.hosts.map(
      (id) => new ChaosNode({ ...shared, id, directory: join(directory, `node-${id}`) }),
    );
    super(nodes, () => {
      this.harmed.clear();
      // When this program exits, the nodes are killed without a call of their `onExit`.
      for (const { pid, isRunning } of nodes) if (isRunning) WallClocks.cleanUpAfter(pid!);
      deployment.destroy();
      network.destroy();
    });
    this.#bellwether = bellwether;
    this.#release = release;
    this.clocks = clocks;
    this.network = network;
    this.deployment = deployment;
    this.faults = deployment.faults;
    this.ports = deployment.environment.group ? [PORTS.client, PORTS.group] : [PORTS.client];
    this.harmed = new HarmedNodes(options.nodes, this.ports);
    for (const node of this.nodes) node.configure(network.hosts, 'founder');
  }

  /** Resolves once all nodes are serving. */
  static async start(options: ChaosClusterOptions): Promise<ChaosCluster> {
    const network = Network.create(options.nodes);
    const deployment = await Deployment.create({ ...options, network, longFlushMs: LONG_FLUSH_MS });
    const cluster = new ChaosCluster(options, network, deployment);
    const { nodes, ports } = cluster;
    return cluster.bootstrap(() =>
      Promise.all(ports.flatMap((port) => nodes.map((node) => node.waitUntilServing(port)))),
    );
  }

  /** Restarts one node at a time with the tested build. */
  async upgrade(): Promise<void> {
    this.#release.command = this.#bellwether;
    for (const node of this.nodes) {
      await node.stop();
      node.start();
      await Promise.all(this.ports.map((port) => node.waitUntilServing(port)));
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
    return this.nodes.map(({ host }) => ({ host, port, keys }));
  }

  node(id: number): ChaosNode {
    const found = this.nodes.find((node) => node.id === id);
    if (found === undefined) throw new Error(`there is no node ${id}`);
    return found;
  }

  /** Runs `bellwether ...` on the clients' machine. */
  command(...args: readonly string[]): Promise<CommandResult> {
    return runToEnd([...this.#bellwether, ...args], COMMAND_MS_MAX);
  }

  /** Runs `bellwether ...` on a node's machine. */
  commandOn({ id }: ChaosNode, ...args: readonly string[]): Promise<CommandResult> {
    return runToEnd(this.deployment.commandOn(id, [...this.#bellwether, ...args]), COMMAND_MS_MAX);
  }

  /** Runs `bellwether health` with the addresses of all nodes. */
  async health(): Promise<Health> {
    const servers = this.serversAt(PORTS.client);
    const { code, output } = await this.command('health', '--json', '--server', servers);
    try {
      return JSON.parse(output) as Health;
    } catch (cause) {
      throw new Error(`health ended with ${code}, and without a report: ${output}`, { cause });
    }
  }

  /** host:port,... of all nodes. */
  serversAt(port: number): string {
    return this.nodes.map((node) => node.addressAt(port)).join(',');
  }

  /** Kills all nodes and saves their data. */
  async save(): Promise<void> {
    await this.killAll();
    for (const node of this.nodes) node.saveData();
  }

  /** Waiting for a paused node's answer would delay the next fault. */
  protected override get running(): readonly ChaosNode[] {
    return this.nodes.filter(({ isActive }) => isActive);
  }
}
