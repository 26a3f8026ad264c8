import { inspect } from 'node:util';
import { problemInOptions, type KnownOptions } from '@bellwether/basics';
import type { ClientOptions, Servers } from '@bellwether/client';
import { ClusterError, type DiscoveryOptions, type RecoveryOptions } from '@bellwether/cluster';
import {
  DISCOVERY_OPTIONS,
  FORMATION_LIMITS,
  IN_MEMORY,
  isOneOfSeveral,
  type Environment,
  LEASE_LIMITS,
  problemsInDiscovery,
  problemsInLoneNode,
  problemsInPlace,
  problemsInRecovery,
  problemsInWitnessValue,
  NODE_VARIABLES,
  readVariables,
  type Variables,
} from '@bellwether/cluster/internal';
import { SESSION_DEFAULT } from '../config/defaults.ts';
import { holdTimesOf } from '../objects/hold-times.ts';
import { problemsInDashboard, type DashboardOptions } from './handler/options.ts';
import type { ProgramReport } from './handler/program-report.ts';
import { problemInLog, type LogOption } from './log.ts';

/**
 * Options of `joinCluster`. Those that differ between deployments default to environment variables,
 * such as `BELLWETHER_DISCOVERY` for `discovery`.
 */
export interface JoinOptions<Metadata = unknown> extends DiscoveryOptions, RecoveryOptions {
  /** Names the application. Replicas with different names share nothing. Default: 'app'. */
  readonly name?: string | undefined;
  /** A label for this replica in logs and in `app.members`. Default: the host name. */
  readonly replicaName?: string | undefined;
  /** A JSON value that the other replicas see in `app.members`. */
  readonly metadata?: Metadata | undefined;
  /**
   * Keeps the state on disk, so that it survives a restart of all replicas. Each replica needs its
   * own directory. Queues, maps and counters need it, or `servers`. With `':memory:'`, their state
   * lasts as long as a majority of the voters. Default: none.
   */
  readonly dataDir?: string | undefined;
  /**
   * After this long without a majority, the survivors start a new cluster from the newest state
   * among them. The latest writes may be lost, and a network partition that lasts this long results
   * in two clusters. Not available with `dataDir`. At least 5,000. Default: only when the missing
   * voters are provably gone. Infinity: never.
   */
  readonly recoverAfterMs?: number | undefined;
  /**
   * Above this much shared data, writes that add to the largest maps and queues reject with
   * `quotaExceeded`. The lowest value among the replicas applies. 0: no limit. Default: about a
   * ninth of the memory, and at most a quarter of the heap.
   */
  readonly memoryQuotaBytes?: number | undefined;
  /** Also serves ZooKeeper's protocol on this port of 127.0.0.1, for `bellwether shell`. */
  readonly clientPort?: number | undefined;
  /** Uses these Bellwether or ZooKeeper servers, instead of a cluster inside the replicas. */
  readonly servers?: Servers | undefined;
  /** Options of the client, such as `tls` and `auth` for `servers`. */
  readonly client?: Omit<ClientOptions, 'sessionTimeoutMs' | 'runtime'> | undefined;
  /**
   * A process keeps its work while its event loop is blocked for 5 s less than this. Cron runs and
   * queue items also outlast a network outage, and move this long after a kill. With `servers` and in
   * scripts, so do locks and singletons. Up to 60,000. Default: 35,000.
   */
  readonly sessionTimeoutMs?: number | undefined;
  /**
   * The singletons and locks of a replica that has crashed, is frozen or is cut off move after this
   * long. In return, it gives them up when its whole process is paused or cut off for this long. From
   * 1,000 to 60,000. Default: 1,100, but they move only after 5,000 if no connection has closed.
   */
  readonly leaseMs?: number | undefined;
  /**
   * The time that queue items, cron runs and held locks get to finish when the application closes.
   * Keep it below the time after which your platform kills the process. Default: 10,000; with `dataDir`
   * or `servers`, workers and cron runs that continue despite their signal then get 15 s more.
   */
  readonly drainTimeoutMs?: number | undefined;
  /**
   * Work that is blamed for a crash waits until a replica has taken the dead one's place, or for
   * this long. Keep it above the time that a restart takes. Default: 60,000.
   */
  readonly restartTimeoutMs?: number | undefined;
  /**
   * Calls reject with NO_MAJORITY, instead of waiting, while this process knows that it cannot reach
   * a majority. An ordinary failover fails none. Each call can override this. Default: false, or
   * true with `startWaitMs`.
   */
  readonly failFast?: boolean | undefined;
  /**
   * `joinCluster` and `openDatabase` wait this long for the cluster. They then resolve, and continue
   * in the background, so that the program can listen. Until they have finished, jobs wait and calls
   * reject with NO_MAJORITY: see `app.ready`. May be 0. Default: Infinity.
   */
  readonly startWaitMs?: number | undefined;
  /**
   * A file that outlasts a restart but not a deploy, as in an `emptyDir`. It records that this pod
   * has served. With `startWaitMs`, it then passes `serving` even if it restarts without a majority,
   * and does not wait at all if no other replica runs.
   */
  readonly servedFile?: string | undefined;
  /** This replica's failure domain, such as an availability zone. Votes are spread over the zones. */
  readonly zone?: string | undefined;
  /** Adds the dashboard to `app.handler`. With `servers`, use theirs instead. Default: none. */
  readonly dashboard?: DashboardOptions | undefined;
  /**
   * Adds the program's own state to `bellwether health`, the dashboard, the probes and the metrics.
   * It is called for each of their requests, and must return quickly. Default: none.
   */
  readonly report?: (() => ProgramReport) | undefined;
  /** A log level, `false` for no log, or a logger such as pino or `console`. Default: 'warn'. */
  readonly log?: LogOption | undefined;
  /**
   * On SIGTERM or SIGINT, leaves the cluster and then ends the process. If the program listens for
   * the signal, leaves when it calls `app.close()` or ends the process. Default: true.
   */
  readonly closeOnSignals?: boolean | undefined;
}

/** The options with the environment and the defaults applied. */
export type AppSettings<Metadata = unknown> = JoinOptions<Metadata> & {
  readonly name: string;
  /** True for `dataDir: ':memory:'`, which leaves `dataDir` undefined. */
  readonly isMemoryChosen?: boolean;
};

const JOIN_OPTIONS: KnownOptions<JoinOptions> = {
  ...DISCOVERY_OPTIONS,
  name: 'text',
  replicaName: 'text',
  metadata: true,
  dataDir: 'text',
  backups: true,
  history: true,
  recoverAfterMs: 'positive',
  memoryQuotaBytes: true,
  clientPort: 'positive',
  servers: true,
  client: true,
  sessionTimeoutMs: 'positive',
  leaseMs: 'positive',
  drainTimeoutMs: 'positive',
  restartTimeoutMs: 'positive',
  failFast: 'flag',
  startWaitMs: true,
  servedFile: 'text',
  zone: 'text',
  dashboard: true,
  report: true,
  log: true,
  closeOnSignals: 'flag',
};

const REMOVED = {
  allowMemoryOnly: `set dataDir: '${IN_MEMORY}'`,
  patienceMs: 'set sessionTimeoutMs',
  strictLease: 'a leaseMs that you set applies to frozen and cut-off replicas too',
};

const REPLICA_NAME_CHARACTERS_MAX = 255;

const refusal = (message: string): ClusterError => new ClusterError('BAD_OPTIONS', message);

/** These describe the platform, whichever kind of cluster runs on it. */
const HOST_VARIABLES: Variables<JoinOptions> = {
  drainTimeoutMs: ['BELLWETHER_DRAIN_TIMEOUT_MS', 'integer'],
  servedFile: ['BELLWETHER_SERVED_FILE', 'text'],
};

const EMBEDDED_VARIABLES: Variables<JoinOptions> = {
  ...NODE_VARIABLES,
  leaseMs: ['BELLWETHER_LEASE_MS', 'integer'],
  recoverAfterMs: ['BELLWETHER_RECOVER_AFTER_MS', 'integer'],
  memoryQuotaBytes: ['BELLWETHER_MEMORY_QUOTA_BYTES', 'integer'],
};

/** The options that apply only to a cluster inside the replicas. */
const EMBEDDED_ONLY = Object.keys({
  ...DISCOVERY_OPTIONS,
  ...EMBEDDED_VARIABLES,
  clientPort: true,
  backups: true,
  history: true,
}).filter((option) => option !== 'signal') as (keyof JoinOptions)[];

/** @throws ClusterError BAD_OPTIONS, naming every invalid option */
export function settingsOf<Metadata>(
  given: JoinOptions<Metadata>,
  environment: Environment = process.env,
): AppSettings<Metadata> {
  const wrongKind = problemInOptions(given, JOIN_OPTIONS, REMOVED);
  if (wrongKind !== undefined) throw refusal(wrongKind);
  if (environment['BELLWETHER_ALLOW_MEMORY_ONLY']?.trim()) {
    throw refusal(`BELLWETHER_ALLOW_MEMORY_ONLY was removed: set BELLWETHER_DATA_DIR=${IN_MEMORY}`);
  }
  const own = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
  const merged: JoinOptions<Metadata> = {
    ...readVariables(HOST_VARIABLES, given, environment),
    ...fromEnvironment(given, environment),
    ...own,
  };
  const settings = {
    name: 'app',
    // Each of several processes would otherwise run every singleton.
    ...(merged.servers === undefined && isOneOfSeveral(environment) && { discovery: 'local' }),
    ...(Number.isFinite(merged.startWaitMs) && { failFast: true }),
    ...merged,
    ...(merged.dataDir === IN_MEMORY && { dataDir: undefined, isMemoryChosen: true }),
  } as AppSettings<Metadata>;
  const lone = settings.servers === undefined ? problemsInLoneNode(settings, environment) : [];
  const problems = [...lone, ...problemsIn(settings)];
  if (problems.length > 0) throw refusal(problems.join('; '));
  return settings;
}

/** True if a restart would lose queues, maps and counters, and the program has not chosen that. */
export const lacksDisk = ({ dataDir, servers, isMemoryChosen }: AppSettings): boolean =>
  dataDir === undefined && servers === undefined && isMemoryChosen !== true;

/** A variable is ignored if the program has chosen the other kind of cluster. */
function fromEnvironment(given: JoinOptions, environment: Environment): object {
  const textOf = (variable: string): string => environment[variable]?.trim() ?? '';
  const hasServers =
    given.servers !== undefined ||
    (given.discovery === undefined && textOf('BELLWETHER_SERVERS') !== '');
  if (given.servers === undefined && hasServers && textOf('BELLWETHER_DISCOVERY') !== '') {
    throw refusal('set either BELLWETHER_SERVERS or BELLWETHER_DISCOVERY, not both');
  }
  if (hasServers) return { servers: textOf('BELLWETHER_SERVERS') };
  return readVariables(EMBEDDED_VARIABLES, given, environment);
}

function problemsIn(settings: AppSettings): readonly string[] {
  const { name, replicaName = '', servers, client, startWaitMs = 0 } = settings;
  const { sessionTimeoutMs } = holdTimesOf(settings);
  const problems = [...problemsInDashboard(settings.dashboard)];
  if (!/^[a-z\d][\w.-]{0,99}$/i.test(name)) {
    problems.push("name: must be 1 to 100 letters, digits, '.', '_' and '-'");
  }
  if (replicaName.length > REPLICA_NAME_CHARACTERS_MAX) {
    problems.push(`replicaName: must have at most ${REPLICA_NAME_CHARACTERS_MAX} characters`);
  }
  const { timeoutMsMin, timeoutMsMax } = SESSION_DEFAULT;
  if (sessionTimeoutMs < timeoutMsMin || sessionTimeoutMs > timeoutMsMax) {
    problems.push(`sessionTimeoutMs: must be from ${timeoutMsMin} to ${timeoutMsMax}`);
  }
  if (client !== undefined && (typeof client !== 'object' || client === null)) {
    problems.push('client: must be an object');
  }
  if (typeof startWaitMs !== 'number' || !(startWaitMs >= 0)) {
    problems.push(`startWaitMs: must be a number from 0 to Infinity, not ${inspect(startWaitMs)}`);
  }
  if (settings.report !== undefined && typeof settings.report !== 'function') {
    problems.push('report: must be a function');
  }
  const logProblem = problemInLog(settings.log);
  if (logProblem !== undefined) problems.push(logProblem);
  if (servers === undefined) return [...problems, ...problemsInEmbedded(settings)];
  const misplaced = EMBEDDED_ONLY.filter((option) => settings[option] !== undefined);
  return [...problems, ...misplaced.map((option) => `${option}: cannot be used with servers`)];
}

function problemsInEmbedded(settings: AppSettings): readonly string[] {
  const { dataDir, recoverAfterMs, clientPort, leaseMs, memoryQuotaBytes = 0 } = settings;
  const { durationMsMin, durationMsMax } = LEASE_LIMITS;
  const { recoverAfterMsMin } = FORMATION_LIMITS;
  const problems = [
    // Scripts ignore the witness, and so need no pod.
    ...problemsInDiscovery({ ...settings, witness: undefined }),
    ...problemsInWitnessValue(settings.witness),
    ...problemsInPlace(settings),
    ...problemsInRecovery(settings),
  ];
  if (settings.backups !== undefined && dataDir === undefined) {
    problems.push('backups: requires dataDir');
  }
  if (recoverAfterMs !== undefined && dataDir !== undefined) {
    problems.push('recoverAfterMs: cannot be used with dataDir, whose state outlasts an outage');
  }
  if (recoverAfterMs !== undefined && recoverAfterMs < recoverAfterMsMin) {
    problems.push(`recoverAfterMs: must be at least ${recoverAfterMsMin}`);
  }
  if (leaseMs !== undefined && (leaseMs < durationMsMin || leaseMs > durationMsMax)) {
    problems.push(`leaseMs: must be from ${durationMsMin} to ${durationMsMax}`);
  }
  if (!Number.isSafeInteger(memoryQuotaBytes) || memoryQuotaBytes < 0) {
    problems.push('memoryQuotaBytes: must be a whole number of bytes, or 0 for no limit');
  }
  if (clientPort !== undefined && (!Number.isInteger(clientPort) || clientPort > 65_535)) {
    problems.push('clientPort: must be an integer from 1 to 65535');
  }
  return problems;
}
