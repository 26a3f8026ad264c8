import { scryptSync } from 'node:crypto';
import { PORT_MAX } from '../../common/addresses.ts';
import { DataError } from '../../common/data-error.ts';
import { describeFileError } from '../../common/file-errors.ts';
import { serverIdOf } from '../../common/server-id.ts';
import { readSettingsFile } from '../../common/settings-file.ts';
import type { MemberConfig } from '../../node/node-config.ts';
import type { ServerConfig } from '../../zookeeper/server-config.ts';
import { TAKEOVER_LIMITS } from './limits.ts';

/**
 * How nodes that follow are reached. Orders, and the whole tree, travel by HTTP in TLS with a pre-shared key
 * (RFC 7905): both sides prove that they have the secret, and nobody needs a certificate for a single move.
 */
export interface ControlLink {
  readonly config: ServerConfig;
  readonly key: Buffer;
  readonly portOffset: number;
}

/** With this suite alone no certificate can stand in for the key. */
export const CONTROL_TLS = {
  ciphers: 'ECDHE-PSK-CHACHA20-POLY1305',
  minVersion: 'TLSv1.2',
  maxVersion: 'TLSv1.2',
} as const;

/** Its number rises when the orders change. */
export const CONTROL_IDENTITY = 'bellwether takeover 1';

/** @throws DataError */
export function readControlKey(file: string): Buffer {
  const advice = 'make one with "openssl rand -hex 32", and give every node the same';
  let secret: string;
  try {
    secret = readSettingsFile(file).trim();
  } catch (error) {
    throw new DataError(`${file}: ${describeFileError(error)}; ${advice}`);
  }
  const { secretLengthMin } = TAKEOVER_LIMITS;
  if (secret.length >= secretLengthMin) return scryptSync(secret, CONTROL_IDENTITY, 32);
  throw new DataError(`${file}: a secret has at least ${secretLengthMin} characters; ${advice}`);
}

/** @throws DataError */
export function controlPortOf(member: MemberConfig, { config, portOffset }: ControlLink): number {
  // A node that is alone may have no port for peers.
  const port = (member.port || (config.client.port ?? 0)) + portOffset;
  if (port <= PORT_MAX) return port;
  throw new DataError(
    `node ${serverIdOf(member.id)} would take orders at port ${port}: lower --port-offset`,
  );
}

/** What founders have to agree on. Hosts are left out: each may know the others by names of its own. */
export function clusterText({ clusterId, members }: ServerConfig): string {
  return `"${clusterId}" of ${members.map(({ id, role }) => `${role} ${serverIdOf(id)}`).join(', ')}`;
}
