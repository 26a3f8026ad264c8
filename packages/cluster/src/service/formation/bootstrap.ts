import type { NodeId } from '@bellwether/raft';
import { addressText, type Announcement } from './announcement.ts';
import { foundersOf, majorityOf } from './copies.ts';
import type { FormationSettings } from './environment.ts';
import { FORMATION_LIMITS } from './limits.ts';
import type { PeerTable, Sighting } from './peer-table.ts';

/** The next step of a replica that has no cluster yet. */
export type FirstStep =
  | { readonly kind: 'join'; readonly through: Announcement }
  | { readonly kind: 'bootstrap' }
  | { readonly kind: 'denied'; readonly reason: string }
  | { readonly kind: 'wait'; readonly reason: string };

interface Situation {
  readonly id: NodeId;
  readonly settings: FormationSettings;
  readonly table: PeerTable;
  readonly nowMs: number;
}

const wait = (reason: string): FirstStep => ({ kind: 'wait', reason });

/**
 * Decides whether to join, to bootstrap or to wait.
 *
 * A replica bootstraps only if it has the lowest id, and every address that it knows has answered
 * one of its own probes. Each of those peers then knows this replica and defers to it, and names it
 * to any replica that comes later. So two replicas can both bootstrap only if no chain of peers
 * connects them.
 */
export function firstStep(situation: Situation): FirstStep {
  const { table } = situation;
  const { storedCluster } = situation.settings;
  const [through] = table.announcements
    .filter(({ cluster, leader }) => cluster !== undefined && leader !== undefined)
    // A leader that ran without a network has yet to record its address.
    .filter(({ leader }) => leader?.port !== 0)
    .filter(({ cluster }) => storedCluster === undefined || storedCluster.id === cluster?.id)
    .sort((a, b) => b.peers.length - a.peers.length);
  if (through !== undefined) return { kind: 'join', through };
  const denied = denialAmong(situation);
  if (denied !== undefined) return { kind: 'denied', reason: deniedText(denied) };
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

/** True if a replica that this one cannot reach may be running at the address. */
export function mayHideReplica(
  { outcome, failingSinceMs, address, isListed }: Sighting,
  settings: FormationSettings,
  nowMs: number,
): boolean {
  if (outcome === 'answered' || outcome === 'vacant' || outcome === 'foreign') return false;
  const { unreachableMs, refusedMs } = FORMATION_LIMITS;
  const failingMs = nowMs - (failingSinceMs ?? nowMs);
  if (settings.expectedReplicas > 1) return failingMs < unreachableMs;
  // The replicas of a release without Bellwether refuse for good, and so may other local programs.
  const mayBeOther = outcome === 'refused' || (!isListed && address.host === settings.address.host);
  return !mayBeOther || failingMs < refusedMs;
}

/** A peer that rejects the secret, unless it may be a stale address of another application. */
function denialAmong({ table, settings, nowMs }: Situation): Sighting | undefined {
  const { expectedReplicas, isDynamic } = settings;
  const deniers = (durationMs: number): readonly Sighting[] =>
    table.sightings.filter(
      (it) => it.isListed && it.outcome === 'denied' && nowMs - it.outcomeSinceMs >= durationMs,
    );
  const all = deniers(FORMATION_LIMITS.deniedMs);
  const majority = majorityOf(expectedReplicas);
  const leaveTooFew = !isDynamic && expectedReplicas - all.length < majority;
  return (all.length >= majority || leaveTooFew ? all : deniers(FORMATION_LIMITS.strangerMs))[0];
}

export function deniedText({ address }: Sighting): string {
  return (
    `the replica at ${addressText(address)} and this one have no secret in common, or one has a ` +
    "certificate that is expired or not trusted, or not yet valid by the other's clock. To rotate a " +
    'secret, first deploy both the old and the new one. If that replica has none, first deploy with ' +
    "BELLWETHER_ALLOW_PLAINTEXT=migrating. Under 'local' without one, both need the same HOME, which has the secret. " +
    'If the address belongs to another application, choose ' +
    'another `port`, or set `expectedReplicas`'
  );
}

function obstacleAt(sighting: Sighting, { id, settings, nowMs }: Situation): string | undefined {
  const { outcome, announcement } = sighting;
  const address = addressText(sighting.address);
  const failingMs = nowMs - (sighting.failingSinceMs ?? nowMs);
  // The witness knows of any cluster there, unless that has yet to get it.
  const isLeftToWitness =
    settings.hasWitness === true && outcome !== 'denied' && failingMs >= FORMATION_LIMITS.refusedMs;
  if (mayHideReplica(sighting, settings, nowMs) && !isLeftToWitness) {
    if (outcome === 'denied') return `${address} rejects this replica's secret or certificate`;
    const what = outcome === 'refused' ? 'refuses connections' : 'does not answer';
    return `${address} ${what}, and may belong to a cluster`;
  }
  if (outcome !== 'answered' || announcement === undefined) return undefined;
  if (announcement.cluster !== undefined) return `the cluster of ${address} has no leader`;
  return announcement.id <= id ? `${address} is next to bootstrap the cluster` : undefined;
}

/**
 * With disks, a replica that is missing may be the last that has the data. Only restored data or a
 * witness can show that an empty majority hides nothing.
 */
export function presentAtBootstrap(settings: Omit<FormationSettings, 'address'>): number {
  const { isDurable, isRestored, hasWitness, expectedReplicas } = settings;
  const needsAll = isDurable && isRestored !== true && hasWitness !== true;
  return needsAll ? expectedReplicas : foundersOf(settings);
}

function missingCondition({ settings, table, nowMs }: Situation): string | undefined {
  const { expectedReplicas, isDynamic, isDurable, address, countsHosts, siblings = [] } = settings;
  if (table.lookupProblem !== undefined) return table.lookupProblem;
  if (!table.isComplete) return 'not every replica has been probed again';
  const formerCluster = isDurable ? formerClusterText(settings, table, nowMs) : undefined;
  if (formerCluster !== undefined) return formerCluster;
  const answered = table.sightings.filter(({ outcome }) => outcome === 'answered');
  const hosts = new Set([address.host, ...answered.map((it) => it.address.host)]);
  const present = countsHosts ? hosts.size : 1 + answered.length;
  const needed = presentAtBootstrap(settings);
  if (present < needed) {
    const what = countsHosts ? 'hosts' : 'replicas';
    const advice = isDynamic ? '. If fewer are meant to run, set `expectedReplicas`' : '';
    return `${present} of ${expectedReplicas} expected ${what} found; a new cluster needs ${needed}${advice}`;
  }
  // On another host, a cluster may run on ports that only its new neighbours find.
  const hasUnlisted = siblings.length > 0;
  if (expectedReplicas > 1 && present >= expectedReplicas && !hasUnlisted) return undefined;
  // A listed peer that has answered names this replica to all who find that peer.
  const sponsors = answered.filter(({ isListed }) => isListed);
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
  if (nowMs - knownSinceMs >= FORMATION_LIMITS.settleMs) return undefined;
  if (isDynamic) return 'other replicas may not be in DNS yet';
  return hasUnlisted ? 'other replicas may run on further ports' : undefined;
}

/**
 * A cluster that has gone silent still has its data on some disk, so an empty one must not take its
 * place. Only restored data or a witness can show that it is to be replaced.
 */
function formerClusterText(
  { isRestored, hasWitness }: FormationSettings,
  { clusterHeardMs }: PeerTable,
  nowMs: number,
): string | undefined {
  if (nowMs - clusterHeardMs < FORMATION_LIMITS.unreachableMs) {
    return 'a replica with data has stopped, and may be restarting';
  }
  if (clusterHeardMs === -Infinity || isRestored === true || hasWitness === true) return undefined;
  return (
    'a replica with data has stopped. Start it again, or see docs/operating/recovery.md. ' +
    'To start without any data, restart all replicas that wait'
  );
}
