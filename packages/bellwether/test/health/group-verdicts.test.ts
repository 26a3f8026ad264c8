import { expect, test } from 'vitest';
import { problemsOfGroups } from '../../src/remote/cluster-check/group-problems.ts';
import { groupObstacleTo, stillInGroups } from '../../src/remote/cluster-check/member-verdict.ts';
import { resizeObstacle, restartObstacle } from '../../src/remote/cluster-check/resize-verdict.ts';
import { type AllowedOutages, stopVerdict } from '../../src/remote/cluster-check/stop-verdict.ts';
import { worded } from '../../src/remote/cluster-check/wording/worded.ts';
import { answersOf, healthOf, type Imagined } from './group-support.ts';
import { answerOf } from './support.ts';

const assess = (imagined: Imagined) => healthOf(answersOf(imagined));

async function verdictOn(id: number, imagined: Imagined, allowed?: AllowedOutages) {
  const health = await assess(imagined);
  return stopVerdict(health, health.nodes[id - 1], undefined, allowed);
}

const lagging: Imagined = {
  groups: { a: 'all', b: 'all', solo: [3] },
  change: ({ replica }, node) =>
    node === 2 && !!replica && { replica: { ...replica, applied: 30 } },
};

const closedOn2: Imagined = {
  groups: { wide: 'all' },
  change: (_report, node) => node === 2 && { state: 'opening', sessions: null, leader: null },
};

test('a group with too few voters prevents only the stop of its own nodes', async () => {
  const imagined = { groups: { wide: 'all', solo: [3] } } as const;
  expect(await verdictOn(2, imagined)).toMatchObject({ canStop: true });
  expect(await verdictOn(3, imagined)).toMatchObject({
    canStop: false,
    isPermanent: true,
    groups: ['solo'],
    advice: expect.stringMatching(/groups move solo .*--allow-outage solo$/) as string,
  });
  expect(await verdictOn(3, imagined, ['solo'])).toMatchObject({ canStop: true });
  expect(restartObstacle(await assess(imagined), [1, 2, 3], undefined)).toBeUndefined();
});

test('a voter that cannot repair itself is not worth waiting for', async () => {
  const repair = { cause: 'diverged', phase: 'blocked', message: 'empty this node' } as const;
  const adviceWith = async (change: Parameters<typeof answerOf>[1]) => {
    const answers = answersOf({ groups: { wide: 'all' } });
    const health = await healthOf(answers.with(2, { ...answers[2], ...answerOf(3, change) }));
    return stopVerdict(health, health.nodes[1]).advice;
  };
  expect(await adviceWith({ mode: null, repair })).toBe('empty this node');
  const groupRepairs = [{ ...repair, group: 'wide' }];
  expect(await adviceWith({ groupRepairs })).toContain('waiting does not help');
});

test('a full disk is named as the reason why a replica does not serve', async () => {
  const repair = { cause: 'diskFull', phase: 'waiting', message: 'no space left' } as const;
  const answers = answersOf(closedOn2);
  const health = await healthOf(answers.with(1, { ...answers[1], ...answerOf(2, { repair }) }));
  expect(problemsOfGroups(health.groups ?? []).map((it) => worded(it))).toMatchObject([
    {
      what: 'group wide: node 2 is not serving: its disk is full',
      advice: 'free space on that disk, or enlarge it',
    },
  ]);
  expect(groupObstacleTo(health, { leaving: [3] })?.reason).toContain('no quorum');
});

test.each([
  [[2], 0, 'impaired'],
  [[2, 3], -1, 'down'],
])('full disks on %j leave a tolerance of %i', async (full, tolerance, status) => {
  const repair = { cause: 'diskFull', phase: 'waiting', message: 'no space left' } as const;
  const answers = answersOf({ groups: { wide: 'all' } }).map((answer, at) =>
    full.includes(at + 1) ? { ...answer, ...answerOf(at + 1, { repair }) } : answer,
  );
  expect(await healthOf(answers)).toMatchObject({ status, tolerance, groups: [{ tolerance }] });
});

test('an obstacle that may pass comes before a permanent one, and is not excused', async () => {
  const reason = 'groups a, b: node 2 lags by 40 entries';
  const verdict = await verdictOn(3, lagging);
  expect(verdict).toMatchObject({ reason, groups: ['a', 'b', 'solo'] });
  expect(verdict.isPermanent).toBeUndefined();
  expect(await verdictOn(3, lagging, true)).toMatchObject({ reason });
  expect(await verdictOn(2, lagging)).toMatchObject({ canStop: true });
});

test('a group that is down prevents any stop, until its outage is allowed', async () => {
  const imagined = { groups: { left: [4] } };
  expect((await verdictOn(1, imagined)).reason).toMatch(/^group left is down/);
  expect(await verdictOn(1, imagined, ['left'])).toMatchObject({ canStop: true });
});

test('a node of an older release is judged by the groups that it counts', async () => {
  const [one, two] = answersOf({ groups: { wide: 'all' } });
  const health = await healthOf([one!, two!, answerOf(3, { groupsWaiting: 1 })]);
  expect(stopVerdict(health, health.nodes[1]).reason).toBe(
    'group wide: node 3 does not serve 1 of its groups',
  );
});

test('a replica that is not open counts for no quorum, though its node is up', async () => {
  const health = await assess(closedOn2);
  expect(stopVerdict(health, health.nodes[2]).reason).toBe(
    'node 2 does not serve 1 of its groups (group wide): its replica is not open',
  );
  expect(groupObstacleTo(health, { leaving: [3] })?.reason).toBe(
    'group wide would have no quorum on nodes 1, 2: start node 2 first',
  );
  expect(groupObstacleTo(health, { leaving: [2] })).toBeUndefined();
});

test('a group that shares the quorum of the default group leaves the refusal to it', async () => {
  const health = await assess({ groups: { wide: 'all' }, down: [3] });
  expect(groupObstacleTo(health, { leaving: [2] })).toBeUndefined();
});

test('scaling down waits for the remaining replicas of every group', async () => {
  const health = await assess({ ...lagging, groups: { a: 'all' } });
  expect(resizeObstacle(health, [1, 2])?.reason).toMatch(/^group a: .*node 2 lags by 40/);
  expect(stillInGroups(health, (node) => node === 3)?.reason).toBe('node 3 still votes in group a');
});

test("a group that waits for its node's blocked repair is blocked too", async () => {
  const waiting = { cause: 'emptyDisk', phase: 'waiting', message: '' } as const;
  const blockedWith = async (phase: 'waiting' | 'blocked') => {
    const change = { repair: { ...waiting, phase }, groupRepairs: [{ ...waiting, group: 'wide' }] };
    const { nodes } = await healthOf([answerOf(1), answerOf(2), answerOf(3, change)]);
    return nodes[2]?.groupsBlocked;
  };
  expect(await blockedWith('waiting')).toBeUndefined();
  expect(await blockedWith('blocked')).toEqual(['wide']);
});
