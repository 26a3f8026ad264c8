import { lookUpAddresses, sleep } from '@bellwether/basics';
import { ClusterError } from '../../shared/errors.ts';
import { problemInExposure } from '../plaintext.ts';
import { addressText, type Address } from './announcement.ts';
import type { DiscoveryOptions } from './discovery-options.ts';
import type { DiscoveryPort } from './discovery-port.ts';
import { addressesFrom, sharesHost, type Discovery } from './discovery.ts';
import {
  isLoopback,
  isMachineName,
  isOwnAddress,
  preferredAmong,
  remoteAmong,
  sourceAddressAmong,
} from '../../shared/transport/interfaces.ts';
import { FORMATION_LIMITS } from './limits.ts';
import { lookUpDiscovery } from './listing.ts';

interface Search {
  readonly discovery: Discovery;
  readonly options: DiscoveryOptions;
  readonly preferredPort: number | undefined;
  /** The address that this replica last had, if it has data. Slow, because it reads the log. */
  readonly formerAddress?: () => Address | undefined;
  readonly listener: DiscoveryPort;
  readonly onWaiting: (reason: string) => void;
  /** A sentence for the error, if the port is in use. */
  readonly inUseAdvice?: string | undefined;
}

/**
 * Finds this replica's address, and listens on it: a discovered address that belongs to this machine
 * and is free, preferably the one from which it reaches the others. A replica that is not listed
 * uses that one too. While discovery returns no address, it takes its former one, or waits.
 *
 * @throws ClusterError LISTEN_FAILED; BAD_OPTIONS for plaintext beyond loopback; the signal's reason
 */
export async function listenOnOwnAddress(search: Search): Promise<Address> {
  const { discovery, options, onWaiting } = search;
  const hosts = options.host === undefined ? [] : await addressesOfHost(options.host);
  const certain = hosts.length === 1 && !isLoopback(hosts[0]!) ? hosts[0] : undefined;
  let former: readonly Address[] | undefined;
  for (;;) {
    options.signal?.throwIfAborted();
    const found = await lookUpDiscovery(discovery, certain);
    const isUnlisted = typeof found === 'string' || found.length === 0;
    const listed = isUnlisted ? (former ??= await formerAddresses(search)) : found;
    const address = await listenAmong(listed, hosts, search);
    if (address !== undefined) return address;
    const names = discovery.entries.map((entry) => entry.host).join(', ');
    const none = found.length === 0 ? `DNS has no address for ${names}` : `no route to ${names}`;
    onWaiting(typeof found === 'string' ? found : none);
    await sleep(FORMATION_LIMITS.searchMs);
  }
}

/** Lets a member restart while DNS is down, since its log has the others' addresses. */
async function formerAddresses({ formerAddress, discovery }: Search): Promise<readonly Address[]> {
  const { host, port } = formerAddress?.() ?? {};
  // A loopback address may be from a time when the replica ran alone.
  if (host === undefined || isLoopback(host) || !(await isOwnAddress(host))) return [];
  return [
    {
      host,
      port: (discovery.entries.find((it) => it.port === port) ?? discovery.entries[0]!).port,
    },
  ];
}

async function addressesOfHost(host: string): Promise<readonly string[]> {
  const found = await lookUpAddresses(host).catch(() => []);
  const addresses = preferredAmong(found.filter((it) => it !== '0.0.0.0' && it !== '::'));
  if (addresses.length > 0) return addresses;
  throw new ClusterError('BAD_OPTIONS', `host: ${host} is not an address that peers can reach`);
}

/**
 * Chooses among the addresses of the `host` option. Returns undefined for a mere loopback alias of
 * this machine, which leaves the choice to discovery.
 */
function chooseHost(
  option: string,
  hosts: readonly string[],
  listed: readonly string[],
): string | undefined {
  const chosen = listed.find((it) => hosts.includes(it)) ?? hosts.find((it) => !isLoopback(it));
  if (chosen !== undefined || listed.some(isLoopback)) return chosen ?? hosts[0];
  if (isMachineName(option)) return undefined;
  if (listed.length === 0) return hosts[0];
  throw new ClusterError(
    'BAD_OPTIONS',
    `host: ${option} is a loopback address, but discovery lists ${listed.join(', ')}. Remove ` +
      '`host`, or set it to the address at which the others reach this machine',
  );
}

async function listenAmong(
  found: readonly Address[],
  hosts: readonly string[],
  search: Search,
): Promise<Address | undefined> {
  const { discovery, options } = search;
  const foundHosts = found.map((it) => it.host);
  const routed = await sourceAddressAmong([...(await remoteAmong(foundHosts)), ...foundHosts]);
  // Another address of this machine may be a bridge's or a floating one, which its peers have too.
  const rankOf = ({ host }: Address): number => (host === routed && !isLoopback(host) ? 0 : 1);
  const listed = found.toSorted((a, b) => rankOf(a) - rankOf(b));
  const ranked = listed.map((it) => it.host);
  const host = options.host === undefined ? undefined : chooseHost(options.host, hosts, ranked);
  const port = discovery.kind === 'list' ? options.port : undefined;
  const matching = listed.filter(
    (it) => it.host === (host ?? it.host) && it.port === (port ?? it.port),
  );
  const address = await listenOnFirst(matching, search);
  if (address !== undefined) return address;
  const source = host ?? routed;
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
  if (inUse.length > 0) throw inUseError(inUse, search.inUseAdvice);
  return undefined;
}

function inUseError(addresses: readonly Address[], advice: string | undefined): ClusterError {
  const first = addressText(addresses[0]!);
  const what = addresses.length === 1 ? `${first} is` : `all ports from ${first} on are`;
  const hint = "Choose another `port`, or use discovery 'local' for processes on one machine";
  return new ClusterError('LISTEN_FAILED', `${what} in use. ${hint}${advice ? `. ${advice}` : ''}`);
}

async function tryListen(
  address: Address,
  { listener, options }: Search,
): Promise<'listening' | 'inUse' | 'notLocal'> {
  const exposure = problemInExposure(address.host, options);
  if (exposure !== undefined) throw new ClusterError('BAD_OPTIONS', exposure);
  if (!(await isOwnAddress(address.host))) return 'notLocal';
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
