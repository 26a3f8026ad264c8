import { refusalOfMembers } from '@bellwether/cluster/internal';
import { describe, expect, it } from 'vitest';
import type { ClusterHealth } from '../../src/remote/cluster-check/cluster-health.ts';
import { healthText } from '../../src/remote/cluster-check/health-text.ts';
import { restartObstacle } from '../../src/remote/cluster-check/resize-verdict.ts';
import { stopVerdict } from '../../src/remote/cluster-check/stop-verdict.ts';
import { zonesReport } from '../../src/remote/cluster-check/zones-report.ts';
import type { GroupReport } from '../../src/remote/reports/group-report.ts';
import type { NodeView, WitnessReport } from '../../src/remote/reports/node-view.ts';
import { answersOf, healthOf } from './group-support.ts';
import { answerOf, configurationOf, silence } from './support.ts';

const ARMED = { isArmed: true } as const;
const FORBIDDEN = { problem: 'the witness (lease) cannot be used: 403' };
const STALE = { refusal: 'node 1 has continued alone, and may have later writes' };

/** One of two nodes, with a named group that is in the same state as the default group. */
function one(id: number, report: Partial<WitnessReport> | null, change: Partial<NodeView> = {}) {
  const { voters = [1, 2], leader = 1 } = change;
  const group: GroupReport = {
    name: 'solr',
    nodes: [1, 2],
    servers: 'a:1,b:1',
    state: leader === null ? 'noLeader' : 'serving',
    leader,
    sessions: 0,
    replica: { term: 1, applied: 1, voters, ...report },
  };
  const witness = report && { witness: { description: 'lease', ...report } };
  const view = { configuration: configurationOf([1, 2]), voters, peers: [], ...witness, ...change };
  return { ...answerOf(id, view), groups: [group] };
}

const stopOf = (health: ClusterHealth, id: number) => stopVerdict(health, health.nodes[id - 1]);

describe('two voters with a witness', () => {
  it('tolerate one failure, so either may stop', async () => {
    const health = await healthOf([one(1, ARMED), one(2, ARMED)]);
    expect(health).toMatchObject({ status: 'well', tolerance: 1, groups: [{ tolerance: 1 }] });
    expect(healthText(health)).toContain('witness (lease): usable; either voter can continue');
    expect([1, 2].map((id) => stopOf(health, id).canStop)).toEqual([true, true]);
    expect(restartObstacle(health, [1, 2], undefined)).toBeUndefined();
  });

  it('have one copy after a takeover, whose node must not stop', async () => {
    const health = await healthOf([one(1, {}, { voters: [1] }), silence(2)]);
    expect(health).toMatchObject({ status: 'impaired', groups: [{ state: 'degraded' }] });
    expect(healthText(health)).toContain('! one copy is left: node 1 acknowledges writes alone');
    expect(healthText(health)).not.toContain('quorum');
    expect(stopOf(health, 1)).toMatchObject({ advice: 'wait until node 2 is up and votes' });
    expect(restartObstacle(health, [1, 2], undefined)).toBeUndefined();
  });

  it('wait for a named group to regain its second voter, even if small groups may be down', async () => {
    const { groups } = one(1, {}, { voters: [1] });
    const health = await healthOf([1, 2].map((id) => ({ ...one(id, ARMED), groups })));
    const verdict = stopVerdict(health, health.nodes[0], undefined, true);
    expect(verdict.reason).toBe('group solr: it has the only copy');
    expect(verdict.isPermanent).toBeUndefined();
  });

  it('are degraded while it is unusable, but can be restarted to correct that', async () => {
    const health = await healthOf([one(1, FORBIDDEN), one(2, FORBIDDEN)]);
    expect(health).toMatchObject({ status: 'impaired', tolerance: 0, witness: FORBIDDEN });
    expect(health.problems).toMatchObject([{ what: `on nodes 1, 2, ${FORBIDDEN.problem}` }]);
    expect(stopOf(health, 2).reason).toBe(FORBIDDEN.problem);
    expect(restartObstacle(health, [1, 2], undefined)).toBeUndefined();
  });

  it('name a voter that lacks it', async () => {
    const { problems } = await healthOf([one(1, {}), one(2, null)]);
    expect(problems).toMatchObject([{ what: expect.stringMatching(/^node 2 has no witness/) }]);
  });

  it('say first why the stale one waits', async () => {
    const health = await healthOf([silence(1), one(2, STALE, { mode: null, leader: null })]);
    const what = `node 2 may not lead: ${STALE.refusal}`;
    expect(health).toMatchObject({ status: 'down', groups: [{ refusal: what }] });
    expect(health.problems[0]).toMatchObject({
      code: 'witnessRefuses',
      what,
      advice: expect.stringContaining('#when-a-replica'),
    });
  });

  it('do not blame the network when both have old disks', async () => {
    const old = [1, 2].map((id) =>
      one(id, { ...STALE, refusal: 'later writes' }, { mode: null, leader: null }),
    );
    const text = JSON.stringify((await healthOf(old)).problems);
    expect(text).toContain('node 1 may not lead: later writes');
    expect(text).not.toContain('peer connections');
  });

  it.each([
    ['a', 'b', 'armed', true, 0],
    ['a', 'b', 'unarmed', false, 0],
    ['a', 'a', 'armed', false, 1],
  ] as const)('in zones %s and %s, %s, survive a zone: %s', (a, b, witness, survives, notes) => {
    const nodes = [a, b].map((zone, node) => ({ node, zone, votes: true, mayLead: true }));
    const report = zonesReport({ nodes, witness, replaceDeadAfterMs: null });
    expect([report?.survivesZoneLoss, report?.advice.length]).toEqual([survives, notes]);
  });
});

describe('a group on two other nodes, of which one is down', () => {
  it('is not reported as down by a node with a witness', async () => {
    const answer = answersOf({ groups: { solr: [2, 3] }, down: [3] })[0]!;
    const view = { ...answer.view!, witness: { description: 'lease' } };
    expect((await healthOf([answer])).groups?.[0]?.state).toBe('down');
    expect((await healthOf([{ ...answer, view }])).groups?.[0]?.state).toBe('unknown');
  });

  it('can lose that member, but not the other', () => {
    const group = { name: 'solr', nodes: [2, 3], up: [1, 2], hasWitness: true };
    const voters = (...ids: number[]) => ids.map((id) => ({ id, role: 'voter' as const }));
    expect(refusalOfMembers([group], voters(1, 2, 3), voters(1, 2))).toBeUndefined();
    expect(refusalOfMembers([group], voters(1, 2, 3), voters(1, 3))?.reason).toBe('noQuorum');
  });
});
