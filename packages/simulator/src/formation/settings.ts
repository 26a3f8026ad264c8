import type { FormationSettings } from '@bellwether/cluster/internal';
import type { RandomSource } from '../random.ts';

/** Longer than any freeze or partition of a run. */
const RECOVER_AFTER_MS = 20_000;

export interface DeploymentSettings extends Omit<FormationSettings, 'address'> {
  /**
   * - pods: a DNS name, and a new address for each replica.
   * - hosts: a host list, with one replica on each host.
   * - workers: a host list, with several replicas on a host, which share its `dataDir`.
   */
  readonly layout: 'pods' | 'hosts' | 'workers';
  /** The length of the host list. */
  readonly hosts: number;
  /** Each DNS answer shows the replicas as they were up to this long ago. */
  readonly dnsLagMsMax: number;
  readonly hasWrongClocks: boolean;
  readonly probationMs: number;
  /** Whether `joinCluster` runs queues, which take most of a run's time. Default: true. */
  readonly hasQueues?: boolean;
  /** Both of `joinCluster`, with its defaults. */
  readonly sessionTimeoutMs?: number;
  readonly leaseMs?: number | undefined;
}

export function drawSettings(random: RandomSource, replicas: number): DeploymentSettings {
  const layout = random.pick(['pods', 'pods', 'hosts', 'workers'] as const);
  const isDurable = random.chance(0.4);
  const hosts = { pods: 0, hosts: replicas, workers: replicas >= 3 ? random.pick([1, 3]) : 1 };
  // One host has too few ports for a deploy of more.
  if (replicas > 9) hosts.workers = 3;
  return {
    name: 'simulated',
    layout,
    hosts: hosts[layout],
    isDynamic: layout === 'pods',
    expectedReplicas: layout === 'pods' ? random.pick([1, replicas]) : hosts[layout],
    countsHosts: layout === 'workers' && hosts.workers > 1,
    maxVoters: random.pick([3, 5, 5] as const),
    isDurable,
    probationMs: 4_000,
    recoverAfterMs: isDurable || random.chance(0.8) ? undefined : RECOVER_AFTER_MS,
    dnsLagMsMax: random.pick([0, 0, 500, 500, 3_000, 8_000]),
    hasWrongClocks: random.chance(0.3),
    ...drawLease(random.fork('lease')),
  };
}

/** A long lease is still running when its holder loses its vote. */
function drawLease(random: RandomSource): Partial<DeploymentSettings> {
  if (!random.chance(0.35)) return {};
  return { leaseMs: random.pick([1_100, 1_100, 3_000]) };
}

/** With a witness, no replica needs `recoverAfterMs`. */
export function drawWitnessSettings(random: RandomSource, replicas: number): DeploymentSettings {
  const settings = drawSettings(random, replicas);
  const minCopies = replicas > 1 && random.chance(0.12) ? 2 : undefined;
  const hasQueues = random.chance(0.15);
  const sessionTimeoutMs = random.pick([5_000, 35_000]);
  return {
    ...settings,
    hasWitness: true,
    recoverAfterMs: undefined,
    minCopies,
    hasQueues,
    sessionTimeoutMs,
  };
}

export const PLAIN_PODS: Partial<DeploymentSettings> = {
  layout: 'pods',
  hosts: 0,
  isDynamic: true,
  countsHosts: false,
  expectedReplicas: 1,
  isDurable: false,
  minCopies: undefined,
  dnsLagMsMax: 500,
  hasWrongClocks: true,
  hasQueues: false,
  sessionTimeoutMs: 5_000,
  leaseMs: undefined,
};
