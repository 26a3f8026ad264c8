const MIB = 1024 * 1024;

/** Limits of the work that a replica does on its own file. They may differ between replicas. */
export const UPKEEP_LIMITS = {
  /** A file is rewritten without a VACUUM if half of it, and at least this much, is free. */
  freeBytesMin: 4 * MIB,
  /** Writes pause for a rewrite, so a database with more data needs a VACUUM. */
  usedBytesMax: 32 * MIB,
  /** The free space is measured this long after a write, and rewrites are this far apart. */
  measureAfterMs: 1000,
  rewriteGapMs: 60_000,
  /** A large file is flushed this often while SQLite writes it. */
  flushGapMs: 50,
  /** The WAL is read this far ahead of the commits, in steps of this size. */
  readAheadBytes: 4 * MIB,
  /** The space of a larger temporary file is freed in the background. */
  freedAtOnceBytesMax: 64 * MIB,
  /** A file that has failed its verification is read again later, for this share of the time. */
  damageKeptMsMin: 1000,
  verifyingShare: 0.1,
  /** A load whose script has been silent for this long is cancelled, so that writes continue. */
  loadSilenceMsMax: 10_000,
  /** One statement of a dump. A string cannot be much longer. */
  dumpStatementBytesMax: 500 * MIB,
  /** A file of SQL without a line feed in this much is not searched for other line ends. */
  firstLineBytesMax: 64 * MIB,
  /** An import lists this many findings, and counts the rest. */
  findingsMax: 200,
} as const;
