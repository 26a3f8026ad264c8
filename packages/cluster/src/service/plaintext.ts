/* The rule of all products: no port for peers lets the network in, unless that is allowed. */
import { isLocalhost, isLoopback } from '../shared/transport/interfaces.ts';
import type { PeerTls } from '../shared/transport/peer-tls.ts';

export interface PeerProtection {
  readonly secret?: string | readonly string[] | undefined;
  readonly tls?: Pick<PeerTls, 'accept'> | undefined;
  readonly allowPlaintext?: boolean | 'migrating' | undefined;
}

/**
 * True if any machine could connect to a port on this host, and the options do not allow that. A
 * name counts as reachable whatever its address is now, because DNS can change.
 *
 * @param host undefined for all interfaces
 */
export function isExposed(host: string | undefined, protection: PeerProtection): boolean {
  const { secret, tls, allowPlaintext } = protection;
  if (allowPlaintext === true || allowPlaintext === 'migrating') return false;
  if (secret !== undefined || (tls !== undefined && (tls.accept ?? 'tls') === 'tls')) return false;
  return host === undefined || !(isLoopback(host) || isLocalhost(host));
}

/** The refusal for the options of a program; undefined if the port may be opened. */
export function problemInExposure(host: string, protection: PeerProtection): string | undefined {
  if (!isExposed(host, protection)) return undefined;
  const remedy =
    protection.tls === undefined
      ? 'set `secret` or `tls`, or set `allowPlaintext: true` on a network that you trust'
      : "set `allowPlaintext: true` for as long as `tls.accept` is not 'tls'";
  return `a node at ${host} would accept anyone on the network: ${remedy}`;
}
