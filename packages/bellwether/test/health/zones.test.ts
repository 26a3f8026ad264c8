import { describe, expect, it } from 'vitest';
import { healthIn } from '../../src/remote/cluster-check/cluster-health.ts';
import { memberListOf } from '../../src/remote/cluster-check/configuration-text.ts';
import { healthText } from '../../src/remote/cluster-check/health-text.ts';
import type { ZoneLayout } from '../../src/remote/cluster-check/zone-layout.ts';
import { zonesReport } from '../../src/remote/cluster-check/zones-report.ts';
import { answerOf, viewOf } from './support.ts';

/** A word a node: its zone or `-`, then `L` for a learner, `0` for priority 0. */
function layoutOf(text: string, replaceDeadAfterMs: number | null = null): ZoneLayout {
  const nodes = text.split(' ').map(([zone = '-', mark], at) => ({
    node: at + 1,
    zone: zone === '-' ? null : zone,
    votes: mark !== 'L',
    mayLead: mark !== '0',
  }));
  return { nodes, replaceDeadAfterMs };
}

describe('zones', () => {
  it.each(['a b c', 'a a b b c', 'a b c0', 'a b c aL aL'])('%s survive the loss of any', (text) => {
    expect(zonesReport(layoutOf(text))).toMatchObject({ survivesZoneLoss: true, advice: [] });
  });

  it.each([
    ['a a b', 'needs voters in three zones'],
    ['a a b c', 'add a voter in another zone'],
    ['a a a b c', 'move a voter from zone a to zone b or c'],
    ['a a b bL cL', 'make node 5 in zone c a voter'],
    ['a b0 c0', 'a priority above 0'],
    ['a b -', 'set zone'],
  ])('%s do not: %s', (text, advice) => {
    expect(zonesReport(layoutOf(text))).toMatchObject({
      survivesZoneLoss: false,
      advice: [{ advice: expect.stringContaining(advice) as string }],
    });
  });

  it('are not mentioned if no node has one', () => {
    expect(zonesReport(layoutOf('- - -'))).toBeNull();
  });

  it('count only nodes that are up', () => {
    const report = zonesReport(layoutOf('a b c aL bL cL', 1_000), { away: [3, 6], leader: 1 });
    expect(report?.zones.map(({ mayFail }) => mayFail)).toEqual([false, false, true]);
    expect(report?.advice).toMatchObject([
      { what: 'no standby would replace a dead voter in zone c' },
    ]);
  });

  it('are shown even if the leader reports none, and the cluster stays healthy', async () => {
    const answers = [answerOf(1), answerOf(2, { layout: layoutOf('b a a') }), answerOf(3)];
    const health = await healthIn({ list: memberListOf(viewOf(1)), answers });
    expect(health.status).toBe('well');
    expect(healthText(health)).toMatch(/^1 +b +10.0.0.1:2181 +leader/m);
    expect(healthText(health)).toContain('make node 2 the leader');
  });
});
