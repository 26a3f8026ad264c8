import type { ClusterHealth } from '../../remote/cluster-check/cluster-health.ts';
import type { Obstacle } from '../../remote/cluster-check/stop-verdict.ts';
import type { ServerOptions } from '../server-option.ts';

/** A command that connects with a node's faulty files cannot tell whether the cluster is down. */
export async function ownKeysObstacle(
  { keysFrom }: ServerOptions,
  { nodes }: ClusterHealth,
): Promise<Obstacle | undefined> {
  const isRefused =
    nodes.every(({ state }) => state === 'silent') &&
    nodes.some(({ reasonCode }) => reasonCode === 'certificate' || reasonCode === 'expired');
  if (keysFrom === undefined || !isRefused) return undefined;
  const { checkKeys, firstError } = await import('../../node/check-keys.ts');
  const advice = firstError(await checkKeys(keysFrom));
  return advice === undefined
    ? undefined
    : { code: 'keyFilesFaulty', reason: "cannot connect with this node's TLS files", advice };
}
