/* The object that `openDatabase` returns for a script, which has no copy and needs no driver. */
import { EventEmitter } from 'node:events';
import { keepListenersContexts, NO_OPTIONS, sleep } from '@bellwether/basics';
import { type CallOptions, ClusterError, isClusterError } from '@bellwether/cluster';
import type { RemoteGroupHost } from '@bellwether/cluster/internal';
import { receiveBackup } from '../backup.ts';
import { Callers } from '../callers.ts';
import { emitChange } from '../database.ts';
import { applyMigration, type MigrationTarget } from '../migrations.ts';
import type { ReplicaPlan } from '../open-replica.ts';
import { createQueries } from '../queries.ts';
import { untimed } from '../replica.ts';
import { commandCodec } from '../sql/commands.ts';
import type { Change, Database, DatabaseEvents } from '../types.ts';
import { RemoteRunner } from './remote-runner.ts';

/** Changes within this time become one event, so that listeners cost a busy replica little. */
const CHANGE_GAP_MS = 20;
const CHANGE_RETRY_MS = 500;

export async function connectDatabase(host: RemoteGroupHost, plan: ReplicaPlan): Promise<Database> {
  const { placement, signal } = plan;
  const link = await host.connect(placement.name!, signal);
  const runner = new RemoteRunner(link, placement, plan.timing);
  const callers = new Callers(runner);
  const close = (): Promise<void> => link.close();
  try {
    const target: MigrationTarget = {
      read: (sql) => createQueries(callers, untimed(signal)).execute({ sql }),
      // As a read, because a migration is applied only once, however often it is sent.
      write: (command) =>
        runner.call(
          'read',
          { type: 'write', command: commandCodec.encode(command) },
          untimed(signal),
        ),
    };
    for (const migration of plan.migrations) await applyMigration(target, migration);
    await runner.call('read', { type: 'index' }, untimed(signal));
  } catch (error) {
    await close();
    throw error;
  }
  const queries = createQueries(callers, NO_OPTIONS, placement);
  const database = Object.assign(changeEvents(runner), queries, {
    stale: queries.with({ consistency: 'stale' }),
    backup: (file: string, options: CallOptions = NO_OPTIONS) => receiveBackup(link, file, options),
    close,
    [Symbol.asyncDispose]: close,
  });
  return Object.defineProperty(database, 'cluster', { get: refuseCluster }) as Database;
}

function refuseCluster(): never {
  throw new ClusterError('BAD_OPTIONS', 'cluster: a script has no node. Use it on a replica');
}

/** Asks for changes while there is a listener. */
function changeEvents(runner: RemoteRunner): EventEmitter<DatabaseEvents> {
  const events = new EventEmitter<DatabaseEvents>();
  let isFollowing = false;
  const follow = async (after: number): Promise<void> => {
    isFollowing = true;
    do {
      try {
        const change = (await runner.call('watch', { type: 'change', after }, untimed())) as Change;
        after = change.index;
        if (change.tables.length > 0) emitChange(events, change);
        await sleep(CHANGE_GAP_MS);
      } catch (error) {
        if (isClusterError(error, 'STOPPED')) break;
        await sleep(CHANGE_RETRY_MS);
      }
    } while (events.listenerCount('change') > 0);
    isFollowing = false;
  };
  // Not the event 'newListener', whose listener `removeAllListeners` would remove.
  for (const method of ['on', 'prependListener'] as const) {
    const value = (event: string, listener: () => void): unknown => {
      if (event === 'change' && !isFollowing) void follow(runner.seen);
      return EventEmitter.prototype[method].call(events, event, listener);
    };
    Object.defineProperty(events, method, { value, writable: true, configurable: true });
  }
  keepListenersContexts(events);
  return events;
}
