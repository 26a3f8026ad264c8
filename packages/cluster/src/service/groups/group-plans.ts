import { createHash } from 'node:crypto';
import type { NodeId } from '@bellwether/raft';
import { ClusterError } from '../../shared/errors.ts';
import { problemsInMembers } from '../../shared/membership/members-check.ts';
import type { Member } from '../../shared/membership/members.ts';
import { GROUP_LIMITS } from '../../shared/groups/limits.ts';
import type { GroupPlan } from './catalogue.ts';

const { nameCharactersMax } = GROUP_LIMITS;
/** A node's priority in a group is its own priority times this, plus a pseudo-random fraction. */
const PRIORITY_STEPS = 1000;

export const GROUP_NAME_RULE = `1 to ${nameCharactersMax} letters, digits, '.', '_' and '-', starting with a letter or digit`;

export const isGroupName = (name: unknown): name is string =>
  typeof name === 'string' && name.length <= nameCharactersMax && /^[a-z\d][\w.-]*$/i.test(name);

/** Throws ClusterError BAD_OPTIONS. */
export function checkGroupName(name: string): void {
  if (isGroupName(name)) return;
  throw new ClusterError('BAD_OPTIONS', `the name of a group must be ${GROUP_NAME_RULE}`);
}

/** Throws ClusterError BAD_OPTIONS for a non-array, MEMBERS_REFUSED for an invalid placement. */
export function checkGroupNodes(nodes: GroupPlan['nodes'], members: readonly Member[]): void {
  if (nodes === undefined) return;
  if (!Array.isArray(nodes) || !nodes.every((id) => typeof id === 'number')) {
    throw new ClusterError('BAD_OPTIONS', 'nodes: must be an array of ids, like [1, 2, 3]');
  }
  const nonMembers = nodes.filter((id) => !members.some((member) => member.id === id));
  const problems =
    nonMembers.length > 0
      ? nonMembers.map((id) => `node ${id} is not a member of the cluster`)
      : problemsInMembers(members.filter(({ id }) => nodes.includes(id)));
  if (problems.length > 0) throw new ClusterError('MEMBERS_REFUSED', problems.join('; '));
}

/**
 * Derives a group's members from the cluster's. Each group ranks nodes of equal priority
 * differently, so that the groups of a failed node do not all elect the same successor.
 */
export function membersOfGroup(
  { name, nodes }: Pick<GroupPlan, 'name' | 'nodes'>,
  members: readonly Member[],
): Member[] {
  const tieBreakerOf = (id: NodeId): number =>
    createHash('sha256').update(`${name} ${id}`).digest().readUInt32BE() % PRIORITY_STEPS;
  return members
    .filter(({ id }) => nodes?.includes(id) ?? true)
    .map(({ id, host, port, role, note, priority }) => {
      const finer = Math.min(priority * PRIORITY_STEPS + tieBreakerOf(id), Number.MAX_SAFE_INTEGER);
      return { id, host, port, role, note, priority: priority === 0 ? 0 : finer };
    });
}

/** A single voter starts without its learners, which join once the group is marked as founded. */
export function foundersAmong(members: readonly Member[]): readonly Member[] {
  const voters = members.filter(({ role }) => role === 'voter');
  return voters.length === 1 ? voters : members;
}
