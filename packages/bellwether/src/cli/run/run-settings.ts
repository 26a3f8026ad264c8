import { realpathSync } from 'node:fs';
import { BlockList } from 'node:net';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { optionsFromEnvironment } from '@bellwether/cluster';
import { needsLocalSecret, expectedReplicasOf, parseDiscovery } from '@bellwether/cluster/internal';
import type { ListenConfig } from '../../common/addresses.ts';
import { EXIT_USAGE } from '../../common/exit-codes.ts';
import type { LogFormat, LogLevel } from '../../common/log/logger.ts';
import { stateHomeOf } from '../../common/state-home.ts';
import { UserError } from '../../common/user-error.ts';
import { RUN_DEFAULTS } from '../../run/limits.ts';
import type { ForwardedPort, ReadyCheck, RunSettings } from '../../run/settings.ts';
import { type DataFlags, dataSettingsOf } from './data-flags.ts';

export interface RunFlags extends DataFlags {
  readonly port?: readonly ForwardedPort[];
  readonly ready?: string;
  readonly trustProxy?: BlockList;
  readonly stopSignal?: NodeJS.Signals;
  readonly admin?: ListenConfig;
  readonly local?: boolean;
  readonly supervised?: boolean;
  readonly logLevel: LogLevel;
  readonly logFormat: LogFormat;
  readonly lease?: number;
  readonly startTimeout?: number;
  readonly unhealthyAfter?: number;
  readonly drainTimeout?: number;
  readonly stopTimeout?: number;
  readonly waitTimeout?: number;
  readonly maxWaiting?: number;
  readonly discovery?: string;
  readonly name?: string;
  readonly replicaName?: string;
  readonly stateDir?: string;
  readonly witnessModule?: string;
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
}

const refusal = (message: string): UserError => new UserError(message, EXIT_USAGE);

/** @throws UserError */
export function runSettingsOf(
  command: RunSettings['command'],
  flags: RunFlags,
  environment: NodeJS.ProcessEnv,
): RunSettings {
  const { port: ports = [] } = flags;
  const cluster = clusterOf(flags, environment);
  const workingDirectory = logicalDirectory(environment);
  const { data, ...recovery } = dataOf(flags, workingDirectory ?? '.');
  checkDataChoice(flags, cluster.discovery !== undefined);
  // Alone, ending a slow start could only do harm.
  const startTimeoutMs = cluster.discovery === undefined ? Infinity : RUN_DEFAULTS.startTimeoutMs;
  return {
    command,
    workingDirectory,
    ports,
    ready: flags.ready === undefined ? undefined : readyCheckOf(flags.ready, ports),
    trustedProxies: flags.trustProxy ?? new BlockList(),
    stopSignal: flags.stopSignal ?? 'SIGTERM',
    leaseMs: flags.lease ?? RUN_DEFAULTS.leaseMs,
    startTimeoutMs: flags.startTimeout ?? startTimeoutMs,
    workingStartMs: flags.startTimeout === undefined ? RUN_DEFAULTS.workingStartMs : undefined,
    unhealthyMs: flags.unhealthyAfter ?? RUN_DEFAULTS.unhealthyMs,
    unansweredMs: flags.unhealthyAfter ?? RUN_DEFAULTS.unansweredMs,
    drainTimeoutMs: flags.drainTimeout ?? RUN_DEFAULTS.drainTimeoutMs,
    stopTimeoutMs: flags.stopTimeout ?? RUN_DEFAULTS.stopTimeoutMs,
    moveTimeoutMs: flags.stopTimeout === undefined ? RUN_DEFAULTS.moveTimeoutMs : undefined,
    waitTimeoutMs: flags.waitTimeout ?? RUN_DEFAULTS.waitTimeoutMs,
    waitingMax: flags.maxWaiting ?? RUN_DEFAULTS.waitingMax,
    admin: flags.admin,
    data,
    log: { level: flags.logLevel, format: flags.logFormat },
    listedReplicas: listedIn(cluster.discovery),
    cluster: cluster.discovery === undefined ? cluster : { ...cluster, ...recovery },
  };
}

/** The replicas of `--local` share a machine, and so all files. */
function checkDataChoice({ data, supervised }: RunFlags, isCluster: boolean): void {
  if (!isCluster || supervised || data !== undefined) return;
  throw refusal(
    'files do not move with the program unless they are replicated: add --data DIR for each folder ' +
      'in which it keeps a database or uploads, or --no-data if it keeps none',
  );
}

function dataOf(flags: DataFlags, base: string): ReturnType<typeof dataSettingsOf> {
  try {
    return dataSettingsOf(flags, base);
  } catch (error) {
    throw refusal((error as Error).message);
  }
}

function readyCheckOf(text: string, ports: readonly ForwardedPort[]): ReadyCheck {
  const url = text.startsWith('/') ? undefined : new URL(text);
  const first = ports.find(({ kind }) => kind === 'http')?.target;
  const given = Number(/^http:\/\/[^/]*:(\d+)(\/|$)/i.exec(text)?.[1]) || undefined;
  const isPublic = (it: ForwardedPort): boolean => it.listen.port === given && it.target !== given;
  const port = ports.find(isPublic)?.target ?? given ?? first;
  if (port === undefined) {
    throw refusal(
      `--ready: add an HTTP --port, or name the program's, as in http://localhost:3000/`,
    );
  }
  if (url === undefined) return { port, path: text, host: `localhost:${port}` };
  return { port, path: url.pathname + url.search, host: url.host };
}

function clusterOf(flags: RunFlags, environment: NodeJS.ProcessEnv): RunSettings['cluster'] {
  const { name, replicaName, cert, ca, local } = flags;
  if (environment['BELLWETHER_SERVERS']?.trim())
    throw refusal('"bellwether run" forms its own cluster: remove BELLWETHER_SERVERS');
  const given = variablesOf(environment);
  const discovery = flags.discovery?.trim() || (given.discovery as string | undefined);
  const witness = flags.witnessModule ?? given.witness;
  if (local) return { name, replicaName };
  if (discovery === undefined) {
    // Each machine would otherwise run the program.
    if ((flags.discovery ?? given.secret ?? witness ?? cert) === undefined)
      return { name, replicaName };
    throw refusal(
      'BELLWETHER_DISCOVERY is empty or missing, although the settings are those of a cluster: set ' +
        'it. To run alone, unset it, BELLWETHER_SECRET, BELLWETHER_WITNESS and --cert',
    );
  }
  if (!cert && given.secret === undefined && !needsLocalSecret({ discovery })) {
    throw refusal(
      'replicas forward requests only over encrypted connections: give all of them the same ' +
        'BELLWETHER_SECRET, which "openssl rand -hex 32" generates, or use --cert and --ca',
    );
  }
  if (cert && !ca) throw refusal("--cert needs --ca, the authority of the replicas' certificates");
  const parsed = parseDiscovery(discovery, given.port);
  const isName = typeof parsed !== 'string' && parsed.kind === 'name' && !witness;
  return {
    name,
    // Replicas on one machine differ in their ports.
    replicaName: replicaName ?? [hostname(), given.port].filter(Boolean).join(':'),
    discovery,
    dataDir: flags.stateDir || stateDirectory(flags, given.port, environment),
    expectedReplicas: isName ? expectedReplicasOf(given, parsed) : given.expectedReplicas,
  };
}

function listedIn(discovery: RunSettings['cluster']['discovery']): number {
  const parsed = parseDiscovery(discovery);
  return typeof parsed !== 'string' && parsed.kind === 'list' ? parsed.entries.length : 0;
}

/** PWD may be left over from a parent in another directory. */
function logicalDirectory({ PWD: path }: NodeJS.ProcessEnv): string | undefined {
  try {
    return path && realpathSync(path) === process.cwd() ? path : undefined;
  } catch {
    return undefined;
  }
}

function variablesOf(environment: NodeJS.ProcessEnv): ReturnType<typeof optionsFromEnvironment> {
  try {
    return optionsFromEnvironment(environment);
  } catch (error) {
    throw refusal((error as Error).message);
  }
}

/** Not the working directory, which a deploy replaces and the program may serve. */
function stateDirectory(flags: RunFlags, port: number | undefined, environment: NodeJS.ProcessEnv) {
  const home = stateHomeOf(environment);
  const folder = [flags.name ?? 'app', port, flags.replicaName].filter(Boolean).join('-');
  if (home !== undefined) return join(home, encodeURIComponent(folder));
  throw refusal(
    "this user has no home directory: choose one for the replica's state with --state-dir",
  );
}
