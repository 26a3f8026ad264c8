import { createHash } from 'node:crypto';
import { isLoopback } from '../../shared/transport/interfaces.ts';
import type { Address } from './announcement.ts';
import { type DiscoveryOptions, secretsOf } from './discovery-options.ts';
import { addressesFrom, sharesHost, type Discovery } from './discovery.ts';
import type { FormationSettings } from './environment.ts';

type Derived = Omit<FormationSettings, 'name' | 'isDurable'>;

const tagOf = (secret: string): number =>
  createHash('sha256').update(`witness ${secret}`).digest().readUInt16BE();

/** One replica is not a majority of these, so it cannot start a second cluster while it is hidden. */
const REPLICAS_BEHIND_NAME = 3;

/** A witness knows of any other cluster, and a name of loopback can hide no replica. */
export function expectedReplicasOf(
  { expectedReplicas, witness }: Pick<DiscoveryOptions, 'expectedReplicas' | 'witness'>,
  { kind, entries }: Discovery,
): number {
  if (expectedReplicas !== undefined) return expectedReplicas;
  if (kind === 'list') return entries.length;
  const isLocal = entries.every(({ host }) => host === 'localhost' || isLoopback(host));
  return isLocal || witness !== undefined ? 1 : REPLICAS_BEHIND_NAME;
}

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
    expectedReplicas: expectedReplicasOf(options, discovery),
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
