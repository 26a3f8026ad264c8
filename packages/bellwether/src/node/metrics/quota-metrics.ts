import type { Metric } from './metric.ts';

const byResource = (
  name: string,
  type: Metric['type'],
  help: string,
  field: 'used' | 'max' | 'refusals',
): Metric => ({
  name,
  type,
  help,
  samples: ({ resources }) =>
    resources.report().map((it) => ({ labels: { resource: it.resource }, value: it[field] })),
});

export const QUOTA_METRICS: readonly Metric[] = [
  byResource('bellwether_quota_used', 'gauge', 'use of a resource by all groups', 'used'),
  byResource('bellwether_quota_max', 'gauge', 'limit of a resource', 'max'),
  byResource(
    'bellwether_quota_refusals_total',
    'counter',
    'requests and connections refused at the limit of a resource',
    'refusals',
  ),
];
