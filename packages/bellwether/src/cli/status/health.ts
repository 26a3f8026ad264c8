import { HEALTH_EXIT_CODES } from '../../common/exit-codes.ts';
import { UserError } from '../../common/user-error.ts';
import { type ClusterHealth, clusterHealth } from '../../remote/cluster-check/cluster-health.ts';
import { healthText } from '../../remote/cluster-check/health-text.ts';
import { healthOfGroup } from '../../remote/cluster-check/one-group.ts';
import type { AppOptions } from '../app/app-options.ts';
import type { ServerOptions } from '../server-option.ts';
import { ownKeysObstacle } from './own-keys.ts';

export interface HealthOptions extends ServerOptions, AppOptions {
  readonly group?: string;
  readonly json: boolean;
  /** For the whole command, milliseconds. */
  readonly timeout: number;
}

/** Prints the cluster's health. The exit code is meant for monitoring systems. */
export async function showHealth(options: HealthOptions): Promise<number> {
  const { server, group, timeout, json } = options;
  const cluster = await clusterHealth(server, timeout, options.configuredPeers);
  const obstacle = await ownKeysObstacle(options, cluster);
  if (obstacle)
    throw new UserError(`${obstacle.reason}\n  ${obstacle.advice}`, HEALTH_EXIT_CODES.unknown);
  const health = group === undefined ? cluster : narrowed(cluster, group);
  process.stdout.write(json ? `${JSON.stringify(health, undefined, 2)}\n` : healthText(health));
  // Monitoring must not take its own wrong credentials for an outage.
  return HEALTH_EXIT_CODES[health.isRefused ? 'unknown' : health.status];
}

/** Without a leader the list of groups may be incomplete, so the cluster's outage is the answer. */
function narrowed(cluster: ClusterHealth, name: string): ClusterHealth {
  const group = cluster.groups?.find((one) => one.name === name);
  if (group !== undefined) return healthOfGroup(cluster, group);
  if (cluster.leader === null) return cluster;
  const message =
    cluster.groups === undefined
      ? 'these servers report no groups: give --server the client port of the default group, ' +
        "or the group's own port without --group"
      : `there is no group ${name}: "bellwether groups list" shows the groups`;
  throw new UserError(message, HEALTH_EXIT_CODES.unknown);
}
