import { failoverValues } from '../../node/reports/failover-report.ts';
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
 * What `mntr` tells, and the admin server's `monitor`: all that Prometheus is told under
 * ZooKeeper's names, and what has only ever been told here.
 */
export function monitorValues(report: ServerReport): readonly MonitorValue[] {
  const { version, mode, stats, learners, certificateDaysLeft: days, failovers } = report;
  const state = mode && PEER_STATES[mode];
  return [
    ['version', version],
    ['server_state', mode ?? 'null'],
    ...(state === undefined ? [] : ([['peer_state', state]] as const)),
    ...ZOOKEEPER_METRICS.flatMap((metric) => metric.monitored(report)),
    ['large_responses_refused', stats.repliesTooLong],
    ...(learners === undefined ? [] : ([['followers', learners.followers]] as const)),
    ...(days === undefined ? [] : ([['certificate_days_left', days]] as const)),
    ...(failovers === undefined ? [] : failoverValues(failovers)),
  ];
}
