/* The state of the named groups: totals over all of them, and series for a bounded number. */
import type { GroupHealth } from '../../remote/cluster-check/group-health.ts';
import { METRICS_LIMITS } from '../limits.ts';
import type { MetricsConfig } from '../node-config.ts';
import type { GroupFigures } from '../reports/node-report.ts';
import { gauge, type Metric } from './metric.ts';

/** The groups at one scrape. */
export interface GroupsReport {
  /** The groups that are assigned to this node. */
  readonly replicas: readonly GroupFigures[];
  /** All groups of the cluster; undefined while this node cannot judge them. */
  readonly quorums: readonly GroupHealth[] | undefined;
}

/** `shown`: the groups that have their own series. */
type Selection = GroupsReport & { readonly shown: GroupsReport };

const STATES: readonly GroupHealth['state'][] = ['healthy', 'degraded', 'down', 'unknown'];

/**
 * Selects the oldest groups, which are the same on every node, and those that alerts must name.
 *
 * @param names all groups of the cluster, in order of creation
 */
export function selectGroups(
  report: GroupsReport,
  names: readonly string[],
  { groupsMax, otherGroups }: Pick<MetricsConfig, 'groupsMax' | 'otherGroups'>,
): Selection {
  const { replicas, quorums } = report;
  const selected = new Set(names.slice(0, groupsMax));
  const sizeMax = selected.size + METRICS_LIMITS.unhealthyGroupsMax;
  const worstFirst = [
    ...(quorums ?? []).filter(({ state }) => state === 'down'),
    ...replicas.filter(({ isServing }) => !isServing),
    ...(quorums ?? []).filter(({ state }) => state === 'degraded'),
  ];
  for (const { name } of worstFirst) if (selected.size < sizeMax) selected.add(name);
  const isSelected = ({ name }: { readonly name: string }): boolean => selected.has(name);
  const shown = {
    replicas: otherGroups === 'basic' ? replicas : replicas.filter(isSelected),
    // Only a replica that opens an application's group knows its members.
    quorums: quorums?.filter((group) => isSelected(group) && !(group.kind && group.voters === 0)),
  };
  return { ...report, shown };
}

const ofReplicas = (
  name: string,
  type: 'gauge' | 'counter',
  help: string,
  field: Exclude<keyof GroupFigures, 'name' | 'repair' | 'repairs'>,
): Metric<Selection> => ({
  name,
  type,
  help,
  samples: ({ shown }) =>
    shown.replicas
      .filter((group) => group[field] !== undefined)
      .map((group) => ({ labels: { group: group.name }, value: Number(group[field]) })),
});

const ofQuorums = (
  name: string,
  help: string,
  valueOf: (group: GroupHealth) => number | boolean,
): Metric<Selection> => ({
  name,
  type: 'gauge',
  help,
  samples: ({ shown: { quorums = [] } }) =>
    quorums.map((group) => ({ labels: { group: group.name }, value: Number(valueOf(group)) })),
});

/**
 * Named groups have their own metric names. A `group` label on the default group's metrics would
 * change the result of queries such as `sum(bellwether_is_leader)`.
 */
export const GROUP_METRICS: readonly Metric<Selection>[] = [
  {
    name: 'bellwether_groups',
    type: 'gauge',
    help: 'named groups of the cluster, by their state as this node sees it',
    samples: ({ quorums }) =>
      (quorums === undefined ? [] : STATES).map((state) => ({
        labels: { state },
        value: quorums!.filter((group) => group.state === state).length,
      })),
  },
  gauge<Selection>('bellwether_groups_led', 'named groups that this node leads', (report) => {
    return report.replicas.filter(({ isLeader }) => isLeader).length;
  }),
  gauge<Selection>(
    'bellwether_groups_not_serving',
    'named groups that are assigned to this node and do not serve here',
    ({ replicas }) => replicas.filter(({ isServing }) => !isServing).length,
  ),
  ofQuorums('bellwether_group_is_down', '1 while the group accepts no writes', ({ state }) => {
    return state === 'down';
  }),
  ofQuorums('bellwether_group_is_degraded', '1 while a member is missing or lags', ({ state }) => {
    return state === 'degraded';
  }),
  ofQuorums(
    'bellwether_group_failures_tolerated',
    'further failures of voters that the group survives; negative without a quorum',
    ({ tolerance }) => tolerance,
  ),
  ofReplicas('bellwether_group_is_leader', 'gauge', '1 on the leader of the group', 'isLeader'),
  ofReplicas('bellwether_group_is_serving', 'gauge', '1 while the group serves here', 'isServing'),
  ofReplicas('bellwether_group_sessions', 'gauge', 'sessions of the group', 'sessions'),
  ofReplicas('bellwether_group_commits_total', 'counter', 'writes applied to the group', 'commits'),
];

export const DATABASE_BYTES = [
  'bellwether_database_bytes',
  "size of the database's files",
] as const;

/** The further metrics of named groups that are databases or state machines. */
export const MACHINE_METRICS: readonly Metric<Selection>[] = [
  ofReplicas('bellwether_group_voters', 'gauge', 'voters of the group', 'voters'),
  ofReplicas(
    'bellwether_group_voters_wanted',
    'gauge',
    "voters that give the group the application's minimum of copies",
    'votersWanted',
  ),
  ofReplicas('bellwether_group_log_bytes', 'gauge', 'bytes of the log on disk', 'logBytes'),
  ofReplicas(DATABASE_BYTES[0], 'gauge', DATABASE_BYTES[1], 'databaseBytes'),
  {
    name: 'bellwether_group_repairs_total',
    type: 'counter',
    help: 'repairs of the group that were begun here',
    samples: ({ shown }) =>
      shown.replicas.map(({ name, repairs = {} }) => ({
        labels: { group: name },
        value: Object.values<number>(repairs).reduce((sum, count) => sum + count, 0),
      })),
  },
];
