import { setTimeout as sleep } from 'node:timers/promises';
import { UserError } from '../../common/user-error.ts';
import type { Server } from '../../remote/ask-word.ts';
import type { ClusterHealth } from '../../remote/cluster-check/cluster-health.ts';
import { findMembers, type FoundMembers } from '../../remote/cluster-check/members-report.ts';
import type { Obstacle } from '../../remote/cluster-check/stop-verdict.ts';

const AGAIN_MS = 500;
const CHECK_MS_MAX = 3_000;

export const INCOMPLETE = 'accepted, but not yet complete';

/**
 * Checks the cluster until it has no obstacle, for up to `wait` ms.
 *
 * @param otherwise begins the error message
 * @throws UserError with the last obstacle
 */
export async function awaitMembers(
  options: { readonly server: readonly Server[]; readonly timeout: number; readonly wait: number },
  otherwise: string,
  obstacleIn: (health: ClusterHealth) => Obstacle | undefined,
  onWaiting = (reason: string): void => void process.stderr.write(`waiting: ${reason}\n`),
): Promise<FoundMembers> {
  const { server, timeout, wait } = options;
  const untilMs = performance.now() + wait;
  for (let lastReason = ''; ; await sleep(AGAIN_MS)) {
    const found = await findMembers(server, Math.min(timeout, CHECK_MS_MAX));
    const obstacle = obstacleIn(found.health);
    if (obstacle === undefined) return found;
    const { reason, advice } = obstacle;
    if (performance.now() > untilMs) throw new UserError(`${otherwise}: ${reason}\n  ${advice}`);
    if (reason !== lastReason) onWaiting(reason);
    lastReason = reason;
  }
}
