import { assert } from '../../../shared/assert.ts';

export const SCHEDULE_LIMITS = {
  tickMs: 250,
  /** A node sends its record to its peers this often, and after each change. */
  announceEveryMs: 1_000,
  /**
   * A peer counts as present for this long after its last message. A node also waits this long for
   * its peers' records.
   */
  heardForMs: 3_000,
  /** A failed backup is tried again after this long, or after the interval if that is shorter. */
  retryMsMax: 60_000,
  /** A backup is overdue when it is late by this share of the interval, and by `lateMsMin`. */
  lateShare: 1 / 4,
  lateMsMin: 10_000,
  /** An attempt that takes longer counts as failed, and another node takes over. */
  attemptMsMax: 3_600_000,
  /** A new cluster looks for its predecessor's backups this often. */
  searchEveryMs: 10_000,
  /** It reports them for this long after its start, and for as long as it is empty. */
  predecessorMsMax: 86_400_000,
  /** The length limit of a failure's reason, as peers and `health` receive it. */
  reasonCharactersMax: 500,
} as const;

assert(SCHEDULE_LIMITS.heardForMs > 2 * SCHEDULE_LIMITS.announceEveryMs, 'a message may be lost');
assert(SCHEDULE_LIMITS.lateMsMin > SCHEDULE_LIMITS.heardForMs, 'a new leader is not late');
