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
 * The connection settings of following nodes. Commands and the whole tree travel over HTTP in TLS
 * with a pre-shared key (RFC 7905): both sides prove that they have the secret, so a one-time
 * migration needs no certificates.
 */
export interface ControlLink {
  readonly config: ServerConfig;
  readonly key: Buffer;
  readonly portOffset: number;
}

/** Allowing only this suite keeps a certificate from replacing the key. */
export const CONTROL_TLS = {
  ciphers: 'ECDHE-PSK-CHACHA20-POLY1305',
  minVersion: 'TLSv1.2',
  maxVersion: 'TLSv1.2',
} as const;

/** Raise its number when the commands change. */
export const CONTROL_IDENTITY = 'bellwether takeover 1';

/** @throws DataError */
export function readControlKey(file: string): Buffer {
  const advice = 'create one with "openssl rand -hex 32", and copy it to every node';
  let secret: string;
  try {
    secret = readSettingsFile(file).trim();
  } catch (error) {
    throw new DataError(`${file}: ${describeFileError(error)}; ${advice}`);
  }
  const { secretLengthMin } = TAKEOVER_LIMITS;
  if (secret.length >= secretLengthMin) return scryptSync(secret, CONTROL_IDENTITY, 32);
  throw new DataError(
    `${file}: the secret needs at least ${secretLengthMin} characters; ${advice}`,
  );
}

/** @throws DataError */
export function controlPortOf(member: MemberConfig, { config, portOffset }: ControlLink): number {
  // A standalone node may have no peer port.
  const port = (member.port || (config.client.port ?? 0)) + portOffset;
  if (port <= PORT_MAX) return port;
  throw new DataError(
    `the control port ${port} of node ${serverIdOf(member.id)} is too high: lower --port-offset`,
  );
}

/**
 * What the initial members must agree on. Hosts are omitted, since each node may use other names.
 */
export function clusterText({ clusterId, members }: ServerConfig): string {
  return `"${clusterId}" of ${members.map(({ id, role }) => `${role} ${serverIdOf(id)}`).join(', ')}`;
}
