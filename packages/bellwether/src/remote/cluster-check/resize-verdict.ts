import type { ClusterHealth } from './cluster-health.ts';
import { flawOf, leaderless, type Obstacle, stopVerdict } from './stop-verdict.ts';

/** With fewer, no node can stop without a pause: to wait for a better moment is of no use. */
export const VOTERS_FOR_RESTARTS = 3;

/**
 * What stands in the way of having these members and no others; undefined when nothing does.
 *
 * The cluster itself only refuses a change after which no majority is alive. This asks for more, since nobody
 * watches: voters leave only while all nodes that stay are well.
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
  const [flaw] = staying.flatMap((node) => flawOf(node) ?? []);
  return flaw && { ...flaw, reason: `fewer voters would carry the quorum, and ${flaw.reason}` };
}

/** What `upgrade-check` has against a restart that begins with the highest id, as that of a StatefulSet does. */
export function restartObstacle(
  health: ClusterHealth,
  wanted: readonly number[],
  spare: number | undefined,
): Obstacle | undefined {
  const voters = health.nodes.filter(({ role }) => role === 'voter');
  // Where voters leave, all that stay have to be well anyway.
  const allStay = voters.every(({ node }) => node !== null && wanted.includes(node));
  if (!allStay || voters.length < VOTERS_FOR_RESTARTS) return undefined;
  const { node, reason, advice } = stopVerdict(health, voters.at(-1), spare);
  if (reason === null) return undefined;
  return { reason: `node ${node} can't be restarted: ${reason}`, advice: advice ?? '' };
}
