import { realTime } from '@bellwether/basics';
import type { Address } from './announcement.ts';
import type { Discovery } from './discovery.ts';
import {
  isLoopback,
  isMachineName,
  mayBeShared,
  remoteAmong,
  sourceAddressAmong,
} from '../../shared/transport/interfaces.ts';
import { FORMATION_LIMITS } from './limits.ts';
import { lookUpDiscovery } from './listing.ts';
import { isAnsweredLocally } from './shadowed-name.ts';

interface Replica {
  readonly discovery: Discovery;
  /** The address that it listens on. */
  readonly host: string;
  /** True until it has joined. */
  readonly isWaiting: () => boolean;
  readonly onWarning: (text: string) => void;
}

/**
 * Returns a replica's lookup, which warns once of each sign that other machines cannot find or
 * reach it. These are not errors, because each is harmless if all replicas share one machine.
 */
export function checkedLookUp(replica: Replica): () => Promise<readonly Address[] | string> {
  const reported = new Set<string>();
  const lateMs = realTime.nowMs() + 2 * FORMATION_LIMITS.settleMs;
  const warningAbout = async (listed: readonly string[]): Promise<string | undefined> => {
    // A replica that has joined over the network has shown that its address works.
    if (!replica.isWaiting() && !isLoopback(replica.host)) return undefined;
    const remote = await remoteAmong(listed);
    if (remote.length === 0) return replica.isWaiting() ? whyAlone(replica, listed) : undefined;
    const isDue =
      isLoopback(replica.host) || mayBeShared(replica.host) || realTime.nowMs() >= lateMs;
    return isDue ? whyUnreachable(replica, listed, remote) : undefined;
  };
  return async () => {
    const found = await lookUpDiscovery(replica.discovery, replica.host);
    if (typeof found === 'string' || found.length === 0) return found;
    const warning = await warningAbout(found.map(({ host }) => host));
    if (warning !== undefined && !reported.has(warning)) {
      reported.add(warning);
      replica.onWarning(warning);
    }
    return found;
  };
}

async function whyAlone(
  { discovery, host }: Replica,
  listed: readonly string[],
): Promise<string | undefined> {
  const names = [...new Set(discovery.entries.map((entry) => entry.host))];
  const name = names[0]!;
  if (names.length > 1 || (isLoopback(host) && !isMachineName(name))) return undefined;
  const warning = (cause: string): string =>
    `discovery finds only this machine: ${name} is ${listed[0]}, ${cause}. Replicas on other ` +
    'machines may form clusters of their own. Use a name or a list that has the address of each ' +
    "machine, or 'local' for one machine";
  if (isMachineName(name) && (await isAnsweredLocally(name))) {
    return warning('according to /etc/hosts or the host name');
  }
  if (listed.every(isLoopback)) return warning('a loopback address');
  if (listed.every(mayBeShared))
    return warning("which looks like a bridge's or a floating address");
  return undefined;
}

async function whyUnreachable(
  { host }: Replica,
  listed: readonly string[],
  remote: readonly string[],
): Promise<string | undefined> {
  const start = `this replica listens on ${host}`;
  if (!isLoopback(host) && !listed.includes(host)) {
    return (
      `${start}, which discovery does not list. It must list each replica, and not a load ` +
      'balancer or a ClusterIP'
    );
  }
  const source = await sourceAddressAmong(remote);
  if (source === undefined || source === host) return undefined;
  return (
    `${start}, but reaches the other machines from ${source}. If they cannot reach ${host}, ` +
    'correct its entry in `discovery` or /etc/hosts, or set `host`'
  );
}
