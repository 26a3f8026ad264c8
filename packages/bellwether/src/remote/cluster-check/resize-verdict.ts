import type { ClusterHealth } from './cluster-health.ts';
import { votersOf } from './group-health.ts';
import { groupObstacleTo } from './member-verdict.ts';
import type { Participant } from './node-health.ts';
import {
  leaderless,
  linkObstacles,
  type Obstacle,
  obstacleOf,
  stopVerdict,
  VOTERS_FOR_RESTARTS,
} from './stop-verdict.ts';
import { isMeantToVote } from './witness-health.ts';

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
  const ids = members.flatMap(({ node }) => node ?? []);
  const leaving = ids.filter((id) => !wanted.includes(id));
  const joining = wanted.filter((id) => !ids.includes(id)).map(asVoter);
  return (
    obstacleInGroup(health, members, wanted) ??
    groupObstacleTo(health, { joining, leaving }) ??
    obstacleInNamedGroups(health, leaving, wanted)
  );
}

const asVoter = (id: number) => ({ id, role: 'voter' }) as const;

function obstacleInGroup(
  health: ClusterHealth,
  members: readonly Participant[],
  wanted: readonly number[],
): Obstacle | undefined {
  const staying = members.filter(({ node }) => node !== null && wanted.includes(node));
  const voters = members.filter(({ role }) => role === 'voter');
  if (voters.every((voter) => staying.includes(voter))) return undefined;
  if (!staying.some(({ role }) => role === 'voter')) {
    const ids = voters.map(({ node }) => node).join(', ');
    return {
      code: 'tooFewVoters',
      reason: `none of the voters ${ids} would stay`,
      advice: 'are these the right ids?',
    };
  }
  const leaving = members.filter((member) => !staying.includes(member));
  const [obstacle] = [
    ...staying.flatMap((node) => obstacleOf(health, node) ?? []),
    ...linkObstacles(health, staying, leaving),
  ];
  return (
    obstacle && {
      ...obstacle,
      reason: `fewer voters would carry the quorum, and ${obstacle.reason}`,
    }
  );
}

function obstacleInNamedGroups(
  health: ClusterHealth,
  leaving: readonly number[],
  wanted: readonly number[],
): Obstacle | undefined {
  for (const group of health.groups ?? []) {
    const shrinks = votersOf(group).some((node) => leaving.includes(node));
    const obstacle = shrinks ? obstacleInGroup(health, group.members, wanted) : undefined;
    if (obstacle) return { ...obstacle, reason: `group ${group.name}: ${obstacle.reason}` };
  }
  return undefined;
}

/**
 * Runs `upgrade-check` for a rolling restart that starts at the highest id, as a StatefulSet's
 * does. A group with too few voters for any restart does not prevent it.
 */
export function restartObstacle(
  health: ClusterHealth,
  wanted: readonly number[],
  spare: number | undefined,
): Obstacle | undefined {
  const pair = health.nodes.filter(isMeantToVote);
  // A witness that is unusable, or missing on a node, must not block the restart that corrects it.
  const isWitnessed =
    health.witness?.problem === null && (health.toleranceMax > 0 || health.voters === 1);
  const isPair = isWitnessed && pair.length === 2;
  const voters = isPair ? pair : health.nodes.filter(({ role }) => role === 'voter');
  // If voters are removed, `resizeObstacle` already requires all remaining nodes to be healthy.
  const allStay = voters.every(({ node }) => node !== null && wanted.includes(node));
  if (!allStay || (voters.length < VOTERS_FOR_RESTARTS && !isPair)) return undefined;
  const { node, code, reason, advice } = stopVerdict(health, voters.at(-1), spare, true);
  if (code === null) return undefined;
  return { code, reason: `node ${node} can't be restarted: ${reason}`, advice: advice ?? '' };
}
