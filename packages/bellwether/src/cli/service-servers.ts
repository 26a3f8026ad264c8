import { isServiceName, isUnknownName, lookUpService } from '@bellwether/basics';
import { nameOf, type Server } from '../remote/ask-word.ts';

/** The SRV name that each list of targets came from, by `keyOf` the list. */
const services = new Map<string, string>();
const keyOf = (servers: readonly Server[]): string => servers.map(nameOf).join(',');

/**
 * The servers, with the targets of each SRV name in its place.
 *
 * @param unknown what a name without records is
 */
export async function withServiceTargets(
  servers: readonly Server[],
  unknown: 'mistake' | 'nobody',
): Promise<readonly Server[]> {
  const lists = servers.map(async (server) => {
    if (!isServiceName(server.host)) return [server];
    const records = await lookUpService(server.host).catch((error: unknown) => {
      if (unknown === 'nobody' && isUnknownName(error)) return [];
      throw error;
    });
    const targets = records.map(({ host, port }) => ({ host, port }));
    services.set(keyOf(targets), server.host);
    return targets;
  });
  return (await Promise.all(lists)).flat();
}

/** For a client: the SRV name where these are its targets, so that `watch` and `shell` follow its records. */
export function connectStringOf(servers: readonly Server[]): string {
  return services.get(keyOf(servers)) ?? keyOf(servers);
}
