/* Starts this process's replica of a database, wherever it is placed, and brings it up to date. */
import { clearTimer, setTimer } from '@bellwether/basics';
import { Cluster, isClusterError } from '@bellwether/cluster';
import type { ClusterHost, ClusterOptions, DiscoveryOptions } from '@bellwether/cluster';
import { type AttachedGroup, withVariables } from '@bellwether/cluster/internal';
import type { Application } from './application.ts';
import { startChecks } from './checks.ts';
import { DatabaseClock } from './clock.ts';
import { repairWhenPossible } from './files/second-opinion.ts';
import { FunctionGate } from './function-gate.ts';
import { watchLoads } from './import/load-steps.ts';
import { checkNoneLeftBehind, checkNotReplaced } from './import/standalone-directory.ts';
import { MEMORY_LIMITS, NODE_LIMITS } from './limits.ts';
import type { DatabaseCommand } from './machine/commands.ts';
import type { DatabaseCluster } from './machine/database-cluster.ts';
import { DatabaseMachine, type Query } from './machine/database-machine.ts';
import { memoryBytesMax } from './memory.ts';
import { bringUpToDate, type MigrateCommand } from './migrations.ts';
import { Relay } from './outbox/relay.ts';
import { ignore, logTo, type Node, untimed, type Replica } from './replica.ts';
import type { Outcome } from './sql/writer.ts';
import { Timing, type TimingOptions } from './timing.ts';
import type { Transactions } from './types.ts';
import { WriteQueue } from './writes/write-queue.ts';

type NodeOptions = ClusterOptions<DatabaseCommand, Outcome, Query>;

/** The options of a node, or of a group. */
export interface Placement extends Partial<NodeOptions> {
  readonly discovery?: unknown;
  readonly app?: Application;
  readonly clusterHost?: ClusterHost;
  readonly name?: string;
}

/** The checked options of `openDatabase`. */
export interface ReplicaPlan {
  readonly placement: Placement;
  readonly transactions: Transactions;
  readonly migrations: readonly MigrateCommand[];
  readonly importFrom: string | undefined;
  readonly signal: AbortSignal | undefined;
  readonly timing: TimingOptions;
}

interface StartedReplica extends Node {
  /** Present in an application. */
  readonly attached?: AttachedGroup;
}

export interface OpenReplica extends StartedReplica, Replica {
  readonly gate: FunctionGate;
  /** Present in an application. */
  readonly outbox: Relay | undefined;
}

const NO_MAJORITY =
  'openDatabase is waiting for a majority of the replicas, which it needs for an import, a new ' +
  'migration or changed transactions: start the others';

/** @throws as `openDatabase` */
export async function openReplica(plan: ReplicaPlan): Promise<OpenReplica> {
  const { placement, transactions, migrations, importFrom, signal } = plan;
  // An application's log is known only after the start, which may already have to report.
  let log = logTo(placement.onEvent);
  const timing = new Timing(plan.timing, (text, level) => log(text, level));
  const node = await startOnUsableDirectory(plan, timing);
  const { cluster, attached } = node;
  const clock = new DatabaseClock(cluster, placement.app?.wallMs);
  const replica = { ...node, clock, writes: new WriteQueue(node, clock) };
  const gate = new FunctionGate(replica, Object.keys(transactions));
  // Until the caller can listen, a failure rejects this call.
  cluster.on('error', ignore);
  log = attached?.log ?? log;
  repairWhenPossible(replica, log);
  watchLoads(replica, log);
  const timer = setTimer(() => {
    if (cluster.leadership.leaderId === 0) log(NO_MAJORITY, 'warn');
  }, NODE_LIMITS.leaderlessWarningMs);
  try {
    await clock.settle();
    if (attached && importFrom === undefined) await checkNotReplaced(replica, signal, log);
    await bringUpToDate(replica, migrations, { importFrom, signal, log });
    await gate.announce(signal);
    await attached?.recordUse();
    if (cluster.failure !== undefined) throw cluster.failure;
  } catch (error) {
    await closeReplica(replica);
    throw error;
  } finally {
    clearTimer(timer);
  }
  cluster.off('error', ignore);
  startChecks(replica);
  const outbox = placement.app && new Relay(replica, placement.app, placement.name!);
  return { ...replica, gate, outbox };
}

/** An application stops its groups itself, after it has handed over their votes. */
export async function closeReplica({ cluster, attached }: StartedReplica): Promise<void> {
  if (attached === undefined) await cluster.stop();
  else attached.onReleased();
}

/** Starts again if the voter in a shared `dataDir` stops meanwhile, to take over its directory. */
async function startOnUsableDirectory(plan: ReplicaPlan, timing: Timing): Promise<StartedReplica> {
  const { transactions, placement } = plan;
  for (;;) {
    try {
      return await startReplica(new DatabaseMachine(transactions, timing), placement, plan);
    } catch (error) {
      // An operator has discarded the database for which this replica was waiting.
      if (placement.app !== undefined && isClusterError(error, 'NO_GROUP')) continue;
      if (!isClusterError(error, 'NO_MAJORITY')) throw error;
      if (placement.app === undefined) logTo(placement.onEvent)(error.message, 'warn');
    }
  }
}

async function startReplica(
  machine: DatabaseMachine,
  { app, clusterHost, name = '', ...given }: Placement,
  { signal, importFrom }: ReplicaPlan,
): Promise<StartedReplica> {
  if (clusterHost !== undefined) {
    const cluster = await clusterHost.group(name, machine, untimed(signal));
    return { cluster, machine, isAlone: false };
  }
  const retention = { entriesKept: NODE_LIMITS.entriesKept, ...given.retention };
  const { callBytes, waitingMin } = MEMORY_LIMITS;
  const readsMax = Math.max(waitingMin, Math.floor(memoryBytesMax() / callBytes));
  const limits = { readsMax, ...given.limits };
  const node = { ...given, retention, limits };
  if (app !== undefined) {
    const beforeCreation = importFrom === undefined ? checkNoneLeftBehind : undefined;
    const request = { name, kind: 'sqlite', stateMachine: machine, beforeCreation } as const;
    const attached = await app.groupHost.attach({ ...request, options: { ...node, signal } });
    const cluster = attached.cluster as DatabaseCluster;
    return { cluster, machine, isAlone: attached.isAlone, attached };
  }
  const hasPeers = node.peers !== undefined;
  const cluster = await Cluster.start({
    clusterId: 'bellwether-sqlite',
    ...(hasPeers ? {} : { discovery: undefined, signal }),
    ...node,
    stateMachine: machine,
  } as NodeOptions);
  return {
    cluster,
    machine,
    isAlone: !hasPeers && withVariables(node as DiscoveryOptions).discovery === undefined,
  };
}
