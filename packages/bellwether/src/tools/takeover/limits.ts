export const TAKEOVER_LIMITS = {
  /** For a connection to an old server or to a node. */
  connectMs: 2_000,
  /** A connection to an election port that stays open this long has reached a server. */
  holdMs: 250,
  /** A leader pings twice a tick. */
  silenceMs: 10_000,
  /** Before it is up to date, an observer may have to wait for the leader's quorum. */
  syncSilenceMs: 60_000,
  /** Between two rounds of looking for the leader. */
  retryMs: 200,
  /** After a server has hung up at once: it logs an error each time. */
  refusedMs: 1_000,
  /** Snapshots cost the leader something: each that was in vain doubles the pause, up to this. */
  retryMsMax: 300_000,
  /** No leader for so long is more than an election. */
  leaderlessMs: 5_000,
  /** Between two lines of the log on how far a node is. */
  tellMs: 60_000,
  /** Between two looks at the old servers, while `takeover` waits for them to stop, and afterwards. */
  stopPollMs: 20,
  lookMs: 5_000,
  /** A server that is known to be out of reach is waited for no longer than this. */
  unreachableMs: 100,
  /** For an old server to log what the leader has committed, and to let go of its ports. */
  settleMs: 2_000,
  /** For an answer of a node: on how it is, and to an order that reads or writes the whole tree. */
  statusMs: 15_000,
  orderMs: 600_000,
  /** For the new cluster to elect its leader. */
  servingMs: 120_000,
  secretLengthMin: 16,
  controlConnectionsMax: 64,
  /**
   * The new cluster begins so many epochs later. That is above elections that no node has seen, and an old ensemble
   * that comes back turns away every client that has seen a new zxid.
   */
  epochsSkipped: 1_000,
} as const;

/** From a node's port for its peers to that for orders: ZooKeeper may still have the first. */
export const PORT_OFFSET_DEFAULT = 2_000;
