import { expect, test } from 'vitest';
import type { ReportedMember } from '../../src/remote/cluster-check/members-report.ts';
import { commonClientPort, planJoin, planRemoval } from '../../src/remote/member-change.ts';

test.each([
  ['voter', 'stays a voter', undefined],
  ['voter', 'votes once it has kept up for two seconds and answers at that address', true],
  ['learner', 'votes once it has kept up for two seconds and answers at that address', undefined],
])('a %s that is added as a voter %s', (role, text, isJoining) => {
  const member = { id: 2, host: 'old', port: 2888, role, isJoining } as ReportedMember;
  const { notes } = planJoin(2, 'new:2888', { client: '2181', learner: false }, [member]);
  expect(notes).toEqual([`node 2 is a member: it ${text}`]);
});

test.each([
  [[2281, 2281], 2281],
  [[2281, 2282], undefined],
  [[2281, undefined], undefined],
])('members with the client ports %j have %s in common', (ports, common) => {
  expect(commonClientPort(ports.map((clientPort) => ({ clientPort })))).toBe(common);
});

test('a change names the nodes that clients must no longer depend on', () => {
  const members = [
    { id: 3, host: 'a' },
    { id: 4, host: 'b', isJoining: true },
  ] as ReportedMember[];
  const reminder = expect.stringContaining('connection strings that name node 3');
  const joining = { client: '2181', learner: false, replace: 3 };
  expect(planJoin(5, 'new:2888', joining, members).notes).toContainEqual(reminder);
  expect(planRemoval([3], members, []).notes).toContainEqual(reminder);
  expect(planRemoval([4, 9], members, []).notes.join()).not.toContain('connection strings');
});
