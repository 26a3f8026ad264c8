import { assert } from '../../shared/assert.ts';

/** Limits and intervals of discovery and automatic membership. Names include the unit. */
export const FORMATION_LIMITS = {
  /** The discovery port. The consensus listens on the next one. */
  port: 7400,
  /** Replicas of one cluster. Each of them holds the whole state and links to all others. */
  replicasMax: 64,
  /** Replicas that `discovery: 'local'` has ports for. */
  localReplicasMax: 32,
  /** Addresses that a replica keeps track of. */
  addressesMax: 256,
  announcementBytesMax: 64 * 1024,
  /** Connections to the discovery port that are open at once. */
  connectionsMax: 256,
  /** Clusters that an announcement lists as replaced, or in a contest. */
  replacedMax: 8,
  tickMs: 50,
  /** A longer gap between ticks is a pause of this process, and is not held against its peers. */
  tickGapMsMax: 250,
  probeTimeoutMs: 2_000,
  /** A machine that accepts no connection in this time is probably down. That is only a hint. */
  roundTripMsMax: 200,
  /** Interval between probes of the leader, by a replica that is joining or leaving. */
  leaderProbeMs: 150,
  /** Interval between lookups, and probes of all addresses, by a replica without a leader. */
  searchMs: 400,
  /**
   * Each probe is a TLS handshake, so with more addresses than this the interval grows, and more
   * peers than this are probed in turn.
   */
  searchedAtOnce: 8,
  searchMsMax: 1_000,
  /** The longest that a member of a large cluster leaves a failover to the voters before it searches. */
  searchDelayMsMax: 2_000,
  /** The same for the leader, which looks for new replicas and for other clusters. */
  watchMs: 2_000,
  /** An announcement counts for this long. */
  announcementMs: 3_000,
  /** DNS must list a replica for this long before it bootstraps a cluster. */
  settleMs: 3_000,
  /** An address that has not answered for this long no longer delays an expected bootstrap. */
  unreachableMs: 10_000,
  /** The same for an address that refuses connections, if no number of replicas is expected. */
  refusedMs: 20_000,
  /** A start fails once a peer has rejected the secret for this long. */
  deniedMs: 1_500,
  /** The same if too few peers reject it to be the cluster, and no majority has appeared. */
  strangerMs: 60_000,
  /** A replica counts as new for this long. */
  probationMs: 30_000,
  /** A connected member counts as down after this much silence. */
  silenceMs: 2_500,
  /** A large cluster adds this many members at a time, because each links to all others. */
  joinsAtOnce: 2,
  /** While the leader's ticks are this late, each addition gets all of `connectMs`. */
  busyLoopMs: 20,
  /** A new member has this long to connect before it counts as down. */
  connectMs: 5_000,
  /** A voter that has been down for this long is replaced, if a learner is available. */
  replaceMs: 2_500,
  /** A member that has been down for this long is removed. */
  removeMs: { diskless: 5_000, durable: 600_000 },
  /**
   * A member whose connection has closed counts as down after this long. Until then the membership
   * stays as it is, because a change would delay the expiry of its lease.
   */
  crashMs: 1_500,
  /** An unanswered membership change is requested again after this long. */
  changeRetryMs: 1_000,
  /** A replica reports a lost majority after this long without a leader. */
  leaderlessMs: 3_000,
  /** A replica without a disk that has never been ready starts over after this long without one. */
  giveUpMs: 5_000,
  /** Interval at which a replica repeats why it is waiting. */
  reportMs: 10_000,
  /** The same for the report of a second cluster. */
  splitReportMs: 60_000,
  /** A replica that is leaving stops after this long, even if it still votes. */
  leaveMsMax: 15_000,
  /** The last replica without a disk waits for a successor until this long after its last peer. */
  successorMs: 5_000,
  /** A new replica waits this long for others to create their folders in a shared `dataDir`. */
  layoutLockMsMax: 60_000,
  recoverAfterMsMin: 5_000,
} as const;

const { settleMs, watchMs, searchMsMax, searchDelayMsMax, probeTimeoutMs } = FORMATION_LIMITS;
assert(
  searchMsMax + probeTimeoutMs <= FORMATION_LIMITS.announcementMs,
  'a replica that answers stays known',
);
assert(
  searchDelayMsMax + probeTimeoutMs < FORMATION_LIMITS.recoverAfterMsMin,
  'survivors know each other before one restarts the cluster',
);
assert(watchMs < settleMs, 'a leader finds a new replica before that bootstraps another cluster');
