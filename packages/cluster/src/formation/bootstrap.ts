import type { NodeId } from '@bellwether/raft';
import { addressText, type Announcement } from './announcement.ts';
import type { FormationSettings } from './environment.ts';
import { FORMATION_LIMITS } from './limits.ts';
import type { PeerTable, Sighting } from './peer-table.ts';

/** The next step of a replica that has no cluster yet. */
export type FirstStep =
  | { readonly kind: 'join'; readonly through: Announcement }
  | { readonly kind: 'bootstrap' }
  | { readonly kind: 'denied'; readonly by: string }
  | { readonly kind: 'wait'; readonly reason: string };

interface Situation {
  readonly id: NodeId;
  readonly settings: FormationSettings;
  readonly table: PeerTable;
  readonly nowMs: number;
}

const wait = (reason: string): FirstStep => ({ kind: 'wait', reason });

export const majorityOf = (count: number): number => Math.floor(count / 2) + 1;

/**
 * Decides whether to join, to bootstrap or to wait.
 *
 * A replica bootstraps only if it has the lowest id, and every address that it knows has answered
 * one of its own probes. Each of those peers then knows this replica and defers to it, and names it
 * to any replica that comes later. So two replicas can both bootstrap only if no chain of peers
 * connects them.
 */
export function firstStep(situation: Situation): FirstStep {
  const { table, nowMs } = situation;
  const { storedCluster } = situation.settings;
  const [through] = table.announcements
    .filter(({ cluster, leader }) => cluster !== undefined && leader !== undefined)
    // A leader that ran without a network has yet to record its address.
    .filter(({ leader }) => leader?.port !== 0)
    .filter(({ cluster }) => storedCluster === undefined || storedCluster.id === cluster?.id)
    .sort((a, b) => b.peers.length - a.peers.length);
  if (through !== undefined) return { kind: 'join', through };
  const denied = table.sightings.find(
    ({ outcome, outcomeSinceMs }) =>
      outcome === 'denied' && nowMs - outcomeSinceMs >= FORMATION_LIMITS.deniedMs,
  );
  if (denied !== undefined) return { kind: 'denied', by: addressText(denied.address) };
  if (storedCluster !== undefined) {
    return wait(
      `other replicas use ${storedCluster.paths}, and none that has a leader answers. Give all ` +
        'replicas the same `discovery` and `port`, and each cluster its own dataDir',
    );
  }
  for (const sighting of table.sightings) {
    const reason = obstacleAt(sighting, situation);
    if (reason !== undefined) return wait(reason);
  }
  const reason = missingCondition(situation);
  return reason === undefined ? { kind: 'bootstrap' } : wait(reason);
}

function obstacleAt(sighting: Sighting, { id, settings, nowMs }: Situation): string | undefined {
  const { outcome, announcement } = sighting;
  const address = addressText(sighting.address);
  if (outcome === 'refused') return undefined;
  if (outcome === 'denied') return `${address} rejects this replica's secret or certificate`;
  if (outcome !== 'answered' || announcement === undefined) {
    const isGivenUp =
      outcome === 'silent' &&
      settings.expectedReplicas > 1 &&
      nowMs - sighting.outcomeSinceMs >= FORMATION_LIMITS.unreachableMs;
    return isGivenUp ? undefined : `${address} does not answer, and may belong to a cluster`;
  }
  if (announcement.cluster !== undefined) return `the cluster of ${address} has no leader`;
  return announcement.id <= id ? `${address} is next to bootstrap the cluster` : undefined;
}

function missingCondition({ settings, table, nowMs }: Situation): string | undefined {
  const { expectedReplicas, isDynamic, isDurable, address } = settings;
  if (table.lookupProblem !== undefined) return table.lookupProblem;
  if (isDurable && nowMs - table.clusterHeardMs < FORMATION_LIMITS.unreachableMs) {
    return 'a replica with data has stopped, and may be restarting';
  }
  const present = 1 + table.sightings.filter(({ outcome }) => outcome === 'answered').length;
  const needed = majorityOf(expectedReplicas);
  if (present < needed) {
    return `${present} of ${expectedReplicas} expected replicas found; a new cluster needs ${needed}`;
  }
  if (expectedReplicas > 1 && present >= expectedReplicas) return undefined;
  // A listed peer that has answered names this replica to all who find that peer.
  const sponsors = table.sightings.filter((it) => it.isListed && it.outcome === 'answered');
  const knownSinceMs = Math.min(
    table.listedSinceMs ?? Infinity,
    ...sponsors.map(({ outcomeSinceMs }) => outcomeSinceMs),
  );
  if (knownSinceMs === Infinity) {
    return (
      `discovery does not list this replica's address, ${addressText(address)}. ` +
      'A Kubernetes Service needs `clusterIP: None` and `publishNotReadyAddresses: true`'
    );
  }
  const isSettled = !isDynamic || nowMs - knownSinceMs >= FORMATION_LIMITS.settleMs;
  return isSettled ? undefined : 'other replicas may not be in DNS yet';
}
