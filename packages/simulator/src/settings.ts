import type { LogRetention } from '@bellwether/cluster';
import { LIMITS } from '@bellwether/cluster/internal';
import { initialMembershipOf } from '@bellwether/cluster/testing';
import type { NodeId, RaftConfig } from '@bellwether/raft';
import type { StorageLimits } from '@bellwether/storage';
import { commitMsOf, IDEAL_CONDITIONS, type Conditions } from './conditions.ts';
import type { RandomSource } from './random.ts';

/** Returns a node's member record. */
export function memberAt(id: NodeId): { id: NodeId; host: string; port: number } {
  return { id, host: `node${id}`, port: 1 };
}

/** The cluster parameters that a seed determines. */
export interface ClusterSettings {
  readonly nodeIds: readonly NodeId[];
  readonly tickMs: number;
  readonly storageLimits: Partial<StorageLimits>;
  readonly retention: LogRetention;
  /** Mean interval between bursts of commands on each node. */
  readonly burstIntervalMs: number;
  readonly burstMax: number;
  readonly payloadBytesMax: number;
  readonly readIntervalMs: number;
  /** Number of clients. `actIntervalMs` is the mean interval between a client's actions. */
  readonly clients: number;
  /** Nodes that start on the next build. */
  readonly updated: readonly NodeId[];
  readonly actIntervalMs: number;
  /** Enables lease reads. They rely on clocks, so clock faults are then disabled. */
  readonly leaseReads: boolean;
  /** Enables disk corruption and wiping. */
  readonly rotsDisks: boolean;
  /** Mean interval between faults. */
  readonly faultIntervalMs: number;
  /** Gives nodes zones, which may change at each start, and lets standbys replace dead voters. */
  readonly hasZones?: boolean;
}

/**
 * With commits slower than this, the small timeouts and windows below would be a misconfiguration.
 * The smallest window passes one entry per commit, and a backlog can reach a thousand.
 */
const SLOW_COMMIT_MS = { timeouts: 20, windows: 3 };

/** Returns the factor by which clients slow down so that slow commits can keep up. */
export function slowdownOf(conditions: Conditions): number {
  return Math.max(1, commitMsOf(conditions) / 100);
}

/** Returns the factor by which the fault phase is stretched, with the same number of faults. */
export function stretchOf(conditions: Conditions): number {
  return Math.min(slowdownOf(conditions), 4);
}

/** Draws small limits, so that a run reaches them within seconds. */
export function drawSettings(
  random: RandomSource,
  nodeCount: number,
  conditions = IDEAL_CONDITIONS,
): ClusterSettings {
  const slowdown = slowdownOf(conditions);
  const segmentBytes = random.pick([8192, 8192, 16_384, 65_536]);
  const nodeIds = Array.from({ length: nodeCount }, (_, at) => at + 1);
  const share = random.pick([0, 0, 0.3]);
  return {
    nodeIds,
    updated: nodeIds.filter(() => random.chance(share)),
    tickMs: (conditions.timing ?? LIMITS).tickMs,
    storageLimits: {
      segmentBytes,
      cacheBytesMax: random.pick([0, 1024, 65_536]),
      cacheEntriesMax: random.pick([1, 16, 1024]),
      writeBufferBytes: 512,
      readBytes: random.pick([64, 512, 8192]),
      snapshotsKept: random.pick([1, 1, 2]),
    },
    retention: {
      snapshotAfterBytes: random.pick([1500, 6000, 30_000]),
      entriesKept: random.pick([0, 0, 1, 10, 100]),
      segmentBytes,
    },
    burstIntervalMs: slowdown * random.range(20, 120),
    burstMax: random.pick([1, 4, 12]),
    payloadBytesMax: random.pick([8, 24, 200, 800]),
    readIntervalMs: slowdown * random.range(40, 200),
    faultIntervalMs: stretchOf(conditions) * random.range(100, 600),
    leaseReads: random.chance(0.15) && conditions.hasDefaults !== true,
    rotsDisks: nodeCount >= 3 && random.chance(0.2),
    clients: random.between(3, 6),
    actIntervalMs: slowdown * random.range(15, 80),
    hasZones: random.fork('zones').chance(0.25),
  };
}

/** A run with a witness has a light workload, and one of two nodes may lose its disk. */
export function forWitness(settings: ClusterSettings, random: RandomSource): ClusterSettings {
  return {
    ...settings,
    burstIntervalMs: 4 * settings.burstIntervalMs,
    burstMax: Math.min(settings.burstMax, 4),
    readIntervalMs: 2 * settings.readIntervalMs,
    actIntervalMs: 2 * settings.actIntervalMs,
    clients: 3,
    rotsDisks: settings.nodeIds.length === 2 && random.chance(0.25),
  };
}

/** Draws the Raft configuration of each node. All nodes share the timing. */
export function drawConfig(
  random: RandomSource,
  settings: ClusterSettings,
  conditions = IDEAL_CONDITIONS,
): (id: NodeId) => RaftConfig {
  const heartbeatTicks = random.between(2, 5);
  const electionTicksMin = random.between(2 * heartbeatTicks + 1, 25);
  const appendBytesMax = random.pick([100, 1000, LIMITS.appendBytesMax]);
  const shared = {
    initialMembership: initialMembershipOf(settings.nodeIds.map(memberAt), 'founds'),
    electionTicksMin,
    electionTicksSpread: electionTicksMin,
    heartbeatTicks,
    appendBytesMax,
    inflightMessagesMax: random.pick([1, 4, LIMITS.inflightMessagesMax]),
    inflightBytesMax: random.pick([appendBytesMax, LIMITS.inflightBytesMax]),
    uncommittedBytesMax: random.pick([500, LIMITS.uncommittedBytesMax]),
    committedBytesMax: random.pick([200, LIMITS.committedBytesMax]),
    leaseReads: settings.leaseReads,
    priorities: new Map<NodeId, number>(),
    ...(commitMsOf(conditions) > SLOW_COMMIT_MS.timeouts && productionTimeouts()),
    ...(commitMsOf(conditions) > SLOW_COMMIT_MS.windows && productionWindows()),
    ...(conditions.hasDefaults === true && {
      ...productionTimeouts(conditions.timing),
      ...productionWindows(),
    }),
  };
  // As during an upgrade, one node may wait for the leader's commit index.
  const waiting = random.fork('commits').pick([0, 0, 0, 1, 2]);
  // Some nodes treat their disk as slow throughout.
  const early = random.fork('slow disks');
  const [earlyIds, bytes] = [
    early.pick([[], [], [3], [1, 2], settings.nodeIds]),
    early.pick([300, LIMITS.unflushedBytesMax]),
  ];
  return (id) => ({
    ...shared,
    id,
    commitsItself: id !== waiting,
    unflushedBytesMax: earlyIds.includes(id) ? bytes : 0,
  });
}

function productionTimeouts(timing: Conditions['timing'] = LIMITS): Partial<RaftConfig> {
  const { heartbeatTicks, electionTicksMin, electionTicksSpread } = timing;
  return { heartbeatTicks, electionTicksMin, electionTicksSpread };
}

function productionWindows(): Partial<RaftConfig> {
  const { appendBytesMax, inflightMessagesMax, inflightBytesMax, uncommittedBytesMax } = LIMITS;
  return { appendBytesMax, inflightMessagesMax, inflightBytesMax, uncommittedBytesMax };
}
