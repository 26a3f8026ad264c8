import { describe, expect, it } from 'vitest';
import {
  type JudgedGroup,
  type MemberRole,
  refusalOfMembers,
  refusalOfMove,
} from '../src/shared/membership/group-quorums.ts';

const ALL = [1, 2, 3, 4, 5];
const MEMBERS = ALL.map((id): MemberRole => ({ id, role: 'voter' }));

const without = (...ids: number[]) => MEMBERS.filter(({ id }) => !ids.includes(id));
const demoting = (id: number): MemberRole[] => [...without(id), { id, role: 'learner' }];
const on = (nodes: number[], down: number[] = [], leaving?: number[]): JudgedGroup => {
  return { name: 'g', nodes, leaving, up: ALL.filter((id) => !down.includes(id)) };
};

describe('a change of the members', () => {
  it.each([
    ['removes a node of another group', on([3], [3]), without(2), undefined],
    ['removes the only node', on([3]), without(3), 'noVoter'],
    ['removes all nodes at once', on([2, 3]), without(2, 3), 'noVoter'],
    ['demotes the only node', on([3]), demoting(3), 'noVoter'],
    ['removes one of two running nodes', on([2, 3]), without(3), undefined],
    ['removes the dead one of two nodes', on([2, 3], [3]), without(3), 'down'],
    ['removes the dead one of three nodes', on([1, 2, 3], [3]), without(3), undefined],
    ['removes a node beside a dead one', on([1, 2, 3], [3]), without(2), 'noQuorum'],
    ['demotes a node beside a dead one', on([1, 2, 3], [3]), demoting(2), 'noQuorum'],
    ['demotes a dead node, as a standby does', on([3], [3]), demoting(3), undefined],
    ['removes the source of a move', on([1], [], [3]), without(3), 'moving'],
    ['removes a node beside a dead target', on([1, 4], [4], []), without(1), 'moving'],
  ])('%s', (_what, group, after, reason) => {
    expect(refusalOfMembers([group], MEMBERS, after)?.reason).toBe(reason);
  });

  it('keeps a learner that holds a group, and the only voter that may lead', () => {
    expect(refusalOfMembers([on([3])], demoting(3), without(3))?.reason).toBe('noVoter');
    const after = without(3).map((member) => ({ ...member, priority: member.id === 2 ? 0 : 1 }));
    expect(refusalOfMembers([on([2, 3])], MEMBERS, after)?.message).toBe(
      'group g has no voter that may lead other than node 3: move it first',
    );
  });

  it('names the first ten other groups', () => {
    const groups = Array.from({ length: 100 }, (_, at) => ({ ...on([3]), name: `g${at}` }));
    expect(refusalOfMembers(groups, MEMBERS, without(3))?.message).toMatch(
      /^group g0 has no voter other than node 3: .*\(also affected: g1, .*g10 and 89 more\)$/,
    );
  });
});

describe('a move', () => {
  it.each([
    ['to a node that has yet to start', on([3], [4]), [4], undefined],
    ['away from a dead node', on([1, 2, 3], [3]), [1, 2, 4], undefined],
    ['that leaves half of the voters dead', on([1, 2, 3], [3]), [2, 3], 'noQuorum'],
    ['of a group without a quorum', on([3], [3]), [1], 'down'],
    ['of a group whose node was removed', on([9]), [1], 'down'],
    ['back from a dead target', on([4], [4], [3]), [3], undefined],
  ])('%s', (_what, group, nodes, reason) => {
    expect(refusalOfMove(group, MEMBERS, nodes)?.reason).toBe(reason);
  });
});
