import { isIP } from 'node:net';
import { isUnknownName, lookUpAddresses } from '@bellwether/basics';
import {
  addressesForOthers,
  isLoopback,
  isMachineName,
  needsScope,
  preferredAmong,
  remoteAmong,
  sourceAddressAmong,
  withoutAliases,
} from '../../shared/transport/interfaces.ts';
import type { Address } from './announcement.ts';
import type { Discovery } from './discovery.ts';
import { lookUpSharedName } from './shadowed-name.ts';

/** An entry of `discovery`, as this machine resolves it. */
interface Resolved extends Address {
  readonly found: readonly string[];
  readonly failure?: string;
}

/**
 * Resolves the entries to IP addresses. A name that does not exist has none: its replica may not
 * have started yet. If the replicas span machines, this machine's name yields the address that the
 * others reach, even where it resolves to loopback.
 *
 * @param ownHost this replica's address, once it is known
 * @returns the addresses, or the reason why there are none
 */
export async function lookUpDiscovery(
  { kind, entries }: Discovery,
  ownHost?: string,
): Promise<readonly Address[] | string> {
  const resolved = await Promise.all(entries.map((entry) => resolve(entry, kind)));
  const remote = await remoteAmong(resolved.flatMap(({ found }) => found));
  const own = ownHost ?? (await sourceAddressAmong(preferredAmong(remote)));
  const problem = own === undefined ? whyOwnIsUnknown(resolved, remote) : undefined;
  if (problem !== undefined) return problem;
  const hostsOf = ({ host, found }: Resolved): readonly string[] => {
    if (own === undefined || isLoopback(own) || !isMachineName(host)) return found;
    if (kind === 'list') return addressesForOthers(found, remote, own);
    // A name that is nothing but an alias must not pass for a registration of this replica.
    if (kind === 'name' && remote.length === 0 && !found.includes(own)) return found;
    return withoutAliases(found, remote, own);
  };
  const listed = resolved.flatMap((entry) =>
    preferredAmong(hostsOf(entry)).map((host) => ({ host, port: entry.port })),
  );
  // Some resolvers report a failure, not an unknown name, for a container that is down.
  return listed.length > 0 ? listed : (failureAmong(resolved) ?? []);
}

async function resolve(entry: Address, kind: Discovery['kind']): Promise<Resolved> {
  const { host } = entry;
  const lookUp = kind === 'name' ? lookUpSharedName : lookUpAddresses;
  try {
    const found = isIP(host) === 0 ? await lookUp(host) : [host];
    if (!found.every(needsScope)) return { ...entry, found };
    return { ...entry, found, failure: `${host} has only link-local addresses: give it another` };
  } catch (error) {
    if (isUnknownName(error)) return { ...entry, found: [] };
    const { code, message } = error as NodeJS.ErrnoException;
    const failure = code === undefined ? message : `the DNS lookup of ${host} failed (${code})`;
    return { ...entry, found: [], failure };
  }
}

const failureAmong = (resolved: readonly Resolved[]): string | undefined =>
  resolved.find(({ failure }) => failure !== undefined)?.failure;

/** A replica that settled for its loopback alias could not be reached once the others appear. */
function whyOwnIsUnknown(
  resolved: readonly Resolved[],
  remote: readonly string[],
): string | undefined {
  const alias = resolved.find(({ host, found }) => isMachineName(host) && found.some(isLoopback));
  if (alias === undefined) return undefined;
  const others = resolved.filter(({ host }) => host !== alias.host);
  const areMissing = others.length > 0 && others.every(({ found }) => found.length === 0);
  if (!areMissing && remote.length === 0) return undefined;
  return (
    `${alias.host} resolves to ${alias.found.join(', ')} on this machine, and no other host in ` +
    '`discovery` has an address with a route. Check their names, or set `host`'
  );
}
