import dns, { Resolver } from 'node:dns/promises';
import { isIP } from 'node:net';

/** Lists DNS servers (`address[:port],...`) to use instead of the system's, such as Consul's. */
const DNS_VARIABLE = 'BELLWETHER_DNS';

/** With the resolver's defaults, a dead DNS server stalls a query for more than a minute. */
const RESOLVER_OPTIONS = { timeout: 2_000, tries: 2 };

/** Attempts of a query that gets SERVFAIL, which an overloaded DNS server returns. */
const ATTEMPTS_MAX = 3;

/** libuv's error number, which is the same on all platforms. */
const EAI_NODATA = -3007;

/** An SRV record (RFC 2782). */
export interface ServiceRecord {
  readonly host: string;
  readonly port: number;
  /** The lowest is tried first. */
  readonly priority: number;
}

/** True for SRV names such as `_zookeeper._tcp.example.com`. */
export function isServiceName(name: string): boolean {
  return /^_[\w-]+\._tcp\.[\w.-]+$/i.test(name);
}

/** True for a wildcard address, on which a node can listen but cannot be reached. */
export const isEveryInterface = (host: string | undefined): boolean =>
  host === '0.0.0.0' || host === '::';

/** True if a lookup failed because the record does not exist. */
export function isUnknownName(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'ENOTFOUND' || code === 'ENODATA';
}

/**
 * True if the system resolver knows the name but has no address for it. glibc also reports this if
 * the A query gets SERVFAIL and the AAAA query an empty answer. The `code` is ENOTFOUND.
 */
export function mayBePartialAnswer(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).errno === EAI_NODATA;
}

/** Error codes of a DNS server that fails or does not answer. */
const OUTAGES = ['EAI_AGAIN', 'ESERVFAIL', 'ETIMEOUT', 'ECONNREFUSED'];

/** True if listening on a name failed because DNS is down, or has an address of another machine. */
export function mayResolveLater(error: unknown): boolean {
  const { code = '' } = error as NodeJS.ErrnoException;
  return code === 'EADDRNOTAVAIL' || OUTAGES.includes(code) || mayBePartialAnswer(error);
}

/** Asks the system resolver in this process. */
export const lookUpHere = async (host: string): Promise<readonly string[]> =>
  (await dns.lookup(host, { all: true })).map(({ address }) => address);

let systemLookup = lookUpHere;

/** Replaces the way to the system resolver, for the whole process. */
export function useSystemLookup(lookup: typeof lookUpHere): void {
  systemLookup = lookup;
}

/** The addresses of a name, in any order. */
export async function lookUpAddresses(host: string): Promise<readonly string[]> {
  const resolver = host === 'localhost' || isIP(host) !== 0 ? undefined : chosenResolver();
  if (resolver === undefined) return await retried(() => systemLookup(host));
  const [v4, v6] = await Promise.allSettled([
    retried(() => resolver.resolve4(host)),
    retried(() => resolver.resolve6(host)),
  ]);
  const found = [v4, v6].flatMap((one) => (one.status === 'fulfilled' ? one.value : []));
  if (found.length === 0 && v4.status === 'rejected') throw v4.reason;
  return found;
}

/**
 * Resolves SRV records, sorted by priority and name. Rejects with a DNS `code` if there are none.
 */
export async function lookUpService(name: string): Promise<readonly ServiceRecord[]> {
  const resolver = chosenResolver() ?? new Resolver(RESOLVER_OPTIONS);
  const records = await retried(() => resolver.resolveSrv(name)).catch(
    (error: NodeJS.ErrnoException) => {
      throw noService(name, error.code);
    },
  );
  const found = new Map<string, ServiceRecord>();
  for (const { name: target, port, priority } of records) {
    const host = target.replace(/\.$/, '').toLowerCase();
    // The target "." means that the service is not offered.
    if (host !== '' && port !== 0) found.set(`${host}:${port}`, { host, port, priority });
  }
  if (found.size === 0) throw noService(name, 'ENODATA');
  return [...found.values()].sort(
    (a, b) => a.priority - b.priority || a.host.localeCompare(b.host) || a.port - b.port,
  );
}

/** Reverse lookup. Returns no names if the address has no PTR record. */
export async function lookUpNames(address: string): Promise<readonly string[]> {
  const resolver = chosenResolver() ?? new Resolver(RESOLVER_OPTIONS);
  try {
    if (isIP(address) === 6) return await retried(() => resolver.reverse(address));
    // `reverse` reads the hosts file first, where a container has a name unknown to other hosts.
    const name = `${address.split('.').reverse().join('.')}.in-addr.arpa`;
    return await retried(() => resolver.resolvePtr(name));
  } catch (error) {
    if (isUnknownName(error)) return [];
    throw error;
  }
}

/** Node.js's resolver never retries after SERVFAIL, and the system's only if both queries fail. */
async function retried<T>(ask: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await ask();
    } catch (error) {
      const isTransient =
        (error as NodeJS.ErrnoException).code === 'ESERVFAIL' || mayBePartialAnswer(error);
      if (!isTransient || attempt === ATTEMPTS_MAX) throw error;
    }
  }
}

function noService(name: string, code: string | undefined): Error {
  const message = isUnknownName({ code })
    ? `${name} has no SRV records: is that its full name, with the domain?`
    : `the DNS lookup failed for ${name} (${code})`;
  return Object.assign(new Error(message), { code });
}

/** Creates a new resolver each time, because a resolver caches answers that may have changed. */
function chosenResolver(): Resolver | undefined {
  const chosen = process.env[DNS_VARIABLE] ?? '';
  const servers = chosen.split(/[\s,]+/).filter((server) => server !== '');
  if (servers.length === 0) return undefined;
  if (!servers.every(isNameServer)) {
    const advice = 'use IP addresses with an optional port, such as 127.0.0.1:8600';
    throw new Error(`${DNS_VARIABLE} is ${JSON.stringify(chosen)}: ${advice}`);
  }
  const resolver = new Resolver(RESOLVER_OPTIONS);
  resolver.setServers(servers);
  return resolver;
}

function isNameServer(text: string): boolean {
  if (isIP(text) !== 0) return true;
  const [, v6, v4, port] = /^(?:\[(.+)\]|([\d.]+)):(\d+)$/.exec(text) ?? [];
  return isIP(v6 ?? v4 ?? '') !== 0 && Number(port) >= 1 && Number(port) <= 65_535;
}
