const KIB = 1024;
const MIB = 1024 * KIB;
const GIB = 1024 * MIB;

/** The unit in which files are stored and compared. It is part of the format. */
export const BLOCK_BYTES = 4 * KIB;

/** Limits of the replicated folder. Names include the unit. */
export const FOLDER_LIMITS = {
  /** Every replica has a table of all names and blocks in memory. */
  entriesMax: 1_000_000,
  bytesMax: 64 * GIB,
  /** The size of one read, and of one part of a snapshot. */
  chunkBytes: 256 * KIB,
  /** Work on the event loop pauses after this long, so that leases and requests continue. */
  sliceMs: 3,
  commandBytes: 512 * KIB,
  /** Changes that wait in memory. A lease's renewal may queue behind this much on the network. */
  unsentBytesMax: 2 * MIB,
  /** Unused blocks are looked for after this much has been written, or this share of the store. */
  sweepBytesMin: 32 * MIB,
  sweepShare: 1 / 16,
  /** The table is written anew when it has doubled, and has grown by this much. */
  tableGrowthBytesMin: 4 * MIB,
  /** Long work collects its garbage when the heap has grown by a third, and by this much. */
  garbageBytesMin: 16 * MIB,
  retryMs: 500,
  /** The interval of the checks for markers and mounts, and of the replica's signs of life. */
  pollMs: 500,

  /** A change for which no output waits is replicated after this long. */
  backgroundMs: 100,
  /** That wait grows by this much for each MiB that the previous pass had to compare. */
  backgroundMsPerMib: 5,
  backgroundMsMax: 30_000,
  /** The program is paused after this many attempts to read a consistent state. */
  roundsMax: 3,
  /** It continues after this many more and this long, or when a commit takes this long. */
  pausedRoundsMax: 6,
  pausedWaitMsMax: 1_000,
  /** It is also paused if a pass has taken this long, and the file being read or this many others change. */
  chaseMs: 50,
  chasedPathsMax: 256,
  /** A smaller file is always compared in full, and is sent again when it is renamed. */
  largeFileBytes: 256 * KIB,
  /** A smaller open file is read again after the clock's next tick, and a larger one waits for that. */
  awaitedBytesMin: 2 * MIB,
  /** More changes than this at once, or more batches of any events, count as an overflow. */
  eventsMax: 16_384,
  eventBatchesMax: 64,
  /** Of `fs.inotify.max_user_watches`, for noticing new hard links. The program needs watches too. */
  spareWatchesShare: 1 / 8,
  /** A file of this size that has been compared in full this often is reported. */
  slowFileBytes: 8 * MIB,
  slowComparisons: 20,
  /** So is one whose change takes this long to read and send. */
  longReadMs: 2_000,
  /** Output waits this long for a file that cannot be read, and is then refused. */
  faultMs: 5_000,

  /** A standby collects changes for this long before it writes them to its folder. */
  mirrorMs: 100,
  /** A larger database is written anew only for a connection that is known to be open. */
  renewedBytesMax: 64 * MIB,
  /** One that stops gets this long to write the last of them. */
  closeMs: 10_000,
  /** All copies of what stopping programs could not replicate. As much of the disk stays free. */
  unsentCopiesBytesMax: 256 * MIB,
  unsentFileBytesMin: 16 * KIB,
  /** The times of files advance with the kernel's ticks, and so lag behind the clock by this much. */
  tickMs: 25,
  /** A replica that may write to its folder records that for this long ahead. */
  stampMs: 20_000,

  /** The background comparison reads a chunk or a file at this interval. */
  verifyStepMs: 20,
  verifyFirstMs: 60_000,
  verifyEveryMs: 3_600_000,
} as const;
