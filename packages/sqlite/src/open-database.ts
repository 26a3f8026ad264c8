import { EventEmitter } from 'node:events';
import { clearTimer, NO_OPTIONS, realTime, setTimer } from '@bellwether/basics';
import { Cluster, isClusterError } from '@bellwether/cluster';
import type { CallOptions, ClusterHost, ClusterOptions } from '@bellwether/cluster';
import { writeBackup } from './backup.ts';
import { startChecks } from './checks.ts';
import { FunctionGate } from './function-gate.ts';
import { NODE_LIMITS } from './limits.ts';
import type { DatabaseCommand } from './machine/commands.ts';
import { DatabaseMachine, type Query } from './machine/database-machine.ts';
import { bringUpToDate, migrateCommands } from './migrations.ts';
import { checkDatabaseOptions } from './options.ts';
import { createQueries } from './queries.ts';
import { ignore, untimed, warn, type Replica } from './replica.ts';
import { loadDriver } from './sql/driver.ts';
import type { Outcome } from './sql/writer.ts';
import type { Change, Database, DatabaseEvents, DatabaseOptions, Transactions } from './types.ts';

type NodeOptions = ClusterOptions<DatabaseCommand, Outcome, Query>;

/** The options of a node, or of a group. */
interface Placement extends Partial<NodeOptions> {
  readonly discovery?: unknown;
  readonly clusterHost?: ClusterHost;
  readonly name?: string;
}

const NO_MAJORITY =
  'openDatabase is waiting for a majority of the replicas, which it needs for an import, a new ' +
  'migration or changed transactions: start the others';

/**
 * Starts a replica of a database, imports `importFrom` into a new cluster, and applies new
 * migrations. With only `dataDir`, it is a single node without a network.
 *
 * @throws SqlError DRIVER_MISSING, MIGRATION_CHANGED, or the error of a migration
 * @throws ClusterError BAD_OPTIONS, also for an unusable `importFrom`; as `Cluster.start`
 */
export async function openDatabase<T extends Transactions = Transactions>(
  options: DatabaseOptions<T>,
): Promise<Database<T>> {
  const placement: Placement = checkDatabaseOptions(options);
  const { importFrom, signal } = options;
  const transactions = { ...options.transactions };
  const migrations = migrateCommands(options.migrations ?? []);
  loadDriver();
  const replica = await startOnUsableDirectory(transactions, placement, signal);
  const { cluster } = replica;
  const gate = new FunctionGate(replica, Object.keys(transactions));
  // Until the caller can listen, a failure rejects this call.
  cluster.on('error', ignore);
  const { onEvent } = placement;
  const timer = setTimer(() => {
    if (cluster.leadership.leaderId === 0) warn(onEvent, NO_MAJORITY);
  }, NODE_LIMITS.leaderlessWarningMs);
  try {
    await bringUpToDate(replica, migrations, {
      importFrom: importFrom ?? undefined,
      signal,
      onEvent,
    });
    await gate.announce(signal);
    if (cluster.failure !== undefined) throw cluster.failure;
  } catch (error) {
    await cluster.stop();
    throw error;
  } finally {
    clearTimer(timer);
  }
  cluster.off('error', ignore);
  startChecks(replica);
  return createDatabase(replica, gate, placement);
}

/** Starts again if the voter in a shared `dataDir` stops meanwhile, to take over its directory. */
async function startOnUsableDirectory(
  transactions: Transactions,
  placement: Placement,
  signal: AbortSignal | undefined,
): Promise<Replica> {
  for (;;) {
    try {
      return await startReplica(new DatabaseMachine(transactions), placement, signal);
    } catch (error) {
      if (!isClusterError(error, 'NO_MAJORITY')) throw error;
      warn(placement.onEvent, error.message);
    }
  }
}

async function startReplica(
  machine: DatabaseMachine,
  { clusterHost, name, ...node }: Placement,
  signal: AbortSignal | undefined,
): Promise<Replica> {
  if (clusterHost !== undefined) {
    const cluster = await clusterHost.group(name!, machine, untimed(signal));
    return { cluster, machine, isAlone: false };
  }
  const hasPeers = node.peers !== undefined;
  const cluster = await Cluster.start({
    clusterId: 'bellwether-sqlite',
    compareReplicas: 'results',
    ...(hasPeers ? {} : { discovery: undefined, signal }),
    ...node,
    retention: { entriesKept: NODE_LIMITS.entriesKept, ...node.retention },
    stateMachine: machine,
  } as NodeOptions);
  return { cluster, machine, isAlone: !hasPeers && node.discovery === undefined };
}

function createDatabase(replica: Replica, gate: FunctionGate, placement: Placement): Database {
  const { cluster, machine } = replica;
  const events = new EventEmitter<DatabaseEvents>();
  machine.on('change', (change) => {
    if (events.listenerCount('change') > 0) realTime.setImmediate(() => emitChange(events, change));
  });
  const hasHandler = placement.onFatal !== undefined || placement.clusterHost !== undefined;
  cluster.on('error', (error) => {
    const isHandled = hasHandler || cluster.listenerCount('error') > 1;
    // Without a listener, `emit` throws.
    if (events.listenerCount('error') > 0) events.emit('error', error);
    else if (!isHandled) realTime.setImmediate(() => events.emit('error', error));
  });
  const queries = createQueries(replica, gate);
  let closed: Promise<void> | undefined;
  const close = (): Promise<void> => (closed ??= cluster.stop());
  return Object.assign(events, queries, {
    stale: queries.with({ consistency: 'stale' }),
    cluster: cluster as unknown as Database['cluster'],
    backup: (file: string, options: CallOptions = NO_OPTIONS) =>
      writeBackup(replica, placement.dataLogDir, file, options),
    close,
    [Symbol.asyncDispose]: close,
  });
}

/** A listener that throws stops neither the replica nor the other listeners. */
function emitChange(events: EventEmitter<DatabaseEvents>, change: Change): void {
  for (const listener of events.rawListeners('change')) {
    try {
      listener.call(events, change);
    } catch (error) {
      warn(undefined, `a 'change' listener threw: ${String(error)}`);
    }
  }
}
