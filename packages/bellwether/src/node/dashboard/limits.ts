export const DASHBOARD_LIMITS = {
  /** Open live streams. It leaves admin connections for other callers. */
  viewersMax: 32,
  /** A viewer with more unsent output is disconnected. */
  unsentBytesMax: 1024 * 1024,
  /** The update intervals of the live stream, for this node and for the cluster. */
  nodeEveryMs: 1_000,
  clusterEveryMs: 2_000,
  clusterMsMax: 2_000,
  /** Extra updates after a leader change, by when the status of the consensus has caught up. */
  changeUpdateMs: [40, 300],
  /** Viewers share an answer about the whole cluster for this long. */
  sharedMs: 1_000,
  /** Rows of a list in one response. */
  rowsMax: 200,
  groupsPerPage: 50,
  /** An older list of groups is neither shown, nor used for their write rates. */
  groupsAgeMsMax: 15_000,
  /** Znodes visited before yielding to the event loop, and in one search. */
  znodesAtOnce: 5_000,
  znodesSearchedMax: 2_000_000,
  /** Bytes of a znode's data that are shown; the download has all. */
  dataBytesShown: 64 * 1024,
  /** The allowance for the JSON around a znode's data in a request. */
  bodyBytesMore: 16 * 1024,
  /** The timeout of a change. */
  changeMsMax: 10_000,
} as const;
