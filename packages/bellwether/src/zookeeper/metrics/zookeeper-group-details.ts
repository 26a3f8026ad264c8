import type { Summary } from '@bellwether/basics';
import {
  groupCounter,
  type GroupDetail,
  groupGauge,
  REPLICA_DETAILS,
} from '../../node/metrics/group-details.ts';
import { secondsOf } from '../../node/metrics/metric.ts';
import type { ProtocolService } from '../../node/protocol-service.ts';
import type { Replica } from '../../node/replica.ts';
import type { ServerStats } from '../connections/server-stats.ts';
import type { Inspection } from '../reports/inspection.ts';

export type InspectedService = ProtocolService & { readonly inspection: Inspection };

type Detail = GroupDetail<Replica<InspectedService>>;

const ofTree = (
  name: string,
  help: string,
  valueOf: (tree: Inspection['coordinator']) => number,
): Detail => groupGauge(name, help, ({ service }) => valueOf(service.inspection.coordinator));

const ofStats = (name: string, help: string, valueOf: (stats: ServerStats) => number): Detail =>
  groupCounter(name, help, ({ service }) => valueOf(service.inspection.stats));

const latency = (name: string, help: string, msOf: (stats: ServerStats) => Summary): Detail => ({
  name,
  type: 'summary',
  help,
  samples: ({ service }, labels) => secondsOf(msOf(service.inspection.stats).measured, labels),
});

/** The details of a named group that serves ZooKeeper's protocol. */
export const ZOOKEEPER_GROUP_DETAILS: readonly Detail[] = [
  ...REPLICA_DETAILS,
  ofTree('bellwether_group_znodes', 'znodes', (tree) => tree.znodeCount),
  ofTree('bellwether_group_data_bytes', 'bytes of all paths and data', (tree) => {
    return tree.approximateDataSize;
  }),
  ofTree('bellwether_group_watches', 'watches of this node', (tree) => tree.watches.watchCount),
  ofStats('bellwether_group_requests_total', 'requests of clients', (s) => s.packetsReceived),
  ofStats('bellwether_group_sessions_expired_total', 'expired sessions', (s) => s.sessionsExpired),
  ofStats(
    'bellwether_group_connections_rejected_total',
    'connections rejected by a connection limit',
    (stats) => stats.connectionsRejected,
  ),
  ofStats(
    'bellwether_group_state_mismatches_total',
    "how often the state here was found to differ from another node's",
    (stats) => stats.digestMismatches,
  ),
  latency('bellwether_group_read_latency_seconds', 'latency of reads', (s) => s.readLatencyMs),
  latency('bellwether_group_write_latency_seconds', 'latency of writes', (s) => s.updateLatencyMs),
];
