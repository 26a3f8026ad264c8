import { assert } from '../../common/assert.ts';

const KIB = 1024;
const DAY_MS = 86_400_000;

/** Limits and intervals of an application's queues. */
export const QUEUE_LIMITS = {
  /** A value as JSON. It leaves room for paths and an error within a request's limit. */
  itemBytesMax: 1_000_000,
  /** A key is part of its item's name, with up to 6 bytes for each character. */
  keyLengthMax: 256,
  /** `keysMax` spares the keys of items that were done within this time. */
  keyKeptMsMin: 600_000,
  /** The message and the stack that are stored with a failure, in characters. */
  messageLengthMax: 500,
  stackLengthMax: 2_000,
  /** The longest delay, back-off or retention: 100 years. */
  delayMsMax: 100 * 365 * DAY_MS,
  /** Items of one process's unfinished puts to one queue, and so of one `putMany`. */
  pendingPutsMax: 100_000,
  /** Runs of one worker, and under `clusterConcurrency`. */
  concurrencyMax: 10_000,
  /** An item that has crashed this many processes fails, even with attempts left. */
  crashesMax: 3,
  /** Items and bytes of one transaction. Servers accept 1 MiB by default. */
  batchItemsMax: 256,
  batchBytesMax: 256 * KIB,
  /** Znodes in one multiRead. Bellwether limits its reply to 32 MiB. */
  readsAtOnceMax: 30,
  /** Items whose values are in memory while they move to another folder. */
  movesAtOnceMax: 60,
  /** Items that `failed` returns. */
  pageItemsMax: 1_000,
  /** Time that a run has to return after its signal has aborted. */
  cleanUpMs: 2_000,
  /** Time that `close` waits for unfinished writes. */
  closeMsMax: 2_000,
  /** Delay after a background request has failed permanently. */
  failurePauseMs: 2_000,
  /** A process keeps its list of a queue for this long after its last `take`. */
  idleMs: 30_000,
  /** Failed runs of one queue that a process reports in a second. It counts the others. */
  reportsPerSecondMax: 20,
  /** An empty queue restarts its sequence numbers from here. They end at 2^31 - 1. */
  sequenceMax: 2 ** 29,
} as const;

assert(
  QUEUE_LIMITS.readsAtOnceMax * KIB * KIB < 32 * KIB * KIB,
  'a multiRead of the largest items fits its reply',
);
assert(
  QUEUE_LIMITS.itemBytesMax +
    6 * (QUEUE_LIMITS.messageLengthMax + QUEUE_LIMITS.stackLengthMax) +
    6 * 6 * QUEUE_LIMITS.keyLengthMax <
    KIB * KIB - 16 * KIB,
  'the move of the largest item to the failed set fits a request',
);
