import { assert } from '../../common/assert.ts';

/** The bounds of scheduled backups. */
export const SCHEDULE_LIMITS = {
  tickMs: 250,
  /** A node sends its record to its peers this often, and after each change. */
  announceEveryMs: 1_000,
  /** A peer counts for this long after its last message. A node waits as long for the records of its peers. */
  heardForMs: 3_000,
  /** A failed backup is tried again after this long, or after the interval if that is shorter. */
  retryMsMax: 60_000,
  /** A backup is overdue when it is late by this share of the interval, and by `lateMsMin`. */
  lateShare: 1 / 4,
  lateMsMin: 10_000,
  /** Of the reason of a failure, as peers and `health` get it. */
  reasonCharactersMax: 500,
} as const;

assert(SCHEDULE_LIMITS.heardForMs > 2 * SCHEDULE_LIMITS.announceEveryMs, 'a message may be lost');
assert(SCHEDULE_LIMITS.lateMsMin > SCHEDULE_LIMITS.heardForMs, 'a new leader is not late');
