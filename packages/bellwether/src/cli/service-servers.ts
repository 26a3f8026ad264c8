import { isServiceName, isUnknownName, lookUpService } from '@bellwether/basics';
import { nameOf, type Server } from '../remote/ask-word.ts';

/** The SRV name from which each list of targets was resolved, keyed by `keyOf`. */
const services = new Map<string, string>();
const keyOf = (servers: readonly Server[]): string => servers.map(nameOf).join(',');

/**
 * Replaces each SRV name with its targets.
 *
 * @param unknown how to treat a name without records
 */
export async function withServiceTargets(
  servers: readonly Server[],
  unknown: 'error' | 'empty',
): Promise<readonly Server[]> {
  const lists = servers.map(async (server) => {
    if (!isServiceName(server.host)) return [server];
    const records = await lookUpService(server.host).catch((error: unknown) => {
      if (unknown === 'empty' && isUnknownName(error)) return [];
      throw error;
    });
    const targets = records.map(({ host, port }) => ({ host, port }));
    services.set(keyOf(targets), server.host);
    return targets;
  });
  return (await Promise.all(lists)).flat();
}

/**
 * Returns the SRV name if these are its targets, so that `watch` and `shell` follow DNS changes.
 */
export function connectStringOf(servers: readonly Server[]): string {
  return services.get(keyOf(servers)) ?? keyOf(servers);
}
