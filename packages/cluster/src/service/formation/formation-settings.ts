import { createHash } from 'node:crypto';
import { isLoopback } from '../../shared/transport/interfaces.ts';
import type { Address } from './announcement.ts';
import { type DiscoveryOptions, secretsOf } from './discovery-options.ts';
import { addressesFrom, sharesHost, type Discovery } from './discovery.ts';
import type { FormationSettings } from './environment.ts';

type Derived = Omit<FormationSettings, 'name' | 'isDurable'>;

const tagOf = (secret: string): number =>
  createHash('sha256').update(`witness ${secret}`).digest().readUInt16BE();

/** The settings that follow from the options. Without discovery, a replica is the whole cluster. */
export function formationSettingsOf(
  options: DiscoveryOptions,
  discovery: Discovery | undefined,
  address: Address,
): Derived {
  const { expectedReplicas, maxVoters = 5, minCopies, probationMs } = options;
  if (discovery === undefined) return { address, isDynamic: false, expectedReplicas: 1, maxVoters };
  const { kind, entries } = discovery;
  const listed = kind === 'list' ? entries.length : 1;
  const hasSiblings = kind !== 'local' && sharesHost(discovery);
  const listsHosts = listed > 1 && new Set(entries.map(({ host }) => host)).size === listed;
  return {
    address,
    isDynamic: kind === 'name',
    expectedReplicas: expectedReplicas ?? listed,
    countsHosts: hasSiblings && listsHosts && expectedReplicas === undefined,
    siblings: hasSiblings ? addressesFrom({ host: address.host, port: entries[0]!.port }) : [],
    maxVoters,
    minCopies,
    probationMs,
    ...(options.witness !== undefined && {
      hasWitness: true,
      secretTags: secretsOf(options.secret)?.map(tagOf),
    }),
  };
}

/** A name does not say how many replicas there are, and nothing shows that until it is too late. */
export function secondClusterRisk(
  { expectedReplicas, witness }: DiscoveryOptions,
  discovery: Discovery | undefined,
): string | undefined {
  if (discovery?.kind !== 'name' || (expectedReplicas ?? witness) !== undefined) return undefined;
  if (discovery.entries.every(({ host }) => host === 'localhost' || isLoopback(host)))
    return undefined;
  return (
    'a new replica that DNS or a firewall hides from the others would start a second cluster: set ' +
    '`expectedReplicas` to the number of replicas'
  );
}
