/* The dashboard's list of named groups. */
import { byCodeUnits } from '../../common/first-items.ts';
import type { GroupHealth } from '../../remote/cluster-check/group-health.ts';
import { DASHBOARD_LIMITS } from './limits.ts';

/** The groups as one health check found them. */
export interface GroupsSeen {
  /** By the monotonic clock. */
  readonly atMs: number;
  readonly groups: readonly GroupHealth[];
}

export interface GroupRow extends GroupHealth {
  /** Log entries a second between the last two checks; null until there are two. */
  readonly writesPerSecond: number | null;
}

export interface GroupsQuery {
  /** Part of the name, in any letter case. */
  readonly text: string;
  /** A key of ORDERS; anything else sorts by state. */
  readonly order: string;
  readonly offset: number;
}

export interface GroupsPage {
  /** Of all groups, regardless of the filter. */
  readonly counts: Readonly<Record<GroupHealth['state'], number>>;
  /** The number of groups that match the filter. */
  readonly matching: number;
  /** The position of the first row among them. */
  readonly offset: number;
  readonly pageSize: number;
  readonly groups: readonly GroupRow[];
}

const STATES: readonly GroupHealth['state'][] = ['down', 'degraded', 'unknown', 'healthy'];

/** Lowest first. Rows of equal rank are sorted by name. */
const ORDERS = new Map<string, (row: GroupRow) => number>([
  ['name', () => 0],
  ['writes', ({ writesPerSecond }) => -(writesPerSecond ?? 0)],
  ['sessions', ({ sessions }) => -(sessions ?? 0)],
]);
const rankByState = ({ state }: GroupRow): number => STATES.indexOf(state);

/** @returns the rows by name */
export function groupRows(newest: GroupsSeen, previous: GroupsSeen | undefined): GroupRow[] {
  const elapsedMs = newest.atMs - (previous?.atMs ?? -Infinity);
  const isComparable = elapsedMs > 0 && elapsedMs <= DASHBOARD_LIMITS.groupsAgeMsMax;
  const earlier = new Map(isComparable ? previous?.groups.map((it) => [it.name, it.applied]) : []);
  const rows = newest.groups.map((group): GroupRow => {
    const entries = (group.applied ?? NaN) - (earlier.get(group.name) ?? NaN);
    return { ...group, writesPerSecond: entries >= 0 ? (entries * 1_000) / elapsedMs : null };
  });
  return sortedByName(rows, ({ name }) => name);
}

/** Ignores letter case, and puts `shard-2` before `shard-10`. */
export function sortedByName<Item>(items: Iterable<Item>, nameOf: (item: Item) => string): Item[] {
  const keyOf = (name: string): string =>
    name.toLowerCase().replaceAll(/\d+/g, (digits) => digits.padStart(10, '0'));
  return Array.from(items, (item) => ({ item, key: keyOf(nameOf(item)) }))
    .sort((a, b) => byCodeUnits(a.key, b.key))
    .map(({ item }) => item);
}

/** @param rows by name */
export function groupsPage(rows: readonly GroupRow[], query: GroupsQuery): GroupsPage {
  const counts = { healthy: 0, degraded: 0, down: 0, unknown: 0 };
  for (const { state } of rows) counts[state]++;
  const text = query.text.toLowerCase();
  const rank = ORDERS.get(query.order) ?? rankByState;
  const found = rows.filter(({ name }) => name.toLowerCase().includes(text));
  found.sort((a, b) => rank(a) - rank(b));
  const pageSize = DASHBOARD_LIMITS.groupsPerPage;
  const offset = query.offset < found.length ? query.offset : 0;
  const groups = found.slice(offset, offset + pageSize);
  return { counts, matching: found.length, offset, pageSize, groups };
}
