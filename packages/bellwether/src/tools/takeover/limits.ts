export const TAKEOVER_LIMITS = {
  /** Connect timeout for old servers and nodes. */
  connectMs: 2_000,
  /** A connection to an election port that stays open this long has reached a server. */
  holdMs: 250,
  /** ZooKeeper's leader pings twice per tick. */
  silenceMs: 10_000,
  /** Before it is up to date, an observer may have to wait for the leader's quorum. */
  syncSilenceMs: 60_000,
  /** The pause between two searches for the leader. */
  retryMs: 200,
  /**
   * The pause after a server closed the connection immediately, since it logs an error each time.
   */
  refusedMs: 1_000,
  /** Snapshots load the leader, so each wasted one doubles the pause, up to this limit. */
  retryMsMax: 300_000,
  /** A longer time without a leader is more than an ordinary election. */
  leaderlessMs: 5_000,
  /** The interval between progress lines in the log. */
  progressLogMs: 60_000,
  /** The intervals for probing the old servers: while waiting for them to stop, and afterwards. */
  stopPollMs: 20,
  monitorMs: 5_000,
  /** The connect timeout for a server that is known to be unreachable. */
  unreachableMs: 100,
  /** Time for an old server to log what the leader has committed, and to release its ports. */
  settleMs: 2_000,
  /**
   * Response timeouts: for a status query, and for a command that reads or writes the whole tree.
   */
  statusMs: 15_000,
  commandMs: 600_000,
  /** Time for the new cluster to elect its leader. */
  servingMs: 120_000,
  secretLengthMin: 16,
  controlConnectionsMax: 64,
  /**
   * The new cluster starts this many epochs later. That is above any election that no node saw, and
   * an old ensemble that comes back rejects every client that has seen a new zxid.
   */
  epochsSkipped: 1_000,
} as const;

/** Offset of the control port from the peer port, which ZooKeeper may still be using. */
export const PORT_OFFSET_DEFAULT = 2_000;
