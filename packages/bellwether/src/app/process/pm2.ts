/** pm2's defaults are 3,000 and 1,600 ms, which a start or a hand-over often exceeds. */
const RELOAD_SETTINGS = { wait_ready: true, listen_timeout: 60_000, kill_timeout: 30_000 };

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

/** Explains a long start with a `dataDir`, if pm2 may be holding back the other voters. */
export function pm2StartWarning(environment: NodeJS.ProcessEnv = process.env): string | undefined {
  if (environment['pm_id'] === undefined || environment['wait_ready'] !== 'true') return undefined;
  return (
    'with wait_ready, pm2 starts the next process only after listen_timeout, while this one may ' +
    'be waiting for its vote: leave wait_ready out, and listen after joinCluster and openDatabase'
  );
}
