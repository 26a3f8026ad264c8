import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  BARE,
  environmentWith,
  findPortsInARow,
  FREQUENT_SNAPSHOTS,
  layOutEnsemble,
  PORTS_PER_SERVER,
  type Deployment,
  type Environment,
  type Network,
  type ServerPlace,
  type Trait,
} from '@bellwether/testbed';
import { extraConfig, SERVER } from './server-command.ts';
import { TestNode, type TestHost } from './test-node.ts';

/** The named group that a cluster has besides the default one. */
export const GROUP = 'beside';

export interface TestClusterOptions {
  /** 3 when absent. */
  readonly nodes?: number;
  /** The id of the first node; 1 when absent. */
  readonly firstId?: 0 | 1;
  /** Clients' session timeouts are held between 2 and 20 times this; 2000 when absent. */
  readonly tickTimeMs?: number;
  /** Traits of the production-like environment that the test sets up itself, or can't have. */
  readonly without?: readonly Trait[];
  /** Variables of a node's process besides this one's. */
  readonly environmentOf?: (id: number) => NodeJS.ProcessEnv;
  /** Where the nodes run: one on each host of this network. On loopback when absent. */
  readonly network?: Network;
  /** Another build of Bellwether than that of this checkout. */
  readonly program?: string;
  /** More lines of zoo.cfg. */
  readonly config?: readonly string[];
  /** The same for one node. */
  readonly configOf?: (id: number) => readonly string[];
}

/** Apache's server and other builds run on a bare machine: they may lack the settings. */
export function environmentOf({ without = [], program }: TestClusterOptions): Environment {
  if (SERVER === 'zookeeper' || program !== undefined) return BARE;
  return environmentWith((trait) => !without.includes(trait));
}

/** Writes a zoo.cfg for each node. `groupPort` is free for a group, at the first node. */
export async function configureNodes(
  directory: string,
  deployment: Deployment,
  options: TestClusterOptions,
): Promise<{ readonly nodes: readonly TestNode[]; readonly groupPort: number }> {
  const { nodes: count = 3, firstId = 1 } = options;
  // A group's port is at the same distance from every node's client port.
  const ports = await findPortsInARow(count * (PORTS_PER_SERVER + 2));
  const adminPorts = ports.splice(-count);
  const [groupPort = 0] = ports.splice(-count);
  for (let id = firstId; id < firstId + count && deployment.environment.mountPoint; id += 1) {
    mkdirSync(join(directory, String(id)));
    deployment.mount(join(directory, String(id)));
  }
  const places = layOutEnsemble(() => directory, ports, firstId);
  const nodes = places.map((place, at) => {
    const { id, clientPort, configFile } = place;
    const own = [...(options.config ?? []), ...(options.configOf?.(id) ?? [])];
    const lines = [
      ...basicLines(place, deployment, options),
      ...environmentLines(id, deployment, adminPorts[at]!).filter(isNotSetIn(own)),
      ...own,
      ...places.map((peer) => memberLine(peer, deployment)),
    ];
    writeFileSync(configFile, `${lines.join('\n')}\n`);
    const variables = deployment.environment.slowFlushes ? deployment.variablesOf(id) : {};
    const all = { ...variables, ...options.environmentOf?.(id) };
    return new TestNode(id, clientPort, configFile, all, hostOf(place, deployment));
  });
  return { nodes, groupPort };
}

function hostOf({ id, dataDirectory }: ServerPlace, deployment: Deployment): TestHost {
  return {
    address: deployment.addressOf(id),
    bellwether: deployment.bellwether,
    // The test may have put files there.
    prepare: () => deployment.grant(dataDirectory),
    commandOn: (command) => deployment.commandOn(id, command),
  };
}

function memberLine({ id, peerPort, electionPort }: ServerPlace, deployment: Deployment): string {
  return `server.${id}=${deployment.hostOf(id)}:${peerPort}:${electionPort}`;
}

function basicLines(
  { id, dataDirectory, clientPort }: ServerPlace,
  deployment: Deployment,
  options: TestClusterOptions,
): readonly string[] {
  return [
    `tickTime=${options.tickTimeMs ?? 2000}`,
    'initLimit=10',
    'syncLimit=5',
    `dataDir=${dataDirectory}`,
    `clientPort=${clientPort}`,
    `clientPortAddress=${deployment.addressOf(id)}`,
    'maxClientCnxns=0',
    // Without it only srvr is answered, as in ZooKeeper.
    '4lw.commands.whitelist=*',
    ...extraConfig(),
  ];
}

/** TLS is between the nodes: the clients under test have their own tests for it. */
function environmentLines(id: number, deployment: Deployment, adminPort: number): string[] {
  const { environment, certificates } = deployment;
  const retention = environment.snapshots ? Object.entries(FREQUENT_SNAPSHOTS) : [];
  const tls = certificates && [
    'sslQuorum=true',
    `ssl.quorum.keyStore.location=${certificates.node(id, deployment.namesOf(id))}`,
    `ssl.quorum.trustStore.location=${certificates.ca}`,
  ];
  return [
    ...(tls ?? []),
    ...retention.map(([key, value]) => `bellwether.retention.${key}=${value}`),
    ...(environment.group ? [`admin.serverPort=${adminPort}`] : []),
  ];
}

const keyOf = (line: string): string | undefined => line.split('=')[0];
const isNotSetIn =
  (lines: readonly string[]) =>
  (line: string): boolean =>
    !lines.some((other) => keyOf(other) === keyOf(line));
