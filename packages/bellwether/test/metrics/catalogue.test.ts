import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { WORK_METRICS } from '../../src/app/handler/work-metrics.ts';
import { DIVERGENCE_METRICS } from '../../src/node/handler/divergences.ts';
import { STANDALONE_METRICS } from '../../src/node/handler/standalone-metrics.ts';
import { GROUP_METRICS, MACHINE_METRICS } from '../../src/node/metrics/group-metrics.ts';
import { HEALTH_METRICS } from '../../src/node/metrics/health-metrics.ts';
import { NODE_METRICS } from '../../src/node/metrics/node-metrics.ts';
import { ZOOKEEPER_GROUP_DETAILS } from '../../src/zookeeper/metrics/zookeeper-group-details.ts';
import {
  SERVICE_METRICS,
  ZOOKEEPER_METRICS,
} from '../../src/zookeeper/metrics/zookeeper-metrics.ts';
import { ROOT } from '../docs/blocks.ts';
import names from './zookeeper-names.json' with { type: 'json' };

const { gauge, gaugeOfLeader, counter, ...summaries } = names;
const TYPES = {
  gauge: [...gauge, ...gaugeOfLeader],
  counter,
  summary: Object.values(summaries).flat(),
} as const;

describe('the metrics that public ZooKeeper dashboards and alerts query', () => {
  it('are 121 names', () => {
    expect(Object.values(TYPES).flat()).toHaveLength(121);
  });

  it.each(['gauge', 'counter', 'summary'] as const)('include each %s', (type) => {
    const ours = ZOOKEEPER_METRICS.filter((metric) => metric.type === type);
    const told = new Set(ours.map(({ name }) => name));
    expect(TYPES[type].filter((name) => !told.has(name))).toEqual([]);
  });
});

it('every metric is in the metrics reference', () => {
  const page = readFileSync(join(ROOT, 'docs', 'reference', 'metrics.md'), 'utf8');
  const ofGroups = [
    ...GROUP_METRICS,
    ...MACHINE_METRICS,
    ...STANDALONE_METRICS,
    ...DIVERGENCE_METRICS,
    ...ZOOKEEPER_GROUP_DETAILS,
  ];
  const all = [
    ...ZOOKEEPER_METRICS,
    ...NODE_METRICS,
    ...HEALTH_METRICS,
    ...SERVICE_METRICS,
    ...WORK_METRICS,
    ...ofGroups,
  ].map(({ name }) => name);
  expect(all.filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
});
