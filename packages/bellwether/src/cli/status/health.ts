import { HEALTH_EXIT_CODES } from '../../common/exit-codes.ts';
import { clusterHealth } from '../../remote/cluster-check/cluster-health.ts';
import { healthText } from '../../remote/cluster-check/health-text.ts';
import type { ServerOptions } from '../server-option.ts';

export interface HealthOptions extends ServerOptions {
  readonly json: boolean;
  /** For the whole command, milliseconds. */
  readonly timeout: number;
}

/** Prints the cluster's health. The exit code is meant for monitoring systems. */
export async function showHealth({ server, timeout, json }: HealthOptions): Promise<number> {
  const health = await clusterHealth(server, timeout);
  process.stdout.write(json ? `${JSON.stringify(health, undefined, 2)}\n` : healthText(health));
  return HEALTH_EXIT_CODES[health.status];
}
