import { describe, expect, it } from 'vitest';
import { METRICS_DEFAULT } from '../../src/config/defaults.ts';
import { groupCounter, groupGauge } from '../../src/node/metrics/group-details.ts';
import { GROUP_METRICS, selectGroups } from '../../src/node/metrics/group-metrics.ts';
import { judgeGroups } from '../../src/node/metrics/group-quorums.ts';
import { prometheusText } from '../../src/node/metrics/prometheus-text.ts';
import type { MetricsConfig } from '../../src/node/node-config.ts';
import { answersOf, type Imagined } from '../health/group-support.ts';

const manyGroups = (count: number): Imagined['groups'] =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`g${at}`, 'all'] as const));

/** The series of node 1, and how often it yielded to the event loop. */
async function scrape(cluster: Imagined, config: Partial<MetricsConfig> = {}) {
  const { view, groups = [] } = answersOf(cluster)[0]!;
  let pauses = 0;
  const quorums = await judgeGroups({ ...view!, groups }, async () => void (pauses += 1));
  const replicas = groups
    .filter(({ state }) => state !== 'elsewhere')
    .map(({ name, state, leader }) => {
      return {
        name,
        isLeader: leader === 1,
        isServing: state === 'serving',
        sessions: 4,
        commits: 7,
      };
    });
  const names = groups.map(({ name }) => name);
  const selection = selectGroups({ replicas, quorums }, names, { ...METRICS_DEFAULT, ...config });
  const lines = prometheusText(GROUP_METRICS, selection, '').split('\n');
  return { lines: lines.filter((line) => line.startsWith('bellwether_')), pauses };
}

describe('the metrics of groups', () => {
  it('report a group that ran only on a failed node', async () => {
    const { lines } = await scrape({ groups: { wide: 'all', solo: [3], other: [2] }, down: [3] });
    expect(lines.filter((line) => /_groups|_is_down|_tolerated/.test(line))).toEqual([
      'bellwether_groups{state="healthy"} 0',
      'bellwether_groups{state="degraded"} 1',
      'bellwether_groups{state="down"} 1',
      'bellwether_groups{state="unknown"} 1',
      'bellwether_groups_led 1',
      'bellwether_groups_not_serving 0',
      'bellwether_group_is_down{group="wide"} 0',
      'bellwether_group_is_down{group="solo"} 1',
      'bellwether_group_is_down{group="other"} 0',
      'bellwether_group_failures_tolerated{group="wide"} 0',
      'bellwether_group_failures_tolerated{group="solo"} -1',
      'bellwether_group_failures_tolerated{group="other"} 0',
    ]);
  });

  it('judge no group on a node without a leader', async () => {
    const { view, groups } = answersOf({ groups: { solo: [3] }, down: [2, 3] })[0]!;
    const cutOff = { ...view!, mode: null, leader: null, groups: groups! };
    expect(await judgeGroups(cutOff, () => Promise.resolve())).toBeUndefined();
  });

  it('keep the basic series of every group by default', async () => {
    const { lines } = await scrape({ groups: manyGroups(1_000) });
    expect(lines.filter((line) => line.includes('"g999"'))).toEqual([
      'bellwether_group_is_leader{group="g999"} 1',
      'bellwether_group_is_serving{group="g999"} 1',
      'bellwether_group_sessions{group="g999"} 4',
      'bellwether_group_commits_total{group="g999"} 7',
    ]);
    expect(lines).toHaveLength(6 + 3 * 100 + 4 * 1_000);
  });

  it('name the newest of 10,000 groups if it is down, within the limit of series', async () => {
    const groups = { ...manyGroups(9_999), last: [3] };
    const { lines, pauses } = await scrape({ groups, down: [3] }, { otherGroups: 'none' });
    expect(lines).toContain('bellwether_group_is_down{group="last"} 1');
    expect(lines).toContain('bellwether_groups{state="degraded"} 9999');
    expect(lines).toHaveLength(6 + 3 * 200 + 4 * 199);
    expect(pauses).toBe(40);
  });
});

describe('the series of the groups beyond the limit', () => {
  const valueOf = ({ value }: { value: number }): number => value;

  it('combine gauges', () => {
    const replicas = [{ value: 2 }, { value: 5 }];
    expect(groupGauge('a', '', valueOf).combiner!()(replicas)).toBe(7);
    expect(groupGauge('a', '', valueOf, Math.max).combiner!()(replicas)).toBe(5);
  });

  it('count on when a group is removed or reset', () => {
    const total = groupCounter('a', '', valueOf).combiner!();
    const [stays, goes] = [{ value: 2 }, { value: 5 }];
    expect(total([stays, goes])).toBe(7);
    expect(total([stays])).toBe(7);
    stays.value = 4;
    expect(total([stays])).toBe(9);
    stays.value = 1;
    expect(total([stays])).toBe(10);
  });
});
