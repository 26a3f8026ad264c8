/* The object that `openDatabase` returns for a replica. */
import { EventEmitter } from 'node:events';
import { NO_OPTIONS, realTime } from '@bellwether/basics';
import { type CallOptions, ClusterError } from '@bellwether/cluster';
import { writeBackup } from './backup.ts';
import { Callers } from './callers.ts';
import { closeReplica, type OpenReplica, openReplica, type ReplicaPlan } from './open-replica.ts';
import { createQueries, localRunner } from './queries.ts';
import { ScriptCalls } from './remote/script-calls.ts';
import { logTo } from './replica.ts';
import type { Change, Database, DatabaseEvents } from './types.ts';

type Events = EventEmitter<DatabaseEvents>;

export function createDatabase(first: OpenReplica, plan: ReplicaPlan): Database {
  const { placement } = plan;
  const events: Events = new EventEmitter();
  let replica = first;
  let closed: Promise<void> | undefined;
  const current = (): OpenReplica => {
    if (closed === undefined || replica.attached === undefined) return replica;
    throw new ClusterError('STOPPED', `database "${placement.name}" is closed`);
  };
  const close = (): Promise<void> => (closed ??= closeReplica(replica));
  const queries = createQueries(new Callers(localRunner(current)), NO_OPTIONS, placement);
  const database = Object.assign(events, queries, {
    stale: queries.with({ consistency: 'stale' }),
    cluster: first.cluster as unknown as Database['cluster'],
    backup: async (file: string, options: CallOptions = NO_OPTIONS) =>
      writeBackup(current(), placement.dataLogDir, file, options),
    close,
    [Symbol.asyncDispose]: close,
  });
  const reopen = async (): Promise<void> => {
    use(await openReplica({ ...plan, signal: undefined }));
    if (closed !== undefined) return closeReplica(replica);
    // The new file was filled before there was a listener on it.
    const { state } = replica.machine;
    if (state) emitChange(events, { tables: state.tables, index: state.writer.appliedIndex });
  };
  const use = (opened: OpenReplica): void => {
    replica = opened;
    database.cluster = opened.cluster as unknown as Database['cluster'];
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
  use(first);
  return database;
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
