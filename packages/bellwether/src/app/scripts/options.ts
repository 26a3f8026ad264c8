import { problemInOptions } from '@bellwether/basics';
import { ClusterError } from '@bellwether/cluster';
import { type AppSettings, type JoinOptions, settingsOf } from '../options.ts';

/** Options of `connectToCluster`. Those that only concern a replica, such as `dataDir`, are ignored. */
export interface ConnectToClusterOptions<Metadata = unknown> extends JoinOptions<Metadata> {
  /**
   * How long to search for a replica, at the start and for a call of a database. Infinity: for
   * ever. Default: 30,000.
   */
  readonly connectTimeoutMs?: number | undefined;
}

export type ScriptSettings<Metadata = unknown> = AppSettings<Metadata> & {
  readonly connectTimeoutMs: number | undefined;
};

/** @throws ClusterError BAD_OPTIONS */
export function scriptSettingsOf<Metadata>(
  given: ConnectToClusterOptions<Metadata>,
): ScriptSettings<Metadata> {
  const { connectTimeoutMs, ...shared } = Object(given) as typeof given;
  const settings = settingsOf('connectTimeoutMs' in Object(given) ? shared : given);
  const problem = problemInOptions({ connectTimeoutMs }, { connectTimeoutMs: 'positive' });
  if (problem !== undefined) throw new ClusterError('BAD_OPTIONS', problem);
  return {
    ...settings,
    ...(connectTimeoutMs !== undefined && { client: { connectTimeoutMs, ...settings.client } }),
    dashboard: undefined,
    startWaitMs: undefined,
    failFast: given.failFast,
    connectTimeoutMs,
  };
}
