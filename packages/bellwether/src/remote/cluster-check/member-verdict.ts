/* Judges a membership change by the named groups' replicas, which the cluster sees less exactly. */
import {
  type GroupRefusal,
  type JudgedGroup,
  type MemberRole,
  refusalOfMembers,
} from '@bellwether/cluster/internal';
import type { ClusterHealth } from './cluster-health.ts';
import { canVote, type GroupHealth, votersOf } from './group-health.ts';
import type { Obstacle } from './stop-verdict.ts';
import { ifLost } from './wording/advice.ts';
import { groupNames } from './wording/voice.ts';

export interface RoleChange {
  /** New members, and members with a new role. */
  readonly joining?: readonly MemberRole[];
  readonly leaving?: readonly number[];
}

const SEE_GROUPS = '"bellwether groups list" shows the nodes of each group';

const ADVICE: Readonly<Record<GroupRefusal['reason'], (group: string) => string>> = {
  noVoter: (group) =>
    `run "bellwether groups move ${group} --nodes ID,..."; without --nodes, it runs on all members`,
  moving: () => SEE_GROUPS,
  down: ifLost,
  noQuorum: () => SEE_GROUPS,
};

/** Returns why a named group prevents the change, if one does. */
export function groupObstacleTo(
  { nodes, groups = [] }: ClusterHealth,
  { joining = [], leaving = [] }: RoleChange,
): Obstacle | undefined {
  const before = nodes.flatMap(({ node: id, role, phase }): MemberRole[] => {
    if (id === null || role === null || phase === 'leaves') return [];
    return [{ id, role: phase === 'joins' ? 'voter' : role }];
  });
  const changed = [...leaving, ...joining.map(({ id }) => id)];
  const after = [...before.filter(({ id }) => !changed.includes(id)), ...joining];
  const refusal = refusalOfMembers(groups.filter(hasOwnQuorum).map(judged), before, after);
  return (
    refusal && {
      code: 'groupPrevents',
      reason: refusal.message,
      advice: ADVICE[refusal.reason](refusal.group),
    }
  );
}

/** Returns why removed nodes cannot be stopped yet: groups drop them after the cluster has. */
export function stillInGroups(
  { groups = [] }: ClusterHealth,
  isRemoved: (node: number) => boolean,
): Obstacle | undefined {
  const node = groups.flatMap(votersOf).find(isRemoved);
  if (node === undefined) return undefined;
  const names = groups.filter((group) => votersOf(group).includes(node)).map(({ name }) => name);
  return {
    code: 'stillVoting',
    reason: `node ${node} still votes in ${groupNames(names)}`,
    advice: 'keep it running until "bellwether health" no longer names it',
  };
}

/** Any other group shares the default group's quorum, which the cluster checks and explains. */
const hasOwnQuorum = ({ isPinned, isMoving, state, members }: GroupHealth): boolean =>
  isPinned ||
  isMoving ||
  state === 'down' ||
  members.some((member) => member.state === 'waiting' && !canVote(member));

function judged(group: GroupHealth): JudgedGroup {
  const { name, nodes, members, isPinned, isMoving } = group;
  const voters = votersOf(group);
  return {
    name,
    nodes: isPinned ? nodes : undefined,
    leaving: isMoving ? voters.filter((node) => !nodes.includes(node)) : undefined,
    voters,
    up: members.filter(canVote).map(({ node }) => node),
  };
}
