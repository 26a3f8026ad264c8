/* Hosts and ports. The command line needs them, and does not wait for the schema of all settings. */
import { isIP } from 'node:net';

export const PORT_MAX = 65_535;

export const CLIENT_PORT_DEFAULT = 2181;
export const PEER_PORT_DEFAULT = 2888;

/** ZooKeeper's path. Its port, 8080, is used only where it is asked for. */
export const ADMIN_PATH_DEFAULT = '/commands';
export const ADMIN_PORT_DEFAULT = 8080;

/** A host name or an address, not something with a port or a scheme attached. */
export function isHost(text: string): boolean {
  return isIP(text) !== 0 || /^[A-Za-z0-9_]([A-Za-z0-9_.-]*[A-Za-z0-9_])?\.?$/.test(text);
}

/** An IPv4 address in IPv6 form is written as IPv4. */
export function plainAddress(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/, '');
}

export interface ListenConfig {
  /** undefined: all interfaces. */
  readonly address: string | undefined;
  /** 0: any free port. */
  readonly port: number;
}
