import { FREQUENT_SNAPSHOTS, type Deployment } from '@bellwether/testbed';

/** Every node uses the same ports, since each has its own network. */
export const PORTS = { client: 2181, group: 2191, peer: 2888, admin: 8080 } as const;

/** Fast enough to find a flipped bit within a round. */
const SCRUB = { intervalMs: 2_000, bytesPerSecond: 32 * 1024 * 1024 };

/** Small enough to fill up in a quarter of an hour. */
const HISTORY = { bytesMax: 16 * 1024 * 1024 };

/** The credentials for membership changes. */
export const SUPER_USER = 'super:test';
const SUPER_USER_HASHED = 'super:D/InIHSb7yEEbrWz8b9l71RjZJU=';

export interface NodeConfigOptions {
  readonly id: number;
  readonly deployment: Deployment;
  readonly dataDirectory: string;
  /** The configured members, including this node. */
  readonly members: readonly number[];
  /** A `founder` is an initial member; a `newcomer` joins a running cluster with an empty disk. */
  readonly as: 'founder' | 'newcomer';
}

/** Returns a node's configuration file as JSON, which is valid YAML. */
export function nodeConfig(options: NodeConfigOptions): string {
  const { id, deployment, dataDirectory, members } = options;
  const { environment, certificates } = deployment;
  const settings = {
    clusterId: 'chaos',
    nodeId: id,
    dataDir: dataDirectory,
    client: { address: deployment.addressOf(id), port: PORTS.client, reconfig: true },
    admin: { address: '127.0.0.1', port: PORTS.admin },
    join: options.as === 'newcomer',
    peers: members.map((member) => ({
      id: member,
      host: deployment.hostOf(member),
      port: PORTS.peer,
      clientPort: PORTS.client,
    })),
    session: { timeoutMsMin: 1_000 },
    limits: { connectionsPerAddressMax: 0 },
    digest: { superUser: SUPER_USER_HASHED },
    scrub: SCRUB,
    history: HISTORY,
    fourLetterWords: ['*'],
    // The clients use TLS; the checks of this program use the same port in plaintext.
    tls: certificates && {
      key: certificates.node(id, deployment.namesOf(id)),
      ca: certificates.ca,
      clients: { plainPort: 'both' },
    },
    groups: environment.group ? [{ name: 'chaos', port: PORTS.group }] : undefined,
    retention: environment.snapshots ? FREQUENT_SNAPSHOTS : undefined,
  };
  return `${JSON.stringify(settings, undefined, 2)}\n`;
}
