/** The default of `drainTimeoutMs`. */
export const DRAIN_MS = 10_000;
/** After the default drain, runs that continue get this long. Most platforms kill after 30 s. */
export const OVERTIME_MS = 15_000;
/** The default of `restartTimeoutMs`. */
export const RESTART_TIMEOUT_MS = 60_000;
/** Time after the drain in which other replicas abort their runs, and record that. */
export const LATE_RUNS_MS = 3_000;
/** A majority that outlasts a replica's leaving by this long has not depended on that replica. */
export const EXIT_MS = 10_000;
/** Time that a holder has to return after the end of the drain has aborted its signal. */
export const HOLD_CLEAN_UP_MS = 2_000;
/** Time for which `close` still admits new locks after the earlier ones were released. */
export const LATE_LOCKS_MS = 1_000;
/** Time that a release may take while closing. Without a quorum, the session's end releases it. */
export const RELEASE_MS_MAX = 1_000;
/** Time that `close` waits for other replicas to take over singletons and cron jobs. */
export const HAND_OVER_MS_MAX = 250;
/** The default of `leaseMs`, with which a singleton moves within 1.5 s of a crash. */
export const LEASE_MS = 1_100;
/** The default of `sessionTimeoutMs`. Less the margins of a hold, it leaves more than 30 s. */
export const SESSION_TIMEOUT_MS = 35_000;
/** By default, a silent process stops being a member after this long. */
export const PACE_MS = 5_000;
/** A short session outlasts an outage of about half its timeout, which must cover the lease. */
export const PACE_LEASES = 2.5;
/** Size of a member's metadata as JSON. Every replica keeps that of all members. */
export const METADATA_BYTES_MAX = 64 * 1024;
/** Singletons per replica, and cron jobs per replica. */
export const ROLES_MAX = 1_000;
/** Length of their names. One znode lists them all, with up to 6 bytes of JSON per character. */
export const ROLE_NAME_LENGTH_MAX = 128;
/** Time for which an imbalance must last before a singleton or a cron job moves. */
export const REBALANCE_DELAY_MS = 500;
/** Concurrent runs of one cron job with `overlap: 'allow'`. */
export const CRON_RUNS_MAX = 32;
/** Starts of one tick, in case the job itself crashes its replica. */
export const CRON_ATTEMPTS_MAX = 3;
/** Length of the error message that is stored with a failed run. */
export const JOB_ERROR_LENGTH_MAX = 500;
/** A scheduler reads the wall clock at least this often, because the clock may be set. */
export const CRON_SLEEP_MS_MAX = 5_000;
/** Wall clocks that differ by no more than this agree. */
export const CLOCK_TOLERANCE_MS = 2_000;
/** Replicas whose clocks vote on the application's time. */
export const CLOCK_WITNESSES_MAX = 9;
/** Time that a replica waits for their answers. */
export const CLOCK_ANSWER_MS_MAX = 1_000;
/** A claim that is further ahead than this was made by a clock that does not agree with ours. */
export const CRON_AHEAD_MS_MAX = 2.5 * CLOCK_TOLERANCE_MS;
/** Time that a run has to return after a timeout has aborted it, before the job moves on. */
export const CRON_CLEAN_UP_MS = 2_000;
/** This long without a leader or a serving server is an outage, and no longer a failover. */
export const OUTAGE_MS = 2_000;
/** Calls that still run after their timeout, above which calls with `failFast` are refused. */
export const ABANDONED_CALLS_MAX = 10_000;

/** Limits of the metrics of queues, cron jobs and singletons. */
export const WORK_METRICS_LIMITS = {
  /** Queues that have series, and likewise cron jobs and singletons. */
  namesMax: 200,
  /** Names of one kind that are read at a time, on the session that the application uses too. */
  namesAtOnce: 20,
  /** Time that a scrape waits for its reading. */
  waitMsMax: 1_000,
  /** It then uses the previous reading, up to this age. */
  ageMsMax: 90_000,
} as const;

/** The `details` of the option `report`, as JSON. Each probe encodes them. */
export const REPORT_DETAILS_BYTES_MAX = 1024 * 1024;

/** Nested waits for locks are examined this often. A deadlock ends after three or four checks. */
export const DEADLOCK_CHECK_MS = 1_000;
/** The oldest nested waits of a process that take part in that. Their list must fit into a znode. */
export const LISTED_WAITS_MAX = 500;
