import { failuresTolerated, type InspectedCluster } from '@bellwether/cluster/internal';
import { DATABASE_BYTES } from '../metrics/group-metrics.ts';
import { counter, gauge, type Metric } from '../metrics/metric.ts';
import { NODE_METRICS } from '../metrics/node-metrics.ts';
import { prometheusText } from '../metrics/prometheus-text.ts';
import { assessedMetrics } from './assessed-metrics.ts';
import type { StandaloneNode } from './standalone-node.ts';
import { DIVERGENCE_METRICS } from './divergences.ts';

interface StandaloneReport {
  readonly isReady: boolean;
  /** Undefined once the node has stopped, because its last status would be misleading. */
  readonly running: InspectedCluster | undefined;
}

export const STANDALONE_METRICS: readonly Metric<StandaloneReport>[] = [
  gauge('bellwether_ready', '1 if this node can serve requests', (it) => Number(it.isReady)),
  gauge('bellwether_voters', 'voters of the cluster', ({ running }) => {
    return running?.status.raft.membership.voters.length;
  }),
  gauge(
    'bellwether_failures_tolerated',
    'further failures of voters that the cluster survives; negative without a majority',
    ({ running }) => running && failuresTolerated(running.status),
  ),
  counter(
    'bellwether_applied_entries_total',
    'log entries applied',
    (it) => it.running?.appliedIndex,
  ),
  gauge(...DATABASE_BYTES, ({ running }) => running?.inspection.database?.bytes()),
];

export async function standaloneMetrics(node: StandaloneNode): Promise<string> {
  const running = node.cluster.failure === undefined ? node.cluster : undefined;
  const isReady = node.problem === undefined;
  const own = prometheusText(STANDALONE_METRICS, { isReady, running }, '');
  if (running === undefined) return own;
  const report = node.defaultGroup.report();
  const text =
    own +
    prometheusText(NODE_METRICS, report, '') +
    prometheusText(DIVERGENCE_METRICS, node.divergences, '');
  return text + (await assessedMetrics(node, report, node.keeper && report.groups));
}
