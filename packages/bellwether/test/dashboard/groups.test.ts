import { describe, expect, it } from 'vitest';
import type { GroupHealth } from '../../src/remote/cluster-check/group-health.ts';
import { ClusterWatch } from '../../src/node/dashboard/cluster-watch.ts';
import { groupRows, groupsPage, sortedByName } from '../../src/node/dashboard/groups.ts';

function group(name: string, more: Partial<GroupHealth> = {}): GroupHealth {
  return { name, state: 'healthy', applied: 10, sessions: 0, ...more } as GroupHealth;
}

describe("the dashboard's list of groups", () => {
  it('has a write rate only from two recent checks of the same group', () => {
    const before = { atMs: 0, groups: [group('a'), group('down'), group('recreated')] };
    const groups = [
      group('recreated', { applied: 2 }),
      group('new'),
      group('down', { applied: null }),
      group('a', { applied: 110 }),
    ];
    const rates = (atMs: number) =>
      groupRows({ atMs, groups }, before).map(({ writesPerSecond }) => writesPerSecond);
    expect(rates(2_000)).toEqual([50, null, null, null]);
    expect(rates(3_600_000)).toEqual([null, null, null, null]);
  });

  it('is not mistaken for an empty one when no node reports it', async () => {
    const watch = new ClusterWatch(() => Promise.resolve({ list: undefined, answers: [] }));
    expect(await watch.look()).toBeDefined();
    expect(await watch.groups()).toBeUndefined();
  });

  it('sorts the numbers in names by their values', () => {
    expect(sortedByName(['s-10', 'S-3', 'a', 's-2'], String)).toEqual(['a', 's-2', 'S-3', 's-10']);
  });

  it('pages through 1,000 groups with the problems first, filters and sorts them', () => {
    const groups = Array.from({ length: 1_000 }, (_, at) => group(`g${1_000 + at}`));
    groups[900] = group('g1900', { state: 'down' });
    groups[500] = group('g1500', { state: 'degraded', sessions: 4 });
    const rows = groupRows({ atMs: 0, groups }, undefined);
    const page = (query: object) => groupsPage(rows, { text: '', order: '', offset: 0, ...query });
    const names = (query: object) => page(query).groups.map(({ name }) => name);
    expect(page({}).counts).toEqual({ healthy: 998, degraded: 1, down: 1, unknown: 0 });
    expect(names({}).slice(0, 3)).toEqual(['g1900', 'g1500', 'g1000']);
    expect(names({ order: 'sessions' })[0]).toBe('g1500');
    expect(names({ order: 'name', offset: 950 })).toEqual(groups.slice(950).map((it) => it.name));
    expect(page({ text: 'G190', offset: 50 })).toMatchObject({ matching: 10, offset: 0 });
  });
});
