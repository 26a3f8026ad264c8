import type { ServerReport } from '../reports/server-report.ts';
import { monitoredGauge, type MonitoredMetric } from './monitored-metric.ts';

type OfLeader = NonNullable<ServerReport['learners']>;

/** Dashboards identify the leader by these metrics, so they must be absent on other nodes. */
const ofLeader = (
  name: string,
  help: string,
  valueOf: (learners: OfLeader) => number,
): MonitoredMetric => monitoredGauge(name, help, ({ learners }) => learners && valueOf(learners));

export const ZOOKEEPER_GAUGES: readonly MonitoredMetric[] = [
  monitoredGauge('approximate_data_size', 'bytes of all paths and data', (r) => r.dataBytes),
  monitoredGauge(
    'avg_latency',
    'mean latency of requests in ms',
    (r) => r.stats.latencyMs.mean,
    'fraction',
  ),
  monitoredGauge(
    'min_latency',
    'shortest latency of a request in ms',
    (r) => r.stats.latencyMs.min,
  ),
  monitoredGauge('max_latency', 'longest latency of a request in ms', (r) => r.stats.latencyMs.max),
  monitoredGauge('auth_failed_count', 'logins that were refused', (r) => r.stats.authFailures),
  monitoredGauge('ephemerals_count', 'ephemeral znodes', (r) => r.ephemerals),
  monitoredGauge('global_sessions', 'sessions of the whole cluster', (r) => r.load.sessions),
  monitoredGauge('local_sessions', 'sessions that only this node knows', (r) => r.localSessions),
  monitoredGauge(
    'last_client_response_size',
    'bytes of the last reply',
    (r) => r.stats.replyBytes.last,
  ),
  monitoredGauge(
    'min_client_response_size',
    'bytes of the shortest reply',
    (r) => r.stats.replyBytes.min,
  ),
  monitoredGauge(
    'max_client_response_size',
    'bytes of the longest reply',
    (r) => r.stats.replyBytes.max,
  ),
  monitoredGauge(
    'max_file_descriptor_count',
    'limit on open file descriptors',
    (r) => r.openFilesMax,
  ),
  monitoredGauge('open_file_descriptor_count', 'open file descriptors', (r) => r.openFiles),
  monitoredGauge('num_alive_connections', 'connections of clients', (r) => r.load.connections),
  monitoredGauge('outstanding_requests', 'outstanding requests', (r) => r.load.outstandingRequests),
  monitoredGauge(
    'outstanding_tls_handshake',
    'TLS handshakes under way',
    (r) => r.stats.handshakesPending,
  ),
  monitoredGauge('packets_received', 'requests of clients', (r) => r.stats.packetsReceived),
  monitoredGauge('packets_sent', 'replies and events to clients', (r) => r.stats.packetsSent),
  monitoredGauge('quorum_size', 'voters', (r) => r.quorumSize),
  monitoredGauge('uptime', 'ms since the node began to serve', (r) => r.uptimeMs),
  monitoredGauge('watch_count', 'watches of this node', (r) => r.watches),
  monitoredGauge('znode_count', 'znodes', (r) => r.znodes),
  ofLeader('leader_uptime', 'ms since this node became the leader', (l) => l.leaderUptimeMs),
  ofLeader('learners', 'nodes that follow this one', (l) => l.learners),
  ofLeader('synced_followers', 'voters that are in sync', (l) => l.syncedFollowers),
  ofLeader('synced_observers', 'learners that are in sync', (l) => l.syncedObservers),
  ofLeader(
    'synced_non_voting_followers',
    'new voters that are in sync, but do not vote yet',
    (l) => l.syncedNonVotingFollowers,
  ),
  ofLeader('pending_syncs', 'outstanding syncs', (l) => l.pendingSyncs),
  ofLeader('last_proposal_size', 'bytes of the last entry', (l) => l.proposalBytes.last),
  ofLeader('min_proposal_size', 'bytes of the shortest entry', (l) => l.proposalBytes.min),
  ofLeader('max_proposal_size', 'bytes of the longest entry', (l) => l.proposalBytes.max),
];
