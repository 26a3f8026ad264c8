/* Shows the committed items that have not reached their queues, as this replica last found them. */
import type { OutboxBacklog } from '@bellwether/cluster/internal';
import type { Metric } from '../../node/metrics/metric.ts';
import type { AppGroups } from './app-groups.ts';

const backlogsOf = (groups: AppGroups | undefined) =>
  (groups?.all ?? []).flatMap(({ name, features }) =>
    (features?.outbox?.backlogs() ?? []).map((backlog) => ({ ...backlog, group: name })),
  );

const byQueue = (
  name: string,
  help: string,
  valueOf: (backlog: OutboxBacklog) => number,
): Metric<AppGroups> => ({
  name,
  type: 'gauge',
  help,
  samples: (groups) =>
    backlogsOf(groups).map((it) => ({
      labels: { group: it.group, queue: it.queue },
      value: valueOf(it),
    })),
});

export const OUTBOX_METRICS: readonly Metric<AppGroups>[] = [
  byQueue(
    'bellwether_outbox_items',
    'items of committed transactions that have not reached their queue',
    (it) => it.items,
  ),
  byQueue(
    'bellwether_outbox_oldest_age_seconds',
    'time since the put of the oldest such item; 0 if there is none',
    (it) => it.oldestAgeMs / 1_000,
  ),
];

/** They are notes, because the cluster works, and a restart would not help. */
export const outboxNotes = (groups: AppGroups | undefined): readonly string[] =>
  backlogsOf(groups).flatMap(({ problem }) => problem ?? []);
