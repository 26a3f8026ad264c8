import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { HEALTH_METRICS, ownHealth } from '../../src/node/metrics/health-metrics.ts';
import { prometheusText } from '../../src/node/metrics/prometheus-text.ts';
import { ScrapeTurns } from '../../src/node/metrics/scrape-turns.ts';
import type { ClusterHealth } from '../../src/remote/cluster-check/cluster-health.ts';
import { healthText } from '../../src/remote/cluster-check/health-text.ts';
import { stopVerdict } from '../../src/remote/cluster-check/stop-verdict.ts';
import { Voice } from '../../src/remote/cluster-check/wording/voice.ts';
import { PROBLEM_CODES, worded } from '../../src/remote/cluster-check/wording/worded.ts';
import { healthWithCodes, startingCodeOf } from '../../src/remote/older-reports.ts';
import type { NodeView } from '../../src/remote/reports/node-view.ts';
import { answerFromView, type ServerAnswer } from '../../src/remote/server-answer.ts';
import { answersOf, healthOf } from './group-support.ts';
import { codesIn, answerOf, silence, viewOf } from './support.ts';

const LEADERLESS = { mode: null, leader: null } as const;
const GROUPS = { a: 'all', b: 'all' } as const;

/** Three nodes with two groups, of which node 3 has this view, and no leader in its groups. */
function withThird(change: Partial<NodeView>): readonly ServerAnswer[] {
  const answers = answersOf({
    groups: GROUPS,
    change: (_, node) => node === 3 && { state: 'noLeader', leader: null },
  });
  return answers.with(2, { ...answers[2], ...answerOf(3, change) });
}

test('every code is in the reference', () => {
  const page = readFileSync(new URL('../../../../docs/reference/problems.md', import.meta.url));
  const listed = Array.from(page.toString().matchAll(/^\| `(\w+)`/gm), ([, code]) => code);
  expect(listed).toEqual(expect.arrayContaining([...PROBLEM_CODES]));
});

describe('no verdict depends on wording', () => {
  test.each([
    ['refused', 'start it;'],
    ['timeout', 'it may be hung'],
  ] as const)('of a silence: %s', async (code, advice) => {
    const answers = answersOf({ groups: {}, down: [3] });
    const health = await healthOf(answers.with(2, silence(3, 'connection refused', code)));
    expect(health.problems).toMatchObject([
      { code: 'nodeSilent', node: 3, reasonCode: code, advice: expect.stringContaining(advice) },
    ]);
  });

  test.each([undefined, 'noDescriptors'] as const)('of a full disk: %s', async (finding) => {
    const repair = { cause: 'diskFull', finding, phase: 'waiting', message: 'plein' } as const;
    const health = await healthOf(withThird({ repair }));
    expect(codesIn(health)).toEqual([finding ?? 'diskFull']);
    expect([health.tolerance, health.groups?.[0]?.tolerance]).toEqual([0, 0]);
  });
});

describe('a cause suppresses its symptoms', () => {
  const historyOf = (id: string, foreign: readonly number[], other: string) => ({
    history: {
      id,
      description: id,
      foreign: foreign.map((node) => ({ node, description: other })),
    },
  });

  test.each([
    ['waits', LEADERLESS],
    ['leads alone', { mode: 'leader', leader: 3, term: 1, applied: 4 }],
    ['follows', { term: 1, applied: 4 }],
  ] as const)('with another history on a node that %s', async (_, view) => {
    const answers = withThird({ ...view, ...historyOf('new', [1, 2], 'old') });
    const first = { ...answers[0], ...answerOf(1, historyOf('old', [3], 'new')) };
    const health = await healthOf(answers.with(0, first));
    expect(health.problems).toMatchObject([{ code: 'twoHistories', nodes: [1, 2, 3] }]);
    expect(health).toMatchObject({ status: 'impaired', tolerance: 0 });
    expect(health.groups).toMatchObject([{ tolerance: 0 }, { tolerance: 0 }]);
    const text = healthText(health);
    expect(text).toContain('3 of 3 voters up, 2 of them working; no further failure');
    expect(text).toMatch(/^3 .* - +has another history$/m);
    expect(stopVerdict(health, health.nodes[1])).toMatchObject({ code: 'twoHistories' });
  });

  const expired = { use: 'own', subject: 'db3', daysLeft: -1, isOverdue: true } as const;
  const peers = viewOf(3).peers.map((peer) => ({ ...peer, connected: false }));
  const repair = { cause: 'emptyDisk', phase: 'copying', message: '' } as const;

  test.each([
    [['nodeLeaderless'], LEADERLESS],
    [['nodeCatchingUp'], { mode: null, isCatchingUp: true }],
    [['repairing'], { ...LEADERLESS, repair }],
    [['nodeUnresponsive'], { ...LEADERLESS, peers, isConsensusSilent: true }],
    [['linkDown', 'linkDown'], { ...LEADERLESS, peers }],
    [['certificateExpired'], { ...LEADERLESS, peers, expiring: [expired] }],
  ] as const)('%s', async (codes, view) => {
    expect(codesIn(await healthOf(withThird(view)))).toEqual(codes);
  });

  test('but not a fault of its own', async () => {
    const answers = answersOf({
      groups: GROUPS,
      change: ({ name }, node) => node === 3 && name === 'b' && { state: 'noPort' },
    });
    const third = { ...answers[2], ...answerOf(3, LEADERLESS) };
    expect((await healthOf(answers.with(2, third))).problems).toMatchObject([
      { code: 'nodeLeaderless' },
      { code: 'replicaNotServing', groups: ['b'], node: 3, reasonCode: 'portInUse' },
    ]);
  });

  test('without a quorum, and names only the groups that need other nodes', async () => {
    const [first, ...others] = answersOf({ groups: { ...GROUPS, solo: [3] }, down: [2, 3] });
    const alone = { ...first, ...answerOf(1, { ...LEADERLESS, peers: first!.view!.peers }) };
    expect((await healthOf([alone, ...others])).problems).toMatchObject([
      { code: 'noQuorum', missing: 1, silent: [{ node: 2 }, { node: 3 }] },
      { code: 'groupNoQuorum', groups: ['solo'] },
    ]);
  });
});

test('a problem is worded for its product', () => {
  const finding = {
    code: 'replicaLags',
    kind: 'sqlite',
    groups: ['node 2'],
    groupCount: 1,
  } as const;
  expect(worded({ ...finding, node: 2 }, new Voice('embedded', { 2: 'web-1' })).what).toBe(
    'database "node 2": replica web-1 lags',
  );
});

test('the metrics count the problems that one node sees', async () => {
  const { view, groups } = answersOf({ groups: { ...GROUPS, solo: [3] }, down: [3] })[0]!;
  const health = await ownHealth({ ...view!, groups: groups! }, undefined, new ScrapeTurns());
  expect(prometheusText(HEALTH_METRICS, health, '').match(/^bellwether.* [1-9]$/gm)).toEqual([
    'bellwether_health_status 2',
    'bellwether_health_problems{code="nodeSilent"} 1',
    'bellwether_health_problems{code="groupNoQuorum"} 1',
  ]);
});

describe("an older release's sentences get codes where they arrive", () => {
  test('in a view', async () => {
    const message = 'the process has no free file descriptor (EMFILE, see ulimit -n)';
    const view = viewOf(3, { repair: { cause: 'diskFull', phase: 'waiting', message } });
    const third = answerFromView(answerOf(3).server, view);
    expect(codesIn(await healthOf([answerOf(1), answerOf(2), third]))).toEqual(['noDescriptors']);
    expect(startingCodeOf('the node is waiting: the disk is full (ENOSPC)')).toBe('diskFull');
  });

  test('in a report', async () => {
    const health = await healthOf(withThird({ mode: null, isCatchingUp: true }));
    const sent = JSON.stringify(health, (key, value: unknown) => {
      return key === 'code' || key === 'reasonCode' ? undefined : value;
    });
    const received = healthWithCodes(JSON.parse(sent) as ClusterHealth);
    expect(received.nodes).toEqual(health.nodes);
    expect(codesIn(received)).toEqual(['other']);
  });
});
