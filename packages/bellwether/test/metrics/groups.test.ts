import { describe, expect, it } from 'vitest';
import { METRICS_DEFAULT } from '../../src/config/defaults.ts';
import {
  groupCounter,
  groupDetailsText,
  groupGauge,
} from '../../src/node/metrics/group-details.ts';
import { GROUP_METRICS, selectGroups } from '../../src/node/metrics/group-metrics.ts';
import { ownHealth } from '../../src/node/metrics/health-metrics.ts';
import { prometheusText } from '../../src/node/metrics/prometheus-text.ts';
import { ScrapeTurns } from '../../src/node/metrics/scrape-turns.ts';
import type { MetricsConfig } from '../../src/node/node-config.ts';
import { answersOf, type Imagined } from '../health/group-support.ts';

const manyGroups = (count: number): Imagined['groups'] =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`g${at}`, 'all'] as const));

/** The series of node 1. */
async function scrape(cluster: Imagined, config: Partial<MetricsConfig> = {}) {
  const { view, groups = [] } = answersOf(cluster)[0]!;
  const { groups: quorums } = await ownHealth({ ...view!, groups }, undefined, new ScrapeTurns());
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
  return lines.filter((line) => line.startsWith('bellwether_'));
}

describe('the metrics of groups', () => {
  it('report a group that ran only on a failed node', async () => {
    const lines = await scrape({ groups: { wide: 'all', solo: [3], other: [2] }, down: [3] });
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
    expect((await ownHealth(cutOff, undefined, new ScrapeTurns())).groups).toBeUndefined();
  });

  it('keep the basic series of every group by default', async () => {
    const lines = await scrape({ groups: manyGroups(1_000) });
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
    const lines = await scrape({ groups, down: [3] }, { otherGroups: 'none' });
    expect(lines).toContain('bellwether_group_is_down{group="last"} 1');
    expect(lines).toContain('bellwether_groups{state="degraded"} 9999');
    expect(lines).toHaveLength(6 + 3 * 200 + 4 * 199);
  });
});

describe('the details of groups', () => {
  type Replica = { value: number };
  const valueOf = ({ value }: Replica): number => value;

  function detailsOf(values: Record<string, number>) {
    const records = new Map(Object.entries(values).map(([name, value]) => [name, { value }]));
    const text = groupDetailsText({ records, replicaOf: (name) => records.get(name) }, [
      groupGauge('sum', '', valueOf),
      groupGauge('max', '', valueOf, Math.max),
      groupCounter('total', '', valueOf),
    ]);
    const lines = async (groupsMax: number) =>
      (await text({ groupsMax, turns: new ScrapeTurns() })).match(/^\w.*/gm);
    return { records, lines };
  }

  it('combine the groups beyond the limit', async () => {
    const { lines } = detailsOf({ a: 1, b: 5, c: 2 });
    await lines(1);
    expect(await lines(1)).toEqual([
      'sum{group="a"} 1',
      'sum{group="(others)"} 7',
      'max{group="a"} 1',
      'max{group="(others)"} 5',
      'total{group="a"} 1',
      'total{group="(others)"} 7',
    ]);
    expect((await lines(3))?.join()).not.toContain('others');
  });

  it('keep counting when one of those groups is removed or reset', async () => {
    const { records, lines } = detailsOf({ stays: 2, goes: 5 });
    const expectTotal = async (total: number): Promise<void> =>
      expect(await lines(0)).toContain(`total{group="(others)"} ${total}`);
    await expectTotal(7);
    records.delete('goes');
    await expectTotal(7);
    records.get('stays')!.value = 4;
    await expectTotal(9);
    records.get('stays')!.value = 1;
    await expectTotal(10);
  });
});

it('a scrape yields after each long step, until it has waited too long', async () => {
  let nowMs = 0;
  const turns = new ScrapeTurns(() => nowMs);
  const hasYielded: boolean[] = [];
  for (const stepMs of [1, 9, 9, 9, 9]) {
    const doneMs = (nowMs += stepMs);
    const otherWork = setImmediate(() => (nowMs += 1_000));
    await turns.pause();
    clearImmediate(otherWork);
    hasYielded.push(nowMs > doneMs);
  }
  expect(hasYielded).toEqual([false, true, true, true, false]);
  expect(turns.busyMs).toBe(37);
});
