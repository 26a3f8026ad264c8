import { sleep } from '@bellwether/basics';
import { ClusterError } from '../errors.ts';
import { addressText, type Address } from './announcement.ts';
import type { DiscoveryOptions } from './discovery-options.ts';
import type { DiscoveryPort } from './discovery-port.ts';
import {
  addressesFrom,
  addressesOf,
  isLoopback,
  lookUpDiscovery,
  sharesHost,
  sourceAddressFor,
  type Discovery,
} from './discovery.ts';
import { FORMATION_LIMITS } from './limits.ts';

interface Search {
  readonly discovery: Discovery;
  readonly options: DiscoveryOptions;
  readonly preferredPort: number | undefined;
  readonly listener: DiscoveryPort;
  readonly onWaiting: (reason: string) => void;
}

/**
 * Finds this replica's address, and listens on it: the first discovered address that belongs to
 * this machine and is free. A replica that is not listed uses the address from which it reaches
 * the others. Waits while discovery returns no address.
 *
 * @throws ClusterError LISTEN_FAILED; BAD_OPTIONS for plaintext beyond loopback; the signal's reason
 */
export async function listenOnOwnAddress(search: Search): Promise<Address> {
  const { discovery, options, onWaiting } = search;
  const host = options.host === undefined ? undefined : await ownHost(options.host);
  for (;;) {
    options.signal?.throwIfAborted();
    const found = await lookUpDiscovery(discovery);
    const address = await listenAmong(typeof found === 'string' ? [] : found, host, search);
    if (address !== undefined) return address;
    const names = discovery.entries.map((entry) => entry.host).join(', ');
    const none = found.length === 0 ? `DNS has no address for ${names}` : `no route to ${names}`;
    onWaiting(typeof found === 'string' ? found : none);
    await sleep(FORMATION_LIMITS.searchMs);
  }
}

async function ownHost(host: string): Promise<string> {
  const [address] = await addressesOf(host).catch(() => []);
  if (address === undefined || address === '0.0.0.0' || address === '::') {
    throw new ClusterError('BAD_OPTIONS', `host: ${host} is not an address that peers can reach`);
  }
  return address;
}

async function listenAmong(
  listed: readonly Address[],
  host: string | undefined,
  search: Search,
): Promise<Address | undefined> {
  const { discovery, options } = search;
  const port = discovery.kind === 'list' ? options.port : undefined;
  const matching = listed.filter(
    (it) => it.host === (host ?? it.host) && it.port === (port ?? it.port),
  );
  const address = await listenOnFirst(matching, search);
  if (address !== undefined) return address;
  const [peer] = listed;
  const source = host ?? (peer && (await sourceAddressFor(peer)));
  if (source === undefined) return undefined;
  const own = await listenOnFirst(
    [{ host: source, port: port ?? discovery.entries[0]!.port }],
    search,
  );
  if (own !== undefined) return own;
  throw new ClusterError('LISTEN_FAILED', `${source} is not an address of this machine`);
}

/** Returns undefined if none of the addresses belongs to this machine. */
async function listenOnFirst(
  listed: readonly Address[],
  search: Search,
): Promise<Address | undefined> {
  const { discovery, preferredPort } = search;
  const hasSiblings = discovery.kind !== 'local' && sharesHost(discovery);
  const rankOf = ({ port }: Address): number => (port === preferredPort ? 0 : 1);
  const candidates = (hasSiblings ? listed.flatMap(addressesFrom) : [...listed]).sort(
    (a, b) => rankOf(a) - rankOf(b),
  );
  const foreignHosts = new Set<string>();
  const inUse: Address[] = [];
  for (const address of candidates) {
    if (foreignHosts.has(address.host)) continue;
    const outcome = await tryListen(address, search);
    if (outcome === 'listening') return address;
    if (outcome === 'inUse') inUse.push(address);
    else foreignHosts.add(address.host);
  }
  if (inUse.length > 0) throw inUseError(inUse);
  return undefined;
}

function inUseError(addresses: readonly Address[]): ClusterError {
  const first = addressText(addresses[0]!);
  const what = addresses.length === 1 ? `${first} is` : `all ports from ${first} on are`;
  const hint = "Choose another `port`, or use discovery 'local' for processes on one machine";
  return new ClusterError('LISTEN_FAILED', `${what} in use. ${hint}`);
}

async function tryListen(
  address: Address,
  { listener, options }: Search,
): Promise<'listening' | 'inUse' | 'notLocal'> {
  const isSecured = options.secret !== undefined || options.tls !== undefined;
  if (!isSecured && options.allowPlaintext !== true && !isLoopback(address.host)) {
    throw new ClusterError(
      'BAD_OPTIONS',
      `replicas at ${address.host} would accept anyone on the network: set \`secret\` or \`tls\`, ` +
        'or set `allowPlaintext: true` on a network that you trust',
    );
  }
  try {
    await listener.listen(address);
    return 'listening';
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (code === 'EADDRINUSE') return 'inUse';
    if (code === 'EADDRNOTAVAIL' || code === 'EAFNOSUPPORT') return 'notLocal';
    const text = `cannot listen on ${addressText(address)}: ${message}`;
    throw new ClusterError('LISTEN_FAILED', text, { cause });
  }
}
