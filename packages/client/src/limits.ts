import { FRAME_BYTES_MAX_DEFAULT } from '@bellwether/protocol';
import { violated } from './assert.ts';

/** The timeout that a new session requests; the server may grant more or less. */
export const SESSION_TIMEOUT_MS_DEFAULT = 10_000;
/** The protocol's maximum, 24.8 days. Servers usually grant less. */
export const SESSION_TIMEOUT_MS_MAX = 2 ** 31 - 1;
/** Request timeout, including the wait for a connection. */
export const REQUEST_TIMEOUT_MS_DEFAULT = 30_000;
/** Time that `Client.connect` waits for the first session. */
export const CONNECT_TIMEOUT_MS_DEFAULT = 30_000;
/** Maximum number of queued and in-flight requests. */
export const REQUESTS_MAX_DEFAULT = 100_000;
/** Maximum bytes buffered for sending; further requests are rejected. */
export const OUTGOING_BYTES_MAX = 64 * 1024 * 1024;
/** A write buffer that has grown beyond this size is released after use. */
export const OUTGOING_BYTES_KEPT = 1024 * 1024;
/** Maximum request size: the default of ZooKeeper's `jute.maxbuffer`. */
export const REQUEST_BYTES_MAX_DEFAULT = FRAME_BYTES_MAX_DEFAULT;
/** A request smaller than this is never blamed for a closed connection. */
export const SUSPECT_BYTES_MIN = 64 * 1024;
/** Time for which the client remembers that a large request caused a disconnect. */
export const SUSPICION_KEPT_MS = 60_000;
/** Disconnects before a request's size is blamed: more than restarting five servers causes. */
export const SUSPECT_CLOSINGS_MIN = 6;
/** Maximum number of watches per client, of all kinds. */
export const WATCHES_MAX_DEFAULT = 1_000_000;
/**
 * Maximum reply size; a larger reply closes the connection. It fits ten million children but still
 * detects a non-ZooKeeper server: `HTTP`, read as a length, is larger.
 */
export const REPLY_BYTES_MAX_DEFAULT = 1024 * 1024 * 1024;
/** Approximate maximum size of one request that restores watches. */
export const RESTORE_BYTES_MAX = 128 * 1024;
/** The restore size is halved after each disconnect during a restore, down to this minimum. */
export const RESTORE_BYTES_MIN = 1024;
/** Maximum events buffered in a watch stream; on overflow they are replaced by one `gap`. */
export const STREAM_EVENTS_MAX_DEFAULT = 10_000;
/** Delay between attempts to add a persistent watch. */
export const WATCH_PAUSE_MS = 100;
/** Initial delay after all servers have been tried. It doubles each round, up to the maximum. */
export const BACKOFF_MS_MIN = 20;
export const BACKOFF_MS_MAX = 2_000;
/** Bounds on the time that one server has to accept the connection and answer the handshake. */
export const ATTEMPT_MS_MIN = 500;
export const ATTEMPT_MS_MAX = 5_000;
/** DNS lookup timeout, after which the client moves on to the next server. */
export const LOOKUP_MS_MAX = 12_000;
/** Time that a connection round waits for DNS results if some servers are already known. */
export const DISCOVERY_WAIT_MS = 100;
/** Time for which a server is avoided after a failure. */
export const FAILURE_KEPT_MS = 30_000;
/**
 * After all servers have rejected the handshake for this long, the client checks whether their data
 * was replaced. It repeats the check at the same interval.
 */
export const HISTORY_CHECK_MS = 1_000;
/** Time that `close` waits for the server's reply. */
export const CLOSE_MS_MAX = 2_000;
/**
 * A server reports client activity to the leader within this share of the timeout (half a tick).
 */
export const REPORT_SHARE = 1 / 4;
/** Interval between session confirmations while a hold exists, as a share of the timeout. */
export const CONFIRM_INTERVAL_SHARE = 1 / 6;
/** Share of the timeout after which an unanswered confirmation makes the client switch servers. */
export const CONFIRM_TIMEOUT_SHARE = 1 / 4;
/** Advance warning that holders get before the session may expire, as a share of the timeout. */
export const NOTICE_SHARE = 1 / 12;
/** The same before a lease may expire. */
export const LEASE_NOTICE_MS = 100;
/** Interval between recorded send times, as a share of the timeout. */
export const SAMPLE_INTERVAL_SHARE = 1 / 24;
/** Smallest jump of the wall clock, relative to the monotonic clock, that counts as missed time. */
export const MISSED_MS_MIN = 20;
/** Default of ZooKeeper's `tickTime`. */
export const SERVER_TICK_MS_DEFAULT = 2_000;
/** A timer that fires this late indicates that the process was stalled. */
export const STALL_MS = 250;
/** Initial delay between probes for a server with a quorum. It doubles, up to the maximum. */
export const READ_WRITE_SEARCH_MS_MIN = 100;
export const READ_WRITE_SEARCH_MS_MAX = 60_000;

if (BACKOFF_MS_MIN >= BACKOFF_MS_MAX) {
  violated('the backoff must grow');
}
if (FAILURE_KEPT_MS <= BACKOFF_MS_MAX) {
  violated('a failure must be remembered in the next round');
}
if (LOOKUP_MS_MAX <= 10_000) {
  violated('a lookup must outlast two dead name servers, at 5 s each');
}
if (ATTEMPT_MS_MIN >= ATTEMPT_MS_MAX) {
  violated('ATTEMPT_MS_MIN must be below its maximum');
}
if (RESTORE_BYTES_MAX >= REQUEST_BYTES_MAX_DEFAULT) {
  violated('a restore request must fit the request size limit');
}
if (RESTORE_BYTES_MIN >= RESTORE_BYTES_MAX) {
  violated('RESTORE_BYTES_MIN must be below its maximum');
}
if (REQUEST_BYTES_MAX_DEFAULT >= OUTGOING_BYTES_MAX) {
  violated('the largest request must fit the output buffer');
}
if (REPORT_SHARE + 2 * CONFIRM_INTERVAL_SHARE + SAMPLE_INTERVAL_SHARE >= 2 / 3) {
  violated('a confirmed session must stay safe well past the next confirmation');
}
if (
  REPORT_SHARE +
    SAMPLE_INTERVAL_SHARE +
    CONFIRM_INTERVAL_SHARE +
    CONFIRM_TIMEOUT_SHARE +
    NOTICE_SHARE >=
  5 / 6
) {
  violated('there must be time to replace a silent server before holders have to stop');
}
if (OUTGOING_BYTES_KEPT >= OUTGOING_BYTES_MAX) {
  violated('the retained buffer must be below the output limit');
}
if (READ_WRITE_SEARCH_MS_MIN >= READ_WRITE_SEARCH_MS_MAX) {
  violated('the search interval must grow');
}

/** Each step of a move to another server is limited to this time and this share of the timeout. */
export const MOVE_STEP_MS_MAX = 1_000;
export const MOVE_STEP_SHARE = 0.1;
/** A search for a serving server asks the next one if the previous has not replied in this time. */
export const SEARCH_STAGGER_MS = 50;

/** Time within which a server that has stopped responding is replaced. */
export const FAILOVER_TIMEOUT_MS_DEFAULT = 1_000;
/** For a distant server, that time is at least this many round trips. */
export const FAILOVER_ROUND_TRIPS_MIN = 12;

// The waits of a failover, as shares of that time.

/** Silence after which a client that only waits for watch events sends a ping. */
export const IDLE_SHARE = 0.35;
/** For any data after a request, before the ping. */
export const REPLY_SHARE = 0.15;
/** For the ping's reply. */
export const PING_SHARE = 0.3;
/** For another server's reply, before the search is repeated. */
export const SEARCH_SHARE = 0.5;
/** Before the search is repeated, if all servers have replied that they are not serving. */
export const RETRY_SHARE = 0.08;
/** For the silent server's reply on a second connection. */
export const PROBE_SHARE = 0.25;
/** The slowest link, 1 Mbit/s, on which that reply may wait for the client's own requests. */
export const SLOW_LINK_BYTES_PER_MS = 125;
/** For a server to learn of the leader that another server already has. */
export const LEADER_SHARE = 0.2;

/** The waits of a search grow slowly, so that the end of an election is noticed soon. */
export const SEARCH_GROWTH = 1.3;
/** These waits grow to at most this multiple while the outcome stays the same. */
export const PATIENCE_MAX = 8;

if (REPLY_SHARE + PING_SHARE + Math.max(IDLE_SHARE, PROBE_SHARE) > 0.9) {
  violated('a failover must leave time to find another server and connect to it');
}

/** A hold that is released within this time saves the request and the event of a watch. */
export const HOLD_WATCH_DELAY_MS = 1;
