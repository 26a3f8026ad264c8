import { createSocket } from 'node:dgram';
import { isIP, SocketAddress } from 'node:net';
import { networkInterfaces } from 'node:os';
import { FORMATION_LIMITS } from './limits.ts';

/** The devices of container runtimes and load balancers, which have one address on many hosts. */
const SHARED_DEVICE = /^(docker|br-[\da-f]{12}|podman|cni|virbr|lx[cd]br|kube-|dummy|tunl)|:/;

export const isLoopback = (host: string): boolean => host === '::1' || /^127(\.\d+){3}$/.test(host);

/** Such an address is unusable without the name of a device, which differs between hosts. */
export const needsScope = (host: string): boolean => /^fe[89ab][\da-f]:[^%]*$/i.test(host);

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
      socket.connect(FORMATION_LIMITS.port, host, (error?: Error) =>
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
