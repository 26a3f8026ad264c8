import type { ConsensusWork } from '@bellwether/cluster/internal';
import { monitoredCounter, type MonitoredMetric } from './monitored-metric.ts';

const ofStats = (
  name: string,
  help: string,
  valueOf: (stats: Parameters<MonitoredMetric['samples']>[0]['stats']) => number,
): MonitoredMetric => monitoredCounter(name, help, ({ stats }) => valueOf(stats));

/** Counted by the consensus. */
const ofWork = (
  name: string,
  help: string,
  valueOf: (work: ConsensusWork) => number,
): MonitoredMetric =>
  monitoredCounter(name, help, ({ status }) =>
    status?.work === undefined ? 0 : valueOf(status.work),
  );

export const ZOOKEEPER_COUNTERS: readonly MonitoredMetric[] = [
  ofStats('bytes_received_count', 'bytes from clients', (s) => s.bytesReceived),
  ofStats('response_bytes', 'bytes to clients', (s) => s.bytesSent),
  ofStats('commit_count', 'entries applied here', (s) => s.commits),
  ofStats('request_commit_queued', 'entries applied here', (s) => s.commits),
  ofStats('connection_drop_count', 'connections that were dropped', (s) => s.connectionsDropped),
  ofStats('connection_rejected', 'connections beyond the limit', (s) => s.connectionsRejected),
  ofStats('connection_request_count', 'clients that connected', (s) => s.connectionRequests),
  ofStats('connection_revalidate_count', 'sessions that reconnected', (s) => s.sessionsRevalidated),
  ofStats('revalidate_count', 'sessions that reconnected to any node', (s) => s.sessionsReturned),
  ofStats('digest_mismatches_count', 'states that differed', (s) => s.digestMismatches),
  ofStats('large_requests_rejected', 'requests that were too long', (s) => s.requestsTooLong),
  ofStats('request_throttle_wait_count', 'times that a client was throttled', (s) => s.throttled),
  ofStats('stale_sessions_expired', 'sessions that expired', (s) => s.sessionsExpired),
  ofStats(
    'sessionless_connections_expired',
    'connections closed without a session',
    (s) => s.sessionlessExpired,
  ),
  ofStats('stale_requests', 'requests whose client had gone', (s) => s.requestsStale),
  ofStats(
    'stale_requests_dropped',
    'stale requests that were never executed',
    (s) => s.requestsDropped,
  ),
  ofStats('unsuccessful_handshake', 'failed TLS handshakes', (s) => s.handshakesFailed),
  monitoredCounter('looking_count', 'elections', ({ status }) => status?.elections ?? 0),
  ofWork('proposal_count', 'entries proposed as leader', (w) => w.entriesProposed),
  ofWork('prep_processor_request_queued', 'entries proposed as leader', (w) => w.entriesProposed),
  ofWork('outstanding_changes_queued', 'entries proposed as leader', (w) => w.entriesProposed),
  ofWork(
    'outstanding_changes_removed',
    'proposed entries that are committed',
    (w) => w.proposalsCommitted,
  ),
  ofWork('sync_processor_request_queued', 'entries given to the log', (w) => w.entriesWritten),
  ofWork('learner_proposal_received_count', 'entries from a leader', (w) => w.entriesReceived),
  ofWork('learner_commit_received_count', 'commits from a leader', (w) => w.commitsReceived),
  ofWork('diff_count', 'followers that caught up by the log', (w) => w.syncsByEntries),
  ofWork('snap_count', 'followers that caught up by a snapshot', (w) => w.syncsBySnapshot),
];
