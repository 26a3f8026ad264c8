/** The bounds of searches in the history, and of subtree restores. */
export const POINT_IN_TIME_LIMITS = {
  /** Changes of one kind by one session, or to one file, are listed as one until they pause. */
  burstPauseMsMax: 2_000,
  burstsListedDefault: 20,
  burstsListedMax: 10_000,
  /** A node that is replaying signals this often that it is still working. */
  keepAliveMs: 1_000,
  /**
   * The limits of one transaction of a subtree restore. They bound the delay of other clients'
   * writes.
   */
  batchOperationsMax: 500,
  batchBytesMax: 128 * 1024,
  batchBytesMin: 512,
  /** Znodes that a subtree restore reads or overwrites at a time. */
  inFlightMax: 256,
  /** The attempts at one write whose connection is lost. */
  attemptsMax: 12,
} as const;
