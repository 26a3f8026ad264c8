import type { ServerPlace } from '@bellwether/testbed';

/** The directory, addresses and peers of one server. */
export interface ServerPlan extends PeerPlan {
  readonly adminPort: number;
  readonly metricsPort: number;
  /** Keys for client and peer TLS; undefined for plaintext. */
  readonly stores: Stores | undefined;
  /** All servers of the ensemble, including this one. */
  readonly peers: readonly PeerPlan[];
}

/** PEM files, which both systems can read. */
export interface Stores {
  readonly key: string;
  readonly trusted: string;
}

export interface PeerPlan extends ServerPlace {
  readonly address: string;
}

/** Port unification keeps plaintext four-letter words working on the TLS port. */
function tlsLines({ key, trusted }: Stores): readonly string[] {
  return [
    'client.portUnification=true',
    'ssl.clientAuth=none',
    'sslQuorum=true',
    ...['ssl', 'ssl.quorum'].flatMap((prefix) => [
      `${prefix}.keyStore.location=${key}`,
      `${prefix}.trustStore.location=${trusted}`,
    ]),
  ];
}

/** A zoo.cfg for this server; `extra` are lines that only one system needs. */
export function zooConfig(plan: ServerPlan, extra: readonly string[]): string {
  const lines = [
    'tickTime=2000',
    'initLimit=10',
    'syncLimit=5',
    `dataDir=${plan.dataDirectory}`,
    `clientPort=${plan.clientPort}`,
    `clientPortAddress=${plan.address}`,
    'maxClientCnxns=0',
    ...extra,
    ...(plan.stores === undefined ? [] : tlsLines(plan.stores)),
    ...plan.peers.map((p) => `server.${p.id}=${p.address}:${p.peerPort}:${p.electionPort}`),
  ];
  return `${lines.join('\n')}\n`;
}
