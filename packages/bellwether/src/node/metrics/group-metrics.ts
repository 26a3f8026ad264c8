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

/** Of each named group that lives on the node. All other metrics are of the one without a name. */
export const GROUP_METRICS: readonly Metric[] = [
  ofGroups('bellwether_group_is_leader', 'gauge', '1 on the node that leads the group', 'isLeader'),
  ofGroups('bellwether_group_is_serving', 'gauge', '1 while the group serves here', 'isServing'),
  ofGroups('bellwether_group_sessions', 'gauge', 'sessions of the group', 'sessions'),
  ofGroups('bellwether_group_commits_total', 'counter', 'writes applied to the group', 'commits'),
];
