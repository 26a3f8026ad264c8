/* Hosts and ports. Kept apart so that the command line need not load the configuration schema. */
import { isIP } from 'node:net';

export const PORT_MAX = 65_535;

export const CLIENT_PORT_DEFAULT = 2181;
export const PEER_PORT_DEFAULT = 2888;

/** ZooKeeper's default path. Its default port, 8080, is opened only on request. */
export const ADMIN_PATH_DEFAULT = '/commands';
export const ADMIN_PORT_DEFAULT = 8080;

/** True for a bare host name or IP address, without port or scheme. */
export function isHost(text: string): boolean {
  return isIP(text) !== 0 || /^[A-Za-z0-9_]([A-Za-z0-9_.-]*[A-Za-z0-9_])?\.?$/.test(text);
}

/** Converts an IPv4-mapped IPv6 address to IPv4. */
export function plainAddress(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/, '');
}

export interface ListenConfig {
  /** undefined: all interfaces. */
  readonly address: string | undefined;
  /** 0: any free port. */
  readonly port: number;
}
