import { assert } from './assert.ts';

/** The pause between two checks whether a session is gone. */
export const POLL_INTERVAL_MS = 50;
/** A server that sends nothing for this long has the outcome `silent`. */
export const ANSWER_TIMEOUT_MS = 5_000;
/** A connection that should close counts as open after answering this many pings. */
export const PROBES_MAX = 200;
/** Attempts to connect to a server that may lag behind its client. */
export const CONNECT_TRIES_MAX = 100;
/** How long an abandoned session may take to expire, in addition to its timeout. */
export const GONE_TIMEOUT_MS = 30_000;
/** The default session timeout of a step. */
export const SESSION_TIMEOUT_MS = 40_000;
/** Half the shortest session timeout that a server grants, in both systems. */
export const TICK_TIME_MS = 500;
/** The allowed difference between the two systems' timestamps of one change. */
export const TIME_TOLERANCE_MS = 8_000;
/** ZooKeeper's default jute.maxbuffer: the largest frame. */
export const FRAME_BYTES_MAX = 0xfffff;
/** The number of a session's actions that a report shows. */
export const HISTORY_ENTRIES = 12;
/** The limits on runs and time for shrinking. */
export const SHRINK_RUNS_MAX = 400;
export const SHRINK_TIMEOUT_MS = 60_000;
/** Characters of a value that a report shows. */
export const SHOWN_CHARACTERS_MAX = 160;
/** Differing values that a report shows. */
export const SHOWN_MISMATCHES_MAX = 4;

assert(ANSWER_TIMEOUT_MS < SESSION_TIMEOUT_MS, 'a session outlives the wait for one answer');
assert(
  SESSION_TIMEOUT_MS <= TICK_TIME_MS * 80,
  'the servers are configured to grant the timeout that is asked for',
);
