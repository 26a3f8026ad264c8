import { join, resolve } from 'node:path';
import { stringify } from 'yaml';
import { UserError } from '../../common/user-error.ts';
import { DIGEST_DEFAULT, digestId } from '../../zookeeper/connections/digest-scheme.ts';
import { DEV_SUPER_USER } from './dev-limits.ts';

export const DEV_HOST = '127.0.0.1';

/** The ports and files of one node of the local cluster. */
export interface DevNode {
  readonly id: number;
  readonly clientPort: number;
  readonly peerPort: number;
  /** The port of its admin server; 0: any free one. */
  readonly adminPort: number;
  /** The port of its probes; 0: any free one. */
  readonly healthPort: number;
  readonly configFile: string;
  readonly dataDir: string;
  readonly logFile: string;
}

const PORT_MAX = 65_535;
/** Offset of the health port below the client port; leaves room for nine nodes and the spare. */
const HEALTH_PORT_BELOW = 10;

/**
 * Assigns client ports, then peer ports, then admin ports: 2181-2183, 2184-2186 and 2187-2189 by
 * default. The health ports are 2171-2173, because groups use the ports above.
 */
export function layOut(nodes: number, port: number, directory: string): readonly DevNode[] {
  const portMax = port + 2 * nodes - 1;
  if (portMax > PORT_MAX) {
    throw new UserError(`${nodes} nodes starting at --port ${port} need ports up to ${portMax}`, 2);
  }
  return Array.from({ length: nodes }, (_, position) => ({
    id: position + 1,
    clientPort: port + position,
    peerPort: port + nodes + position,
    adminPort: portOrAny(port + 2 * nodes + position),
    healthPort: healthPortOf(port + position),
    ...filesOf(position + 1, directory),
  }));
}

/**
 * An extra node that is configured but not started, for practising membership changes. Undefined if
 * no ports are left.
 */
export function spareNode(nodes: readonly DevNode[], directory: string): DevNode | undefined {
  const first = nodes[0]?.clientPort ?? 0;
  const port = first + 3 * nodes.length;
  if (port + 1 > PORT_MAX) return undefined;
  const id = nodes.length + 1;
  const ports = { clientPort: port, peerPort: port + 1, adminPort: portOrAny(port + 2) };
  const healthPort = healthPortOf(first + nodes.length);
  return { id, ...ports, healthPort, ...filesOf(id, directory) };
}

const portOrAny = (port: number): number => (port > PORT_MAX ? 0 : port);

const healthPortOf = (clientPort: number): number => Math.max(0, clientPort - HEALTH_PORT_BELOW);

function filesOf(
  id: number,
  directory: string,
): Pick<DevNode, 'configFile' | 'dataDir' | 'logFile'> {
  const home = resolve(directory, `node-${id}`);
  return {
    configFile: join(home, 'node.yaml'),
    dataDir: join(home, 'data'),
    logFile: join(home, 'log.txt'),
  };
}

/**
 * The YAML configuration of `node`. All administrative features are enabled, since it listens only
 * on loopback.
 *
 * @param start joins: the node waits to be added to the running cluster
 */
export function settingsOf(
  node: DevNode,
  all: readonly DevNode[],
  start: 'founds' | 'joins' = 'founds',
): string {
  const settings = {
    clusterId: 'dev',
    nodeId: node.id,
    dataDir: node.dataDir,
    client: { address: DEV_HOST, port: node.clientPort, reconfig: true },
    admin: { address: DEV_HOST, port: node.adminPort, edits: true },
    health: { address: DEV_HOST, port: node.healthPort },
    digest: { superUser: digestId(DEV_SUPER_USER, DIGEST_DEFAULT.algorithm) },
    join: start === 'joins',
    peers: all.map(({ id, peerPort, clientPort }) => {
      return { id, host: DEV_HOST, port: peerPort, clientPort };
    }),
    // Load generators open many connections, all from this machine.
    limits: { connectionsPerAddressMax: 0 },
    fourLetterWords: ['*'],
  };
  return `# Written by "bellwether dev" at every start.\n${stringify(settings)}`;
}

export function clientsOf(nodes: readonly DevNode[]): string {
  return nodes.map((node) => `${DEV_HOST}:${node.clientPort}`).join(',');
}
