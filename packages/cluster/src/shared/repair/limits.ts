import type { ScrubPace } from '@bellwether/storage';
import { assert } from '../assert.ts';

export const REPAIR_LIMITS = {
  /** Interval between attempts to write to a full disk, or to start on one. */
  spaceRetryMs: 500,
  /** Interval between requests for a peer's snapshot. */
  askMs: 200,
  /** The next peer is asked when one has sent nothing for this long. */
  donorMs: 3_000,
  /** A rebuild that has waited this long for a snapshot is reported as blocked. */
  blockedMs: 30_000,
  /**
   * Interval between attempts to replace a damaged file with a snapshot, or to store one on a full
   * disk.
   */
  snapshotRetryMs: 2_000,
  /** A leader stops when an unreadable entry has kept it from committing for this long. */
  uncommittedMsMax: 10_000,
  /** A node that diverges more often than this within `divergenceWindowMs` stops. */
  divergencesMax: 3,
  divergenceWindowMs: 3_600_000,
  /** Interval between checks whether a durable state still has its files. */
  stateCheckMs: 2_000,
  /**
   * Retries to write such a state back before that is reported as blocked, or a stop goes ahead.
   * They outlast the time that the log needs to lock the directory again.
   */
  rescueRetries: 4,
  /** Interval between checks of the size of `damaged/`. */
  pruneMs: 60_000,
} as const;

export const DEFAULT_SCRUB: ScrubPace = { intervalMs: 300_000, bytesPerSecond: 1024 * 1024 };

assert(
  REPAIR_LIMITS.donorMs > 2 * REPAIR_LIMITS.askMs,
  'a donor is asked again after its snapshot',
);
assert(REPAIR_LIMITS.blockedMs > 4 * REPAIR_LIMITS.donorMs, 'all peers are asked before that');
