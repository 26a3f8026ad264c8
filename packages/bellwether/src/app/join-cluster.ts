import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { NO_OPTIONS, onceAborted } from '@bellwether/basics';
import type { Client } from '@bellwether/client';
import { forLocalReplica } from '@bellwether/cluster/internal';
import type { Logger } from '../common/log/logger.ts';
import { openApp, type App } from './app.ts';
import type { Backend } from './backend.ts';
import type { ReplicaIdentity } from '../objects/context.ts';
import { connectToServers } from './external-backend.ts';
import { loggerFor } from './log.ts';
import { lacksDisk, settingsOf, type AppSettings, type JoinOptions } from './options.ts';
import { joinOnce } from './process/duplicates.ts';
import { onExit, waitMs } from './process/exit-hooks.ts';
import { warnOfCutJobsAtExit } from './process/exit-warning.ts';
import {
  pm2DrainWarning,
  pm2EarlyStartWarning,
  pm2StartWarning,
  pm2Warning,
} from './process/pm2.ts';
import { closeOnStopSignals } from './process/stop-signals.ts';
import { type ConnectToClusterOptions, scriptSettingsOf } from './scripts/options.ts';
import { settlesWithin } from '../objects/within.ts';

const SLOW_START_MS = 10_000;
/** An exit waits this long, for another thread or a server to read its last messages. */
const LAST_MESSAGE_MS = { thread: 20, server: 100 };

type OpenBackend = (signal: AbortSignal) => Promise<Backend>;

/**
 * Makes this process a replica of a highly available application, and resolves when it is ready.
 *
 * Without options or environment variables it runs alone, with no network and no files. With
 * `discovery` and `secret`, the replicas form a cluster among themselves. With `servers`, they use
 * Bellwether or ZooKeeper servers.
 *
 * It waits for as long as there is no cluster to join, and logs why. With `startWaitMs`, it
 * resolves after that time and keeps joining in the background. A `signal` makes it give up.
 *
 * A second call with the same names, addresses and `dataDir`, as in a hot reload, returns the open
 * application. Jobs and workers that are then declared again replace the earlier ones.
 *
 * Most programs set only `name`, and leave the rest to the environment of each deployment:
 * `discovery` finds the other replicas, `secret` protects their traffic, and `dataDir` keeps
 * the state on disk, which queues, maps and counters need. A web server also sets `startWaitMs`
 * and `closeOnSignals`. The other options tune rare cases.
 *
 * @throws ClusterError BAD_OPTIONS, WRONG_SECRET, LISTEN_FAILED, DATA_DIR_FAILED or ABORTED
 * @throws ClientError `cannotConnect`, with `servers`
 * @example
 * ```ts
 * import { joinCluster } from 'bellwether';
 *
 * const app = await joinCluster({
 *   name: 'shop',
 *   discovery: 'app1,app2,app3',
 *   secret: process.env['BELLWETHER_SECRET'],
 *   dataDir: '/var/lib/shop',
 * });
 * console.log(`${app.replica.name} is one of ${app.members.size} replicas`);
 * await app.close();
 * ```
 */
export async function joinCluster<Metadata = unknown>(
  options: JoinOptions<Metadata> = NO_OPTIONS,
): Promise<App<Metadata>> {
  const given = forLocalReplica(settingsOf(options), options.name);
  const log = loggerFor(given.log);
  const conflict = pm2EarlyStartWarning(given);
  if (conflict !== undefined) log.warn(conflict);
  const settings = conflict === undefined ? given : { ...given, startWaitMs: undefined };
  const open: OpenBackend = (signal) => openBackend({ ...settings, signal }, log);
  return joinOnce(settings, (forget) => start(settings, log, open, forget));
}

/**
 * Connects a script or a worker to the replicas of an application, with the options and variables
 * of `joinCluster`. It has the same objects, but no port, no vote and no files, and may exit at any
 * moment. It needs the replicas' `secret` or `tls`, unless it uses `servers`, or `'local'` as their user.
 *
 * @throws ClusterError BAD_OPTIONS, WRONG_SECRET, UNREACHABLE, VERSION_NOT_SUPPORTED or ABORTED
 * @throws ClientError `cannotConnect`, with `servers`
 * @example
 * ```ts
 * import { connectToCluster } from 'bellwether';
 *
 * const app = await connectToCluster({ name: 'shop' }); // reads the replicas' variables
 * await app.queue('mail').put({ to: 'ada@example.com' });
 * await app.close();
 * ```
 */
export async function connectToCluster<Metadata = unknown>(
  options: ConnectToClusterOptions<Metadata> = NO_OPTIONS,
): Promise<App<Metadata>> {
  const settings = scriptSettingsOf(options);
  const { servers } = settings;
  const log = loggerFor(settings.log);
  const script = { ...newIdentity(settings), isScript: true } as const;
  return start(settings, log, async (signal) => {
    if (servers !== undefined)
      return connectToServers(servers, { ...settings, signal }, script, log);
    const { connectToReplicas } = await import('./scripts/script/script-backend.ts');
    return connectToReplicas({ ...settings, signal }, script, log);
  });
}

/** @param forget called when the application has closed, or has failed to start */
async function start<Metadata>(
  settings: AppSettings<Metadata>,
  log: Logger,
  open: OpenBackend,
  forget?: () => void,
): Promise<App<Metadata>> {
  const stopping = new AbortController();
  // A join that continues in the background ends with the application, not with the caller's signal.
  const cancel = new AbortController();
  const given = settings.signal;
  if (given?.aborted === true) cancel.abort(given.reason);
  const stopListening = given && onceAborted(given, () => cancel.abort(given.reason));
  const signal = AbortSignal.any([stopping.signal, cancel.signal]);
  const close = async (): Promise<void> => {
    stopping.abort();
    await (await joining).close();
  };
  const warn = (message: string): void => log.warn(message);
  const drainRisk = pm2DrainWarning(settings.drainTimeoutMs);
  if (drainRisk !== undefined) warn(drainRisk);
  const stop = settings.closeOnSignals === false ? undefined : closeOnStopSignals({ close, warn });
  const onClosed = (): void => {
    forget?.();
    stop?.onClosed();
  };
  const onClosing = (): void => {
    cancel.abort();
    stop?.onClosing();
  };
  const joining = open(signal).then(async (backend) => {
    let app: App<Metadata> | undefined;
    endSessionsAtExit(settings, backend.client, () => app?.context.patience.opened);
    try {
      app = await openApp<Metadata>(backend, {
        ...settings,
        signal,
        log,
        onClosing,
        lacksDisk: backend.lacksDisk ?? lacksDisk(settings),
      });
      warnOfCutJobsAtExit(app, settings);
      return app;
    } catch (error) {
      cancel.abort();
      await Promise.allSettled([backend.joining, backend.close()]);
      throw error;
    }
  });
  try {
    return (await joining).once('close', onClosed);
  } catch (error) {
    onClosed();
    // The process is about to end. An unhandled rejection would only get in the way of that.
    if (stopping.signal.aborted) await new Promise(() => undefined);
    throw error;
  } finally {
    stopListening?.();
  }
}

function endSessionsAtExit(
  settings: AppSettings,
  client: Client,
  patient: () => Client | undefined,
): void {
  const end = () => {
    client.closeBeforeExit();
    patient()?.closeBeforeExit();
    return waitMs(LAST_MESSAGE_MS[client.runtime.hasOneServer === true ? 'thread' : 'server']);
  };
  client.once('closed', onExit('handOver', end, settings));
}

function newIdentity({ replicaName }: AppSettings): ReplicaIdentity {
  return { id: randomBytes(8).toString('hex'), name: replicaName ?? hostname() };
}

async function openBackend(settings: AppSettings, log: Logger): Promise<Backend> {
  const replica = newIdentity(settings);
  if (settings.servers !== undefined)
    return connectToServers(settings.servers, settings, replica, log);
  const reloadRisk = settings.dataDir === undefined ? pm2Warning() : undefined;
  if (reloadRisk !== undefined) log.warn(reloadRisk);
  // Loaded on demand: programs that use only `Cluster`, or `servers`, do not need the server.
  const { EmbeddedBackend } = await import('./embedded/embedded-backend.ts');
  if (Number.isFinite(settings.startWaitMs)) return EmbeddedBackend.begin(settings, replica, log);
  const starting = EmbeddedBackend.start(settings, replica, log);
  const startRisk = settings.dataDir === undefined ? undefined : pm2StartWarning();
  if (startRisk !== undefined && !(await settlesWithin(starting, SLOW_START_MS)))
    log.warn(startRisk);
  return starting;
}
