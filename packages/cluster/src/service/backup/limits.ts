import { assert } from '../../shared/assert.ts';

const KIB = 1024;

/** Limits of whole-cluster backups and recovery. */
export const ARCHIVE_LIMITS = {
  /** Entries that a recovery applies to a durable state machine between two commits. */
  replayedPerCommit: 256,
  /** The largest frame of a backup file; its manifest is one frame. */
  frameBytesMax: 16 * KIB * KIB,
  /** A node sends a group's state to a peer in replies of about this size, one at a time. */
  replyBytes: 256 * KIB,
  /** A request that a peer has not answered is repeated at this interval. */
  repeatMs: 1_000,
  /** A peer that is silent for this long has failed, or runs a release without these requests. */
  silenceMsMax: 15_000,
  /** A backup of an embedded group waits this long for a leader. */
  leaderMsMax: 20_000,
  /** A group is left out of a backup if none of its nodes is up to date within this time. */
  surveyMsMax: 20_000,
  /** The other nodes of a group are asked if the first has not confirmed within this time. */
  firstNodeMsMax: 1_000,
  /** The time for a group's next chunk. A durable state machine may first copy its whole state. */
  chunkMsMax: 600_000,
  /** A node drops a stream that its peer has stopped reading. */
  idleMsMax: 45_000,
  /** A restored cluster begins this many terms above the backup's. */
  termsAboveBackup: 100_000,
  /** A recovered cluster begins higher, because the lost nodes may have run for a long time. */
  termsAboveSurvivors: 1_000_000,
  /** An embedded cluster's log index jumps by this much for each of those terms. */
  indexesPerTerm: 2 ** 20,
  /** A fencing token is a term times 2^20, and has to stay a safe integer. */
  termMax: 2 ** 32,
  /** Interval between checks whether a database's history needs a new full snapshot. */
  baseCheckMsMax: 10_000,
  baseCheckMsMin: 250,
  /** A node's databases get none if they are larger than this share of the history's size limit. */
  baseShareMax: 1 / 4,
} as const;

assert(ARCHIVE_LIMITS.silenceMsMax < ARCHIVE_LIMITS.idleMsMax, 'the reader gives up first');
