import { resolve } from 'node:path';
import { withDefaults } from '@bellwether/basics';
import { isClusterError } from '@bellwether/cluster';
import { exitPromptly } from '@bellwether/cluster/internal';
import { describeFileError } from '../../common/file-errors.ts';
import { onTerminalClosed } from '../../common/hangups.ts';
import {
  createLogger,
  type LogFormat,
  type Logger,
  type LogLevel,
} from '../../common/log/logger.ts';
import { afterReopenLogs } from '../../common/log/reopen.ts';
import { setCommandTarget, shellWord } from '../../common/printed-commands.ts';
import { serverIdOf, withServerIds } from '../../common/server-id.ts';
import { onStopSignals, ignoreClosedOutput } from '../../common/stop-signals.ts';
import { UserError } from '../../common/user-error.ts';
import { ConfigFile, type LoadedConfig } from '../../config/config-file.ts';
import { formatFinding } from '../../config/findings.ts';
import { withPeerSecret } from '../../config/peer-secret.ts';
import { DiskWatch } from '../../node/log/disk-watch.ts';
import { LeadershipLog } from '../../node/log/leadership-log.ts';
import { NodeCondition } from '../../node/probes/node-condition.ts';
import { Systemd } from '../../node/probes/systemd.ts';
import { leaderIdOf } from '../../node/reports/node-report.ts';
import { type RunningServer, type StartedServer, startServer } from '../../serve/start-server.ts';
import { reportToParent } from '../../tools/dev/parent.ts';
import type { ServerConfig } from '../../zookeeper/server-config.ts';

export interface ServeOptions {
  /** Only check the configuration. */
  readonly check: boolean;
  /** Only with `check`. */
  readonly json: boolean;
  /** These override the configuration's log settings. */
  readonly logLevel?: LogLevel;
  readonly logFormat?: LogFormat;
  /** A child of `bellwether dev`: it reports to its parent, and exits with it. */
  readonly supervised: boolean;
}

/** A shutdown that takes longer is cut short. */
const STOP_MS_MAX = 10_000;
/** A leader change is logged and reported after this delay. */
const LEADERSHIP_LOG_DELAY_MS = 25;

/**
 * Runs one node until it receives a stop signal.
 *
 * @throws ConfigError; UserError when the node cannot start
 */
export async function serve(file: string, options: ServeOptions): Promise<number> {
  if (options.check) {
    const { checkConfig } = await import('./check-config.ts');
    return checkConfig(file, options.json ? 'json' : 'text');
  }
  setCommandTarget({ '--config': resolve(file) });
  const loaded = withPeerSecret(await load(new ConfigFile(file)), file);
  const { logLevel: level, logFormat: format } = options;
  const config = { ...loaded.config, log: withDefaults(loaded.config.log, { level, format }) };
  const log = createLogger(config.log, 'serve');
  logFindings(loaded, log);
  logReopenings(log);
  ignoreClosedOutput();
  return await runNode(config, options);
}

/** Like `loadConfig`, but loads only the parser of the file's format, to save time and memory. */
async function load(file: ConfigFile): Promise<LoadedConfig> {
  if (file.isYaml)
    return file.readWith((await import('../../config/yaml/yaml-config.ts')).readYamlConfig);
  return file.readWith((await import('../../config/zoo-cfg/zoo-cfg.ts')).readZooConfig);
}

interface RunOptions extends Pick<ServeOptions, 'supervised'> {
  readonly onStarted?: (server: RunningServer) => void;
}

/** Like `serve`, with settings that have already been read. */
export async function runNode(config: ServerConfig, options: RunOptions): Promise<number> {
  const log = createLogger(config.log, 'serve');
  // Installed first, so that a signal during the start is handled.
  const stopReason = stopRequest(options.supervised, log);
  const condition = new NodeCondition();
  const systemd = Systemd.connect(condition, log, process.env);
  let disks: DiskWatch | undefined;
  for (;;) {
    const started = await Promise.race([stopReason, start(config, condition)]);
    if (typeof started === 'string') return await exitPromptly();
    const { server, mustRestart } = started;
    announce(server, options, log);
    disks ??= watchDisks(config, log);
    const because = await Promise.race([stopReason, mustRestart]);
    if (because !== undefined) {
      log.event('stopping', 'stopping', { because });
      systemd?.stop();
    }
    await stopWithin(server, STOP_MS_MAX);
    if (because !== undefined) break;
  }
  log.event('stopped', 'stopped');
  // A worker or a socket that lingers must not keep a stopped node alive.
  process.exit(0);
}

/** Logs the ports and each change of the leader, and reports them to the parent process. */
function announce(server: RunningServer, options: RunOptions, log: Logger): void {
  options.onStarted?.(server);
  const { clientAddress, defaultGroup } = server;
  const { address, port } = clientAddress;
  const tlsPort = defaultGroup.service.secureAddress?.port;
  const node = serverIdOf(defaultGroup.settings.nodeId);
  log.event('listening', 'listening for clients', { node, address, port, tlsPort });
  const report = options.supervised ? reportToParent(server) : undefined;
  const leadership = new LeadershipLog(log);
  const tell = (): void => {
    leadership.note({ ...defaultGroup.leadership, leaderId: leaderIdOf(defaultGroup.report()) });
    report?.();
  };
  const logSoon = soonOnce(tell);
  defaultGroup.onLeadershipChange(logSoon);
  // A node may find its leader before its port is open.
  if (defaultGroup.leadership.isServing) logSoon();
}

function watchDisks({ dataDir, dataLogDir = dataDir }: ServerConfig, log: Logger): DiskWatch {
  const watch = new DiskWatch(log);
  watch.start([...new Set([dataDir, dataLogDir])]);
  return watch;
}

/** Coalesces calls into one delayed call of `action`, so that logging does not slow a failover. */
function soonOnce(action: () => void): () => void {
  let timer: NodeJS.Timeout | undefined;
  const act = (): void => {
    timer = undefined;
    action();
  };
  return () => void (timer ??= setTimeout(act, LEADERSHIP_LOG_DELAY_MS));
}

export function logFindings({ warnings, notes }: LoadedConfig, log: Logger): void {
  for (const warning of warnings) log.event('settings', formatFinding(warning));
  for (const note of notes) log.event('settingsNote', formatFinding(note));
}

export function logReopenings(log: Logger): void {
  afterReopenLogs((failures, isComplete) => {
    for (const error of failures) log.event('logNotReopened', 'cannot reopen the log', { error });
    if (isComplete) log.event('logsReopened', 'reopened the logs', { because: 'SIGHUP' });
  });
}

async function start(config: ServerConfig, condition: NodeCondition): Promise<StartedServer> {
  try {
    return await startServer(config, condition);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const failure = new UserError(
      `node ${serverIdOf(config.nodeId)} cannot start: ${withServerIds(advise(error, config))}`,
    );
    failure.cause = error;
    throw failure;
  }
}

function advise(error: Error, config: ServerConfig): string {
  const system = (error.cause ?? error) as NodeJS.ErrnoException;
  const { code, syscall } = system;
  // Behind NAT, as in a cloud, peers use an address that this machine does not have.
  if (code === 'EADDRNOTAVAIL' && isClusterError(error, 'LISTEN_FAILED')) {
    const everywhere = 'peerListenAddress: 0.0.0.0 (zoo.cfg: quorumListenOnAllIPs=true)';
    return `${error.message}: if the other nodes reach it at that address, set ${everywhere}`;
  }
  if (code === 'EADDRINUSE') return `${error.message}: another process has the port`;
  if (code === 'EADDRNOTAVAIL') return `${error.message}: this machine has no such address`;
  if (syscall === 'listen') return `${error.message}: check that this user may open the port`;
  const isDirectory = isClusterError(error, 'DATA_DIR_FAILED') || system.path === config.dataDir;
  if (!isDirectory) return error.message;
  return `${directoriesFor(system, config)}: ${describeFileError(system)}${ownerAdvice(system, config)}`;
}

/** For a volume that root has created, or files that root has imported. */
function ownerAdvice(
  { code }: NodeJS.ErrnoException,
  { dataDir, dataLogDir = dataDir }: ServerConfig,
): string {
  const user = process.getuid?.();
  if (code !== 'EACCES' || user === undefined) return '';
  const directories = [...new Set([dataDir, dataLogDir])].map(shellWord).join(' ');
  return `: give the directory and its files to user ${user} with "chown -R ${user} ${directories}"`;
}

/** The directory that an error names, or both if it names neither. */
function directoriesFor({ message }: Error, { dataDir, dataLogDir }: ServerConfig): string {
  const ofData = `dataDir is ${dataDir}`;
  const ofLog = `dataLogDir is ${dataLogDir}`;
  if (dataLogDir === undefined || message.includes(`'${dataDir}`)) return ofData;
  return message.includes(`'${dataLogDir}`) ? ofLog : `${ofData}, ${ofLog}`;
}

/**
 * Resolves with the reason to stop. A second signal exits at once. A supervised node ignores SIGINT
 * and a closed terminal: they reach the whole process group, and `bellwether dev` decides the order
 * of the shutdown.
 */
function stopRequest(isSupervised: boolean, log: Logger): Promise<string> {
  return new Promise((resolve) => {
    let isStopping = false;
    const onSignal = (signal: NodeJS.Signals): void => {
      if (isStopping) process.exit(1);
      isStopping = true;
      resolve(signal);
    };
    if (!isSupervised) return void onStopSignals(onSignal);
    process.on('SIGTERM', onSignal);
    const leave = (signal: string): void => log.debug(`${signal} is left to the parent process`);
    process.on('SIGINT', leave);
    onTerminalClosed(() => leave('SIGHUP'));
    process.on('disconnect', () => resolve('the parent process is gone'));
    if (!process.connected) resolve('the parent process is gone');
  });
}

async function stopWithin(server: RunningServer, timeoutMs: number): Promise<void> {
  const timer = setTimeout(() => process.exit(1), timeoutMs);
  await server.stop();
  clearTimeout(timer);
}
