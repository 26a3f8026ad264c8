/* The object that `openDatabase` returns for a replica. */
import { EventEmitter } from 'node:events';
import { keepListenersContexts, NO_OPTIONS, realTime } from '@bellwether/basics';
import { type CallOptions, ClusterError } from '@bellwether/cluster';
import { writeBackup } from './backup.ts';
import { Callers } from './callers.ts';
import { closeReplica, type OpenReplica, openReplica, type ReplicaPlan } from './open-replica.ts';
import { createQueries, localRunner } from './queries.ts';
import { ScriptCalls } from './remote/script-calls.ts';
import { logTo } from './replica.ts';
import type { Change, Database, DatabaseEvents } from './types.ts';

type Events = EventEmitter<DatabaseEvents>;

/** Resolves when the replica is open, or when its application does not wait any longer. */
export async function createDatabase(plan: ReplicaPlan): Promise<Database> {
  const { placement } = plan;
  const events: Events = new EventEmitter();
  keepListenersContexts(events);
  const source = `database "${placement.name}"`;
  let replica: OpenReplica | undefined;
  let closed: Promise<void> | undefined;
  const started = (): OpenReplica => {
    if (replica !== undefined) return replica;
    throw new ClusterError('NO_MAJORITY', `${source} is not open: try again, or await app.ready()`);
  };
  const current = (): OpenReplica => {
    if (closed === undefined || placement.app === undefined) return started();
    throw new ClusterError('STOPPED', `${source} is closed`);
  };
  const close = (): Promise<void> =>
    (closed ??= replica ? closeReplica(replica) : Promise.resolve());
  const queries = createQueries(new Callers(localRunner(current)), NO_OPTIONS, placement);
  const database = Object.assign(events, queries, {
    stale: queries.with({ consistency: 'stale' }),
    backup: async (file: string, options: CallOptions = NO_OPTIONS) =>
      writeBackup(current(), placement.dataLogDir, file, options),
    close,
    [Symbol.asyncDispose]: close,
  });
  const open = async (how: ReplicaPlan): Promise<void> => {
    use(await openReplica(how));
    if (closed !== undefined) await closeReplica(started());
  };
  const reopen = async (): Promise<void> => {
    await open({ ...plan, signal: undefined });
    // The new file was filled before there was a listener on it.
    const state = closed === undefined ? started().machine.state : undefined;
    if (state) emitChange(events, { tables: state.tables, index: state.writer.appliedIndex });
  };
  const use = (opened: OpenReplica): void => {
    replica = opened;
    opened.machine.on('change', (change) => {
      if (closed !== undefined || events.listenerCount('change') === 0) return;
      // The event follows the answers to its writes, which `Callers` delivers in immediates.
      realTime.setImmediate(() => realTime.setImmediate(() => emitChange(events, change)));
    });
    forwardErrors(opened, plan, events);
    let scripts: ScriptCalls | undefined;
    opened.attached?.onOpened({
      serve: (request, call) => (scripts ??= new ScriptCalls(opened)).serve(request, call),
      unproposed: () => opened.writes.length,
      reopen,
      outbox: opened.outbox,
    });
  };
  const opening = open(plan);
  await (placement.app?.context?.startup?.run(source, opening) ?? opening);
  const cluster = { get: () => started().cluster, enumerable: true };
  return Object.defineProperty(database, 'cluster', cluster) as Database;
}

function forwardErrors({ cluster }: OpenReplica, { placement }: ReplicaPlan, events: Events): void {
  const hasHandler = (placement.onFatal ?? placement.clusterHost ?? placement.app) !== undefined;
  cluster.on('error', (error) => {
    const isHandled = hasHandler || cluster.listenerCount('error') > 1;
    // Without a listener, `emit` throws.
    if (events.listenerCount('error') > 0) events.emit('error', error);
    else if (!isHandled) realTime.setImmediate(() => events.emit('error', error));
  });
}

/** A listener that throws stops neither the replica nor the other listeners. */
export function emitChange(events: Events, change: Change): void {
  for (const listener of events.rawListeners('change')) {
    try {
      listener.call(events, change);
    } catch (error) {
      logTo(undefined)(`a 'change' listener threw: ${String(error)}`, 'warn');
    }
  }
}
