import { assert } from '../assert.ts';

/** Limits and intervals of the witness. Names include the unit. */
export const WITNESS_LIMITS = {
  recordCharactersMax: 64 * 1024,
  /** Nodes whose latest claim the record lists. */
  claimsMax: 16,
  /** Earlier clusters that the record lists. */
  replacedMax: 32,
  /** Members and former members that the record lists. */
  replicasMax: 128,
  requestTimeoutMs: 5_000,
  /** More refused writes in a row count as a failure of the witness. */
  conflictsMax: 5,
  /** Interval at which the leader renews the record. */
  renewMs: 2_500,
  /** Interval at which one of the followers reads it. */
  followMs: 30_000,
  /** The same for each follower while it or its leader cannot use the witness. */
  retryMsMax: 15_000,
  /** Interval between the requests of a node that is waiting for the record to change. */
  pollMs: 500,
  /** Interval at which the consensus repeats its request for a claim. */
  claimRetryMs: 200,
  /** A failover gives up one request after this long. */
  hurryMs: 300,
  /** A problem is reported once it has lasted this long. */
  reportAfterMs: 1_000,
  /** The silence of a lost partner, and the most that a busy node adds. A lease outlasts both. */
  lostMs: { silent: 400, late: 200 },
  /** A voter that is heard, but neither votes nor acknowledges, is dropped after this long. */
  patienceMs: 2_000,
  /** A voter that lets its partner claim first also waits for this many answers of the witness. */
  headStartAnswers: 4,
  /** A renewal lets a cluster without disks lead for at least this long. */
  leaseMsMin: 8_000,
  /** The record's bound on the fencing tokens is this many of their margins ahead. */
  tokenMargins: 1_000,
} as const;

const { renewMs, leaseMsMin } = WITNESS_LIMITS;
assert(3 * renewMs < leaseMsMin, 'a lease outlasts two failed renewals');
