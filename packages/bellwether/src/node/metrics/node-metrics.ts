import type { PeerStatus } from '@bellwether/cluster';
import { stallOf } from '@bellwether/cluster/internal';
import { serverIdOf } from '../../common/server-id.ts';
import type { ServerReport } from '../../zookeeper/reports/server-report.ts';
import { BACKUP_METRICS } from './backup-metrics.ts';
import { CERTIFICATE_METRICS } from './certificate-metric.ts';
import { FAILOVER_METRICS } from './failover-metrics.ts';
import { GROUP_METRICS } from './group-metrics.ts';
import { counter, gauge, type Metric, type Sample } from './metric.ts';
import { OWN_PROCESSES } from './own-processes.ts';
import { REPAIR_METRICS } from './repair-metrics.ts';
import { samplesOf, secondsOf } from './summary-metric.ts';

const STALLS = ['disk', 'service', 'overload'] as const;

const ofPeers = (
  name: string,
  help: string,
  valueOf: (peer: PeerStatus) => number | undefined,
): Metric => ({
  name,
  type: 'gauge',
  help,
  samples: ({ status }) =>
    (status?.peers ?? []).flatMap((peer) => {
      const value = valueOf(peer);
      return value === undefined ? [] : [{ labels: { peer: serverIdOf(peer.nodeId) }, value }];
    }),
});

/** What only Bellwether has. Times are in seconds, as Prometheus wants them. */
export const OWN_METRICS: readonly Metric[] = [
  {
    name: 'bellwether_info',
    type: 'gauge',
    help: 'always 1; the labels say what runs',
    samples: ({ version }) => [{ labels: { version, node: process.version }, value: 1 }],
  },
  ...FAILOVER_METRICS,
  ...GROUP_METRICS,
  gauge('bellwether_is_leader', '1 on the node that leads', ({ status }) => {
    return status && Number(status.leadership.role === 'leader');
  }),
  gauge(
    'bellwether_is_serving',
    '1 while the node has a leader, and all that it wrote before',
    (r) => {
      return Number(r.mode !== undefined && r.mode !== 'read-only');
    },
  ),
  gauge('bellwether_term', 'the term, which grows with each change of leadership', ({ status }) => {
    return status?.leadership.term;
  }),
  gauge('bellwether_leader_silence_seconds', 'time since the leader was heard', ({ status }) => {
    return status?.leaderSilence && status.leaderSilence.silenceMs / 1000;
  }),
  gauge('bellwether_leader_silence_limit_seconds', 'silence that raises suspicion', (r) => {
    return r.status?.leaderSilence && r.status.leaderSilence.boundMs / 1000;
  }),
  ofPeers('bellwether_peer_connected', '1 while there is a connection to the peer', (peer) => {
    return Number(peer.connected);
  }),
  ofPeers('bellwether_peer_silence_seconds', 'time since a peer last said how it is', (peer) => {
    return peer.silentMs && peer.silentMs / 1000;
  }),
  {
    name: 'bellwether_stalled',
    type: 'gauge',
    help: '1 for what keeps the node from being of use though it runs: disk, service, overload',
    samples: ({ status }) => {
      const stall = status && stallOf(status.vitals);
      return STALLS.map((what) => ({ labels: { what }, value: Number(what === stall) }));
    },
  },
  gauge('bellwether_peers_in_clear', 'peers with whom there is no TLS', ({ status }) => {
    return status?.peersInClear?.length;
  }),
  ...CERTIFICATE_METRICS,
  ...BACKUP_METRICS,
  counter(
    'bellwether_connections_rejected_total',
    'clients that were turned away because too many are connected',
    ({ stats }) => stats.connectionsRejected,
  ),
  counter(
    'bellwether_clients_spread_total',
    'clients that were told to go elsewhere because the node had far more than its share',
    ({ stats }) => stats.clientsSpread,
  ),
  counter(
    'bellwether_connections_shed_total',
    'clients that were sent away by shed_connections',
    ({ stats }) => stats.connectionsShed,
  ),
  counter(
    'bellwether_state_mismatches_total',
    "how often the state here was found to differ from another node's",
    ({ stats }) => stats.digestMismatches,
  ),
  ...REPAIR_METRICS,
  gauge('bellwether_log_bytes', 'bytes of the log on disk', ({ status }) => status?.logBytes),
  counter('bellwether_log_flushes_total', 'flushes of the log', ({ status }) => status?.flushes),
  {
    name: 'bellwether_log_flush_seconds',
    type: 'summary',
    help: 'time of a flush of the log',
    samples: ({ status }) => (status?.work ? secondsOf(status.work.flushMs, {}) : []),
  },
  {
    name: 'bellwether_batch_entries',
    type: 'summary',
    help: 'entries that are flushed, and applied, together',
    samples: batches,
  },
  ...OWN_PROCESSES,
];

function batches({ status, stats }: ServerReport): readonly Sample[] {
  const flushed = status?.work?.flushEntries;
  return [
    ...(flushed === undefined ? [] : samplesOf(flushed, 'quantiles', { batch: 'flush' })),
    ...samplesOf(stats.rounds.entries.measured, 'quantiles', { batch: 'apply' }),
  ];
}
