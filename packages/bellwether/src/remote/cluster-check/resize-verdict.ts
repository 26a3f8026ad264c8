import type { ClusterHealth } from './cluster-health.ts';
import { obstacleOf, leaderless, type Obstacle, stopVerdict } from './stop-verdict.ts';

/** With fewer voters, every stop causes an outage, so waiting for a better moment is pointless. */
export const VOTERS_FOR_RESTARTS = 3;

/**
 * Returns what prevents changing the members to `wanted`, if anything.
 *
 * The cluster itself only rejects a change that leaves no live majority. This check is stricter,
 * because it runs unattended: voters are removed only while all remaining nodes are healthy.
 */
export function resizeObstacle(
  health: ClusterHealth,
  wanted: readonly number[],
): Obstacle | undefined {
  if (health.leader === null) return leaderless(health);
  const members = health.nodes.filter(({ role }) => role !== null);
  const staying = members.filter(({ node }) => node !== null && wanted.includes(node));
  const voters = members.filter(({ role }) => role === 'voter');
  if (voters.every((voter) => staying.includes(voter))) return undefined;
  if (!staying.some(({ role }) => role === 'voter')) {
    const ids = voters.map(({ node }) => node).join(', ');
    return { reason: `none of the voters ${ids} would stay`, advice: 'are these the right ids?' };
  }
  const [obstacle] = staying.flatMap((node) => obstacleOf(node) ?? []);
  return (
    obstacle && {
      ...obstacle,
      reason: `fewer voters would carry the quorum, and ${obstacle.reason}`,
    }
  );
}

/**
 * Runs `upgrade-check` for a rolling restart that starts at the highest id, as a StatefulSet's
 * does.
 */
export function restartObstacle(
  health: ClusterHealth,
  wanted: readonly number[],
  spare: number | undefined,
): Obstacle | undefined {
  const voters = health.nodes.filter(({ role }) => role === 'voter');
  // If voters are removed, `resizeObstacle` already requires all remaining nodes to be healthy.
  const allStay = voters.every(({ node }) => node !== null && wanted.includes(node));
  if (!allStay || voters.length < VOTERS_FOR_RESTARTS) return undefined;
  const { node, reason, advice } = stopVerdict(health, voters.at(-1), spare);
  if (reason === null) return undefined;
  return { reason: `node ${node} can't be restarted: ${reason}`, advice: advice ?? '' };
}
