import { assert } from '../../common/assert.ts';

const KIB = 1024;

/** Limits and intervals of maps, counters and rate limits. */
export const DATA_LIMITS = {
  /** One map value, as JSON in UTF-8. */
  valueBytesMax: 256 * KIB,
  /** Nesting of arrays and objects in a value. It also ends the check of a circular value. */
  valueDepthMax: 100,
  /** The longest `windowMs`: 100 years. A longer `ttlMs` means never. */
  durationMsMax: 100 * 365 * 86_400_000,
  /** Values stay parsed while their text is within this share of the heap's limit. */
  parsedHeapShare: 1 / 32,
  /** Keys that share one transaction. */
  batchKeysMax: 256,
  /** Paths and values of one transaction. Servers accept 1 MiB by default. */
  batchBytesMax: 512 * KIB,
  /** Znodes in one multiRead. Bellwether limits its reply to 32 MiB. */
  readsAtOnceMax: 100,
  /** Keys that a map fetches before it waits for the replies. */
  fetchKeysMax: 1_000,
  /** Unfinished writes of one map. */
  pendingWritesMax: 100_000,
  /** A write that has conflicted with other replicas for this long is given up. */
  conflictMsMax: 30_000,
  /** The longest pause between two attempts of such a write. */
  conflictPauseMsMax: 50,
  /** Number of deletion guards. Every replica must use the same: it is part of the data format. */
  guardCount: 64,
  /** Expired data is deleted after one to three times this, so that replicas rarely collide. */
  sweepDelayMs: 500,
  /** Delay after a background request has failed permanently. */
  failurePauseMs: 1_000,
  /** Time that `close` waits for unfinished writes. */
  closeMsMax: 2_000,
  /** Writes that a process has in flight at a server in another process. Further ones wait. */
  receiptsMax: 256,
  /** A write that lost its connection and had no effect is sent again within this time. */
  resendMsMax: 30_000,
  /** The receipts of a process that did not close are deleted when unused for this long. */
  receiptsKeptMs: 3_600_000,
  /** The other processes whose receipts a process examines before its first write. */
  receiptFoldersSweptMax: 16,
  /** A counter keeps this many additions apart, and sums up older ones this often. */
  additionsKept: 8,
  /** Additions that one transaction sums up. */
  termsAtOnceMax: 64,
  /** Attempts to replace a counter's znode, before the replica adds again. */
  renewalAttemptsMax: 20,
  /** A counter's znode is replaced at this sequence number. ZooKeeper's end at 2^31 - 1. */
  sequenceMax: 2 ** 30,
  /** The shortest window of a rate limit. */
  windowMsMin: 100,
  /** A window is kept for this long after its end, for replicas whose clocks are behind. */
  windowKeptMs: 5_000,
  /** Attempts to count a hit whose znode is missing. */
  hitAttemptsMax: 10,
  /** The default limit on the keys in one window. */
  windowKeysMaxDefault: 100_000,
} as const;

assert(DATA_LIMITS.valueBytesMax < DATA_LIMITS.batchBytesMax, 'a value fits a batch');
assert(
  DATA_LIMITS.readsAtOnceMax * DATA_LIMITS.valueBytesMax < 30 * KIB * KIB,
  'a multiRead of the largest values fits its reply',
);
