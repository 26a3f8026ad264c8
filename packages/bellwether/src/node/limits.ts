import { assert } from '../common/assert.ts';

export const NODE_LIMITS = {
  /** The interval of a replica's periodic work. */
  tickMs: 100,
  /** Ticks after its last event before a named group may rest. They cover a digest's comparison. */
  restAfterTicks: 20,
  restMsMax: 3_600_000,
  /** A failover ends sooner. A node that has no leader for this long counts as isolated. */
  isolatedAfterMs: 2_000,
  /** The sampling interval of the event loop's delay, while the metrics port is open. */
  loopDelayMs: 20,
  /** A port that is in use is retried for this long: the node's previous run may still hold it. */
  portFreeMsMax: 1_000,
  /** A faster start opens the client ports only once, to serve. */
  slowStartMs: 3_000,
} as const;

export const ADMIN_LIMITS = {
  connectionsMax: 64,
  headerBytesMax: 8 * 1024,
  /** The time for a whole request to arrive. */
  requestMsMax: 10_000,
  /** The keep-alive timeout; ZooKeeper's admin.idleTimeout. */
  idleMsMax: 30_000,
} as const;

export const METRICS_LIMITS = {
  connectionsMax: 64,
  headerBytesMax: 16 * 1024,
  requestMsMax: 10_000,
  idleMsMax: 5_000,
  /** Groups beyond `metrics.groupsMax` that have their own series while they are unhealthy. */
  unhealthyGroupsMax: 100,
  /** A scrape yields to the event loop after this long. It checks between slices of groups. */
  turnMs: 5,
  groupsPerSlice: 100,
  /** After pauses of this total, it finishes in one turn: Prometheus gives up after 10 seconds. */
  pausedMsMax: 3_000,
} as const;

export const HEALTH_LIMITS = {
  /** How long a probe waits for a named group to catch up; Kubernetes allows a probe 1 s. */
  catchUpMsMax: 500,
  connectionsMax: 2_000,
  /** Above this many connections, each is closed after its response. */
  connectionsKeptMax: 1_000,
  headerBytesMax: 4 * 1024,
  requestMsMax: 5_000,
  /** The keep-alive timeout; longer than the interval of most health checks. */
  idleMsMax: 15_000,
  /** A node whose consensus has been silent for this long is not live. */
  silentMsMax: 30_000,
  /** The shortest interval between notifications to systemd. */
  notifyMs: 250,
  /** A node that has no leader for this long after its start reports readiness to systemd. */
  startAloneMs: 30_000,
} as const;

export const SERVER_GROUP_LIMITS = {
  /** A request to change the groups is answered within this time, whatever its outcome. */
  changeMsMax: 10_000,
  /** The time for all members to confirm that they support groups. */
  featureCheckMsMax: 2_000,
  /** The time for a peer to report its groups. */
  peerReportMsMax: 500,
  /** The retry interval for a port in use, and for a configured group that was refused. */
  retryMs: 3_000,
  /** Free ports for groups are tried in steps of this size, from the node's client port. */
  portStep: 10,
} as const;

assert(
  HEALTH_LIMITS.connectionsKeptMax < HEALTH_LIMITS.connectionsMax,
  'kept-alive connections leave room for new ones',
);
