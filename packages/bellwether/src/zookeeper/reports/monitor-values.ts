import type { FailoverReport } from '@bellwether/cluster';
import {
  DURATION_BOUNDS_MS,
  type DurationCounts,
  FAILOVER_PHASES,
} from '@bellwether/cluster/internal';
import { REPORTED_VERSION } from '../../common/release.ts';
import { certificateDaysLeft } from '../../node/reports/node-report.ts';
import { ZOOKEEPER_METRICS } from '../metrics/zookeeper-metrics.ts';
import type { MonitorValue } from './monitor-value.ts';
import type { ServerReport } from './server-report.ts';

const PEER_STATES: Readonly<Partial<Record<NonNullable<ServerReport['mode']>, string>>> = {
  leader: 'leading - broadcast',
  follower: 'following - broadcast',
  observer: 'observing - broadcast',
  'read-only': 'looking',
};

/**
 * The output of `mntr` and of the admin command `monitor`: the Prometheus metrics with ZooKeeper's
 * names, and some values that exist only here.
 */
export function monitorValues(report: ServerReport): readonly MonitorValue[] {
  const { mode, stats, learners, failovers } = report;
  const days = certificateDaysLeft(report);
  const state = mode && PEER_STATES[mode];
  return [
    ['version', REPORTED_VERSION],
    ['server_state', mode ?? 'null'],
    ...(state === undefined ? [] : ([['peer_state', state]] as const)),
    ...ZOOKEEPER_METRICS.flatMap((metric) => metric.monitored(report)),
    ['large_responses_refused', stats.repliesTooLong],
    ...(learners === undefined ? [] : ([['followers', learners.followers]] as const)),
    ...(days === undefined ? [] : ([['certificate_days_left', days]] as const)),
    ...(failovers === undefined ? [] : failoverValues(failovers)),
  ];
}

/** The failover times as summaries in ZooKeeper's form, and the total as a cumulative histogram. */
function failoverValues({ totalMs, phasesMs }: FailoverReport): MonitorValue[] {
  return [
    ...summary('failover_time', totalMs),
    ...FAILOVER_PHASES.flatMap((phase) =>
      summary(`failover_${nameOf(phase)}_time`, phasesMs[phase]),
    ),
    ...histogram('failover_time', totalMs),
  ];
}

/** `catchUp` becomes `catch_up`. */
const nameOf = (phase: string): string => phase.replace(/[A-Z]/g, (c) => `_${c.toLowerCase()}`);

function summary(name: string, { count, sumMs, minMs, maxMs }: DurationCounts): MonitorValue[] {
  return [
    [`avg_${name}`, { fraction: count === 0 ? 0 : sumMs / count }],
    [`min_${name}`, { fraction: minMs }],
    [`max_${name}`, { fraction: maxMs }],
    [`cnt_${name}`, count],
    [`sum_${name}`, { fraction: sumMs }],
  ];
}

function histogram(name: string, { buckets }: DurationCounts): MonitorValue[] {
  let count = 0;
  return buckets.map((inBucket, at) => {
    count += inBucket;
    return [`${name}_le_${DURATION_BOUNDS_MS[at] ?? 'inf'}`, count];
  });
}
