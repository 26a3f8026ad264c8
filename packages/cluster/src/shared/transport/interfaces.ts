import { createSocket } from 'node:dgram';
import { isIP, SocketAddress } from 'node:net';
import { networkInterfaces } from 'node:os';

/** Any port would do for finding a route. */
const ROUTE_PORT = 7400;

/** The devices of container runtimes and load balancers, which have one address on many hosts. */
const SHARED_DEVICE = /^(docker|br-[\da-f]{12}|podman|cni|virbr|lx[cd]br|kube-|dummy|tunl)|:/;

export const isLoopback = (host: string): boolean => host === '::1' || /^127(\.\d+){3}$/.test(host);

/** Such an address is unusable without the name of a device, which differs between hosts. */
export const needsScope = (host: string): boolean => /^fe[89ab][\da-f]:[^%]*$/i.test(host);

export const isLocalhost = (name: string): boolean => /(^|\.)localhost(\.localdomain)?$/.test(name);

/** True for a name other than localhost. On other machines it may have another address. */
export const isMachineName = (host: string): boolean => isIP(host) === 0 && !isLocalhost(host);

const isRoutable = (host: string): boolean => !isLoopback(host) && !needsScope(host);

/** Only the best kind counts, so that each replica has one address: IPv4, IPv6, then link-local. */
export function preferredAmong(hosts: readonly string[]): readonly string[] {
  const usable = [...new Set(hosts)].filter((host) => !needsScope(host)).sort();
  const wide = usable.filter((host) => !host.startsWith('169.254.'));
  const v4 = wide.filter((host) => isIP(host) === 4);
  return [v4, wide].find((some) => some.length > 0) ?? usable;
}

/**
 * The addresses at which other machines reach the one machine that a name stands for.
 *
 * @param found the name's addresses, as this machine resolves it
 * @param remote includes those among them that belong to other machines
 * @param own the address from which this machine reaches the others
 */
export function addressesForOthers(
  found: readonly string[],
  remote: readonly string[],
  own: string,
): readonly string[] {
  const isOwnName = found.includes(own) && !found.some((it) => remote.includes(it));
  return isOwnName ? [own] : withoutAliases(found, remote, own);
}

/** Like `addressesForOthers`, for a name that may stand for several machines. */
export function withoutAliases(
  found: readonly string[],
  remote: readonly string[],
  own: string,
): readonly string[] {
  const owned = found.filter((it) => !remote.includes(it));
  const hasOnlyAliases = owned.length > 0 && !owned.some(isRoutable);
  return [...found.filter(isRoutable), ...(hasOnlyAliases ? [own] : [])];
}

/** A successful bind does not show this: with `ip_nonlocal_bind`, every bind succeeds. */
export async function isOwnAddress(host: string): Promise<boolean> {
  const address = canonical(host);
  if (isLoopback(address)) return true;
  if (devices().some(([, all]) => all?.some((it) => it.address === address))) return true;
  // Devices without a carrier are not listed.
  return (await sourceAddressFor(host)) === address;
}

/** The addresses among `hosts` that belong to other machines. */
export async function remoteAmong(hosts: readonly string[]): Promise<readonly string[]> {
  const distinct = [...new Set(hosts)];
  const areOwn = await Promise.all(distinct.map(isOwnAddress));
  return distinct.filter((_, at) => !areOwn[at]);
}

/** True if an address of this machine looks like a bridge's or a floating one. Only for warnings. */
export function mayBeShared(host: string): boolean {
  const all = devices();
  const ordinary = all.flatMap(([device, addresses = []]) => {
    const usable = SHARED_DEVICE.test(device) ? [] : addresses.filter((it) => !it.internal);
    const primary = usable.find(({ family }) => family === 'IPv4');
    return usable.filter((it) => it === primary || it.family === 'IPv6');
  });
  return all.length > 0 && ordinary.every(({ address }) => address !== canonical(host));
}

/** The local address from which this machine reaches the first of `peers` that has a route. */
export async function sourceAddressAmong(peers: readonly string[]): Promise<string | undefined> {
  for (const peer of peers) {
    const source = await sourceAddressFor(peer);
    if (source !== undefined) return source;
  }
  return undefined;
}

/** No packet is sent. */
function sourceAddressFor(host: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket(isIP(host) === 6 ? 'udp6' : 'udp4');
    const end = (address: string | undefined): void => void socket.close(() => resolve(address));
    socket.once('error', () => end(undefined));
    // Exclusive, because in a `node:cluster` worker the primary would otherwise own the socket.
    socket.bind({ exclusive: true }, () =>
      socket.connect(ROUTE_PORT, host, (error?: Error) =>
        end(error ? undefined : socket.address().address),
      ),
    );
  });
}

const canonical = (address: string): string =>
  isIP(address) === 6 ? new SocketAddress({ address, family: 'ipv6' }).address : address;

function devices() {
  try {
    return Object.entries(networkInterfaces());
  } catch {
    // A sandbox may forbid it, as systemd's RestrictAddressFamilies does.
    return [];
  }
}
