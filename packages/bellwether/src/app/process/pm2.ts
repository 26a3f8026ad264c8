import { DRAIN_MS } from '../../objects/limits.ts';
import type { JoinOptions } from '../options.ts';

/** pm2's defaults are 3,000 and 1,600 ms, which a start or a hand-over often exceeds. */
const RELOAD_SETTINGS = { wait_ready: true, listen_timeout: 60_000, kill_timeout: 30_000 };
const KILL_TIMEOUT_DEFAULT_MS = 1_600;

/** Names the settings that a safe `pm2 reload` lacks. pm2 passes them on in the environment. */
export function pm2Warning(environment: NodeJS.ProcessEnv = process.env): string | undefined {
  if (environment['pm_id'] === undefined) return undefined;
  const missing = Object.entries(RELOAD_SETTINGS)
    .filter(([name]) => ['', 'false'].includes(environment[name] ?? ''))
    .map(([name, value]) => `${name}: ${value}`);
  if (missing.length === 0) return undefined;
  return (
    '`pm2 reload` may stop this replica before another has its state, which is in memory: set ' +
    `${missing.join(', ')}, and call process.send('ready') after joinCluster`
  );
}

/** Explains why `startWaitMs` must be ignored: pm2 would replace members with replicas that wait. */
export function pm2EarlyStartWarning(
  { startWaitMs, dataDir }: Pick<JoinOptions, 'startWaitMs' | 'dataDir'>,
  environment: NodeJS.ProcessEnv = process.env,
): string | undefined {
  const isPacedByPort =
    environment['exec_mode'] === 'cluster_mode' && environment['wait_ready'] !== 'true';
  if (!isPacedByPort || !Number.isFinite(startWaitMs)) return undefined;
  // With disks, `wait_ready` would hold back the voters that the first process waits for.
  const remedy =
    dataDir === undefined
      ? "set wait_ready, and call process.send('ready') after app.ready()"
      : 'replace it with failFast: true';
  return `startWaitMs is ignored, because \`pm2 reload\` stops a replica as soon as its successor listens: ${remedy}`;
}

/** Advises on a `kill_timeout` that ends the process before a chosen `drainTimeoutMs` does. */
export function pm2DrainWarning(
  drainTimeoutMs: number | undefined,
  environment: NodeJS.ProcessEnv = process.env,
): string | undefined {
  if (environment['pm_id'] === undefined || drainTimeoutMs === undefined) return undefined;
  const killMs = Number(environment['kill_timeout']) || KILL_TIMEOUT_DEFAULT_MS;
  if (killMs > drainTimeoutMs) return undefined;
  const advisedMs = drainTimeoutMs + RELOAD_SETTINGS.kill_timeout - DRAIN_MS;
  return (
    `pm2 kills this process ${killMs} ms after a stop, but drainTimeoutMs is ${drainTimeoutMs}: ` +
    `set kill_timeout: ${advisedMs}`
  );
}

/** Explains a long start with a `dataDir`, if pm2 may be holding back the other voters. */
export function pm2StartWarning(environment: NodeJS.ProcessEnv = process.env): string | undefined {
  if (environment['pm_id'] === undefined || environment['wait_ready'] !== 'true') return undefined;
  return (
    'with wait_ready, pm2 starts the next process only after listen_timeout, while this one may ' +
    'be waiting for its vote: leave wait_ready out, and listen after joinCluster and openDatabase'
  );
}
