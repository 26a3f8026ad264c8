import type { Measured, Summary } from '@bellwether/basics';
import {
  type ConsensusWork,
  DURATION_BOUNDS_MS,
  type DurationCounts,
  type MeasuredPeer,
} from '@bellwether/cluster/internal';
import { WatchEventType } from '@bellwether/protocol';
import { serverIdOf } from '../../common/server-id.ts';
import type { Detail } from '../../node/metrics/metric.ts';
import type { ServerStats } from '../connections/server-stats.ts';
import { type MonitoredMetric, summaries, summary, totals } from './monitored-metric.ts';
import type { Rounds } from './rounds.ts';

/** Builders for summaries of the consensus, the service and its rounds. */
const ofWork = (
  name: string,
  help: string,
  of: (work: ConsensusWork) => Measured,
  detail?: Detail,
): MonitoredMetric => summary(name, help, ({ status }) => status?.work && of(status.work), detail);

const ofStats = (
  name: string,
  help: string,
  of: (stats: ServerStats) => Summary,
  detail?: Detail,
): MonitoredMetric => summary(name, help, ({ stats }) => of(stats), detail);

const ofRounds = (
  name: string,
  help: string,
  of: (rounds: Rounds) => Summary,
  detail?: Detail,
): MonitoredMetric => summary(name, help, ({ stats }) => of(stats.rounds), detail);

const byPeer = (
  name: string,
  help: string,
  of: (work: ConsensusWork) => readonly MeasuredPeer[],
  detail?: Detail,
): MonitoredMetric => {
  const entries = (work: ConsensusWork): (readonly [string, Measured])[] =>
    of(work).map(({ nodeId, measured }) => [String(serverIdOf(nodeId)), measured]);
  return summaries(name, help, ({ status }) => (status?.work ? entries(status.work) : []), detail);
};

const watches = (name: string, help: string, type: WatchEventType): MonitoredMetric =>
  totals(name, help, ({ firedWatches }) => {
    const { changes, watches: fired } = firedWatches(type);
    return { count: changes, sum: fired };
  });

/** Exported to Prometheus only. */
const PAUSES: MonitoredMetric = {
  ...summary('jvm_pause_time_ms', 'delay of the event loop', (r) => r.loopDelayMs, 'quantiles'),
  monitored: () => [],
};

const REQUESTS: readonly MonitoredMetric[] = [
  PAUSES,
  ofStats('readlatency', 'latency of reads', (s) => s.readLatencyMs, 'quantiles'),
  ofStats('updatelatency', 'latency of writes', (s) => s.updateLatencyMs, 'quantiles'),
  ofStats('read_commitproc_time_ms', 'latency of reads', (s) => s.readLatencyMs, 'quantiles'),
  ofStats('write_commitproc_time_ms', 'latency of writes', (s) => s.updateLatencyMs, 'quantiles'),
  ofStats('read_final_proc_time_ms', 'time to answer a read', (s) => s.readMs, 'quantiles'),
  summaries('read_per_namespace', 'bytes read', ({ stats }) => stats.bytesRead.sizes),
  summaries('write_per_namespace', 'bytes written', ({ stats }) => stats.rounds.bytesWritten.sizes),
  watches('node_created_watch_count', 'watches per creation', WatchEventType.nodeCreated),
  watches('node_deleted_watch_count', 'watches per deletion', WatchEventType.nodeDeleted),
  watches('node_changed_watch_count', 'watches per change', WatchEventType.nodeDataChanged),
  watches(
    'node_children_watch_count',
    'watches per change of children',
    WatchEventType.nodeChildrenChanged,
  ),
];

/** A round applies what was committed together. */
const ROUNDS: readonly MonitoredMetric[] = [
  ofRounds('commit_process_time', 'time of a round', (r) => r.ms),
  ofRounds('write_batch_time_in_commit_processor', 'time of a round', (r) => r.ms),
  ofRounds('commit_commit_proc_req_queued', 'entries in a round', (r) => r.entries),
  ofRounds('write_commit_proc_issued', 'entries in a round', (r) => r.entries),
  ofRounds('write_commit_proc_req_queued', 'own writes that waited', (r) => r.writesWaiting),
  ofRounds('read_commit_proc_req_queued', 'reads that waited', (r) => r.readsAnswered),
  ofRounds('read_commit_proc_issued', 'reads that waited', (r) => r.readsAnswered),
  ofRounds('reads_after_write_in_session_queue', 'reads that waited', (r) => r.readsAnswered),
  ofRounds('reads_issued_from_session_queue', 'reads that waited', (r) => r.readsAnswered),
  ofRounds('requests_in_session_queue', 'requests that waited', (r) => r.requestsWaiting),
  ofRounds(
    'concurrent_request_processing_in_commit_processor',
    'requests that waited',
    (r) => r.requestsWaiting,
  ),
  ofRounds('pending_session_queue_size', 'clients that waited', (r) => r.clientsWaiting),
  ofRounds(
    'session_queues_drained',
    'clients left without outstanding requests',
    (r) => r.clientsDone,
  ),
  ofRounds('write_final_proc_time_ms', 'time to apply a write', (r) => r.entryMs, 'quantiles'),
  ofRounds('local_write_committed_time_ms', 'commit to reply', (r) => r.ownMs, 'quantiles'),
  ofRounds('server_write_committed_time_ms', 'commit to applied', (r) => r.othersMs, 'quantiles'),
  ofRounds('close_session_prep_time', 'time to end a session', (r) => r.closingMs, 'quantiles'),
  ofRounds('propagation_latency', 'proposal to applied here', (r) => r.ageMs, 'quantiles'),
];

const CONSENSUS: readonly MonitoredMetric[] = [
  ofWork('fsynctime', 'duration of a log flush', (w) => w.flushMs),
  ofWork('sync_process_time', 'duration of a log flush', (w) => w.flushMs),
  ofWork('sync_processor_batch_size', 'entries per flush', (w) => w.flushEntries),
  ofWork('sync_processor_queue_size', 'entries that waited for a flush', (w) => w.flushEntries),
  ofWork('sync_processor_queue_time_ms', 'wait for a flush', (w) => w.flushQueueMs, 'quantiles'),
  ofWork('sync_processor_queue_flush_time_ms', 'time of a flush', (w) => w.flushMs, 'quantiles'),
  ofWork(
    'sync_processor_queue_and_flush_time_ms',
    'wait for a flush, and its time',
    (w) => w.durableMs,
    'quantiles',
  ),
  ofWork('proposal_ack_creation_latency', 'until durable here', (w) => w.durableMs, 'quantiles'),
  ofWork('quorum_ack_latency', 'until a majority has an entry', (w) => w.majorityMs, 'quantiles'),
  byPeer('ack_latency', 'until the node has an entry', (w) => w.peerMs, 'quantiles'),
  byPeer('learner_handler_qp_size', 'entries that the node lacks', (w) => w.peerBacklog),
  ofWork('proposal_latency', 'proposal to arrival here', (w) => w.arrivalMs, 'quantiles'),
  ofWork('commit_propagation_latency', 'proposal to commit here', (w) => w.commitMs, 'quantiles'),
  ofWork('prep_process_time', 'time to admit commands', (w) => w.admissionMs),
  ofWork(
    'prep_processor_queue_time_ms',
    'time to admit commands',
    (w) => w.admissionMs,
    'quantiles',
  ),
  ofWork('prep_processor_queue_size', 'commands waiting for admission', (w) => w.admissionQueue),
  ofWork('snapshottime', 'time to write a snapshot', (w) => w.snapshotMs),
  ofWork('dbinittime', 'time to restore the state', (w) => w.restoreMs),
  ofWork('startup_snap_load_time', 'time to restore the state', (w) => w.restoreMs),
  ofWork('startup_txns_loaded', 'entries after the snapshot at startup', atStart),
  summary('election_time', 'time without a leader', ({ failovers }) => {
    return failovers && measuredDurations(failovers.totalMs);
  }),
  summary('follower_sync_time', 'time to catch up with a new leader', ({ failovers }) => {
    return failovers && measuredDurations(failovers.phasesMs.catchUp);
  }),
];

function atStart({ entriesAtStart: entries }: ConsensusWork): Measured {
  const all = { min: entries, max: entries, p50: entries, p90: entries, p95: entries };
  return { count: 1, sum: entries, ...all, p99: entries, p999: entries };
}

export const ZOOKEEPER_SUMMARIES: readonly MonitoredMetric[] = [
  ...REQUESTS,
  ...ROUNDS,
  ...CONSENSUS,
];

/** Converts a histogram to a summary whose quantiles are accurate to one bucket. */
function measuredDurations(counts: DurationCounts): Measured {
  const { count, sumMs: sum, minMs: min, maxMs: max } = counts;
  const p = (share: number): number => quantileOf(counts, share);
  const quantiles = { p50: p(0.5), p90: p(0.9), p95: p(0.95), p99: p(0.99), p999: p(0.999) };
  return { count, sum, min, max, ...quantiles };
}

function quantileOf({ buckets, count, minMs, maxMs }: DurationCounts, share: number): number {
  if (count === 0) return Number.NaN;
  let below = 0;
  const at = buckets.findIndex((inBucket) => (below += inBucket) >= share * count);
  return Math.max(minMs, Math.min(maxMs, DURATION_BOUNDS_MS[at] ?? maxMs));
}
