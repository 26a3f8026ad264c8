import { groupDetailsText, type Groups } from '../../node/metrics/group-details.ts';
import { counter, type Metric } from '../../node/metrics/metric.ts';
import type { MetricsText } from '../../node/metrics/metrics-server.ts';
import { prometheusText } from '../../node/metrics/prometheus-text.ts';
import type { Replica } from '../../node/replica.ts';
import type { Inspection } from '../reports/inspection.ts';
import type { ServerReport } from '../reports/server-report.ts';
import {
  monitoredCounter,
  monitoredGauge,
  type MonitoredMetric,
  totals,
} from './monitored-metric.ts';
import { ZOOKEEPER_COUNTERS } from './zookeeper-counters.ts';
import { ZOOKEEPER_GAUGES } from './zookeeper-gauges.ts';
import { type InspectedService, ZOOKEEPER_GROUP_DETAILS } from './zookeeper-group-details.ts';
import { ZOOKEEPER_SUMMARIES } from './zookeeper-summaries.ts';

export const NO_SUCH_PART = 'always 0: Bellwether has no such component';

/** Counters of ZooKeeper's watch cleaner, response caches, connection throttle and the like. */
const ABSENT_COUNTERS = [
  'add_dead_watcher_stall_time',
  'dead_watchers_cleared',
  'dead_watchers_queued',
  'ensemble_auth_fail',
  'ensemble_auth_skip',
  'ensemble_auth_success',
  'insecure_admin_count',
  'quit_leading_due_to_disloyal_voter',
  'response_packet_cache_hits',
  'response_packet_cache_misses',
  'response_packet_get_children_cache_hits',
  'response_packet_get_children_cache_misses',
  'throttled_ops',
  'tls_handshake_exceeded',
  'unrecoverable_error_count',
];

const ABSENT_SUMMARIES = [
  'connection_token_deficit',
  'dead_watchers_cleaner_latency',
  'om_commit_process_time_ms',
  'om_proposal_process_time_ms',
  'time_waiting_empty_pool_in_commit_processor_read_ms',
];

/**
 * Metrics of ZooKeeper's components that have no counterpart here. Dashboards query them, and get
 * 0.
 */
const ABSENT_PARTS: readonly MonitoredMetric[] = [
  monitoredGauge('connection_drop_probability', NO_SUCH_PART, () => 0, 'fraction'),
  monitoredGauge('non_mtls_local_conn_count', NO_SUCH_PART, () => 0),
  monitoredGauge('non_mtls_remote_conn_count', NO_SUCH_PART, () => 0),
  ...ABSENT_COUNTERS.map((name) => monitoredCounter(name, NO_SUCH_PART, () => 0)),
  ...ABSENT_SUMMARIES.map((name) => totals(name, NO_SUCH_PART, () => ({ count: 0, sum: 0 }))),
];

/**
 * With ZooKeeper's names and types, and without a prefix, as its Prometheus provider writes them.
 */
export const ZOOKEEPER_METRICS: readonly MonitoredMetric[] = [
  ...ZOOKEEPER_GAUGES,
  ...ZOOKEEPER_COUNTERS,
  ...ZOOKEEPER_SUMMARIES,
  ...ABSENT_PARTS,
];

/** The service's metrics that ZooKeeper does not have. */
export const SERVICE_METRICS: readonly Metric<ServerReport>[] = [
  counter(
    'bellwether_connections_rejected_total',
    'connections rejected by a connection limit',
    ({ stats }) => stats.connectionsRejected,
  ),
  counter(
    'bellwether_clients_spread_total',
    'clients moved because the node had far more than its share',
    ({ stats }) => stats.clientsSpread,
  ),
  counter(
    'bellwether_connections_shed_total',
    'clients moved by shed_connections',
    ({ stats }) => stats.connectionsShed,
  ),
  counter(
    'bellwether_state_mismatches_total',
    "how often the state here was found to differ from another node's",
    ({ stats }) => stats.digestMismatches,
  ),
];

/** @param inspection the default group's */
export function zookeeperMetricsText(
  inspection: Inspection,
  groups: Groups<Replica<InspectedService>>,
): MetricsText {
  const detailsText = groupDetailsText(groups, ZOOKEEPER_GROUP_DETAILS);
  return async (node, prefix, scrape) => {
    const report = inspection.report(node);
    return (
      prometheusText(ZOOKEEPER_METRICS, report, prefix) +
      prometheusText(SERVICE_METRICS, report, '') +
      (await detailsText(scrape))
    );
  };
}
