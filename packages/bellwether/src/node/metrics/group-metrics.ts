import type { GroupFigures } from '../reports/node-report.ts';
import type { Metric } from './metric.ts';

const ofGroups = (
  name: string,
  type: 'gauge' | 'counter',
  help: string,
  field: Exclude<keyof GroupFigures, 'name'>,
): Metric => ({
  name,
  type,
  help,
  samples: ({ groups }) =>
    groups.map((group) => ({ labels: { group: group.name }, value: Number(group[field]) })),
});

/** One series per named group on this node. All other metrics describe the default group. */
export const GROUP_METRICS: readonly Metric[] = [
  ofGroups('bellwether_group_is_leader', 'gauge', '1 on the leader of the group', 'isLeader'),
  ofGroups('bellwether_group_is_serving', 'gauge', '1 while the group serves here', 'isServing'),
  ofGroups('bellwether_group_sessions', 'gauge', 'sessions of the group', 'sessions'),
  ofGroups('bellwether_group_commits_total', 'counter', 'writes applied to the group', 'commits'),
];
