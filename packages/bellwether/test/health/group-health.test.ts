import { expect, test } from 'vitest';
import { healthText } from '../../src/remote/cluster-check/health-text.ts';
import { answersOf, healthOf, type Imagined } from './group-support.ts';
import { answerOf, silence } from './support.ts';

const assess = (imagined: Imagined) => healthOf(answersOf(imagined));

test('reports the leader, members and tolerance of each group', async () => {
  const health = await assess({ groups: { wide: 'all', solo: [3] } });
  expect(health.status).toBe('well');
  expect(health.groups?.[0]).toMatchObject({ state: 'healthy', tolerance: 1, isPinned: false });
  expect(health.groups?.[1]).toEqual({
    name: 'solo',
    state: 'healthy',
    leader: 3,
    voters: 1,
    votersAlive: 1,
    tolerance: 0,
    toleranceMax: 0,
    members: [{ node: 3, role: 'voter', state: 'serving', behind: 0, reason: null }],
    nodes: [3],
    servers: '10.0.0.3:2193',
    isPinned: true,
    isMoving: false,
    sessions: 4,
    applied: 70,
  });
  expect(healthText(health)).toContain(
    'named groups: 2 healthy; no further failure tolerated in group solo\n',
  );
});

test('names the groups that lose their quorum with a node', async () => {
  const health = await assess({ groups: { wide: 'all', solo: [3], pair: [2, 3] }, down: [3] });
  expect(health.groups?.map(({ state }) => state)).toEqual(['degraded', 'down', 'down']);
  expect(health).toMatchObject({ status: 'down', leader: { node: 1 } });
  expect(health.problems.map(({ what }) => what)).toEqual([
    'group solo is down: no quorum, 0 of 1 voters up',
    'group pair is down: no quorum, 1 of 2 voters up',
    'node 3 does not answer at 10.0.0.3:2183: connection refused',
  ]);
  expect(health.problems[0]?.advice).toMatch(/^start node 3; .*groups remove solo --yes/);
  expect(healthText(health)).toMatch(/^down: groups solo, pair; the default group is serving\n/);
});

test('a group whose only node was removed from the cluster is down', async () => {
  const { status, problems } = await assess({ groups: { left: [4] } });
  expect(status).toBe('down');
  expect(problems[0]?.what).toBe(
    'group left is down: no quorum without node 4, which the cluster has removed',
  );
});

test('reports a replica that lags or has no port, and a group that elects no leader', async () => {
  const { groups, problems } = await assess({
    groups: { slow: 'all', mute: 'all', stuck: 'all' },
    change: ({ name, replica }, node) => {
      if (name === 'stuck') return { state: 'noLeader', leader: null };
      if (name === 'mute') return node === 3 && { state: 'noPort' };
      return node === 2 && { replica: { ...replica!, applied: 30 } };
    },
  });
  expect(groups?.[0]?.members.map(({ behind }) => behind)).toEqual([0, 40, 0]);
  expect(problems.map(({ what }) => what)).toEqual([
    'group stuck is down: no leader, though 3 of 3 voters up',
    'group slow: node 2 lags',
    'group mute: node 3 is not serving: its client port is in use',
  ]);
});

test('counts the current voters of a moving group, not its target', async () => {
  const { groups } = await assess({
    groups: { solo: [1] },
    down: [3],
    change: () => ({ nodes: [3], placedOn: [3], leaving: [1] }),
  });
  expect(groups?.[0]).toMatchObject({ state: 'degraded', voters: 1, leader: 1, isMoving: true });
});

test('a thousand groups with one cause are one problem', async () => {
  const groups = Object.fromEntries(Array.from({ length: 1000 }, (_, at) => [`g${at}`, [3]]));
  const { problems } = await assess({ groups, down: [3] });
  expect(problems).toHaveLength(2);
  expect(problems[0]?.what).toMatch(/^groups g0, .*g9 and 990 more are down: no quorum/);
});

test('a node of an older release serves its groups unless it counts some as waiting', async () => {
  const [one, two] = answersOf({ groups: { wide: 'all', solo: [3] } });
  const well = await healthOf([one!, two!, answerOf(3)]);
  expect(well.groups?.map(({ state }) => state)).toEqual(['healthy', 'healthy']);
  const waiting = await healthOf([one!, two!, answerOf(3, { groupsWaiting: 1 })]);
  expect(waiting.groups?.[1]?.state).toBe('unknown');
  expect(waiting.problems.map(({ what }) => what)).toEqual([
    'node 3 does not serve 1 of its groups',
    'group solo: none of its nodes could be asked',
  ]);
});

test('a node that only its peers reach is judged by their reports', async () => {
  const groups = { wide: 'all', solo: [3], closed: 'all' } as const;
  const change: Imagined['change'] = ({ name, replica }) =>
    name === 'closed' && { replica: { ...replica!, disconnected: [3] } };
  const [one, two] = answersOf({ groups, change });
  const health = await healthOf([one!, two!, silence(3)]);
  expect(health.groups?.map(({ state }) => state)).toEqual(['healthy', 'unknown', 'degraded']);
});

test('lists conflicting histories before the outages that they cause', async () => {
  const [one, two, three] = answersOf({ groups: { solo: [3] }, change: () => ({ leader: null }) });
  const foreign = [{ node: 1, description: 'history a' }];
  const history = { id: 'b', description: 'history b', foreign };
  const rejected = answerOf(3, { mode: null, leader: null, applied: 900, history });
  const groups = [...three!.groups!, { ...three!.groups![0]!, name: 'onlyInB' }];
  const health = await healthOf([one!, two!, { ...rejected, groups }]);
  expect(health.groups?.map(({ name }) => name)).toEqual(['solo']);
  expect(health.problems[0]?.what).toMatch(/^the nodes have different histories/);
  expect(health.problems[1]?.what).toMatch(/^group solo is down/);
});

test('a group that could not be asked is not healthy', async () => {
  const [one, two] = answersOf({ groups: { solo: [3] } });
  expect(await healthOf([one!, two!, silence(3)])).toMatchObject({
    status: 'impaired',
    problems: [{ what: 'group solo: none of its nodes could be asked' }],
  });
});

test.each([[[]], [[2, 3]]])(
  'a cluster without a leader tolerates nothing, and is told to remove no group (down: %j)',
  async (down: number[]) => {
    const answers = answersOf({
      groups: { wide: 'all', solo: [3] },
      down,
      change: () => ({ leader: null }),
    }).map((answer, at) =>
      answer.view
        ? { ...answerOf(at + 1, { mode: null, leader: null }), groups: answer.groups }
        : answer,
    );
    const text = healthText(await healthOf(answers));
    expect(text).toMatch(/^down: no leader/);
    expect(text).not.toMatch(/tolerated|groups remove/);
  },
);

test('a node that is catching up is not said to lack a leader', async () => {
  const health = await healthOf([
    answerOf(1),
    answerOf(2),
    answerOf(3, { mode: null, isCatchingUp: true }),
  ]);
  expect(health).toMatchObject({
    tolerance: 0,
    problems: [{ what: 'node 3 is catching up with the leader' }],
  });
});
