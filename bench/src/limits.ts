import { FOUR_LETTER_TIMEOUT_MS } from '@bellwether/testbed';
import { assert } from './assert.ts';

export const NODES = 3;
/** Session timeout requested by the load generator. */
export const SESSION_TIMEOUT_MS = 30_000;
/** Time allowed for a new ensemble to elect a leader. */
export const READY_TIMEOUT_MS = 60_000;
/** Time allowed for supervisors to copy a large folder. */
export const ADOPTION_MS_MAX = 1_800_000;
/** Time allowed for the clients to connect and create their znodes. */
export const SETUP_TIMEOUT_MS = 30_000;
/** Time allowed for in-flight requests to complete after a load ends. */
export const DRAIN_TIMEOUT_MS = 15_000;
/** Time allowed for a graceful shutdown before the server is killed. */
export const STOP_TIMEOUT_MS = 5_000;
/** Interval between readiness checks. */
export const POLL_INTERVAL_MS = 50;
/** Size of a client socket's read buffer. */
export const READ_BUFFER_BYTES = 256 * 1024;

/** Time spent writing before a fault is injected, which keeps startup effects out of the result. */
export const SETTLE_MS = 2000;
/** Bellwether does not treat a leader as stuck during its first 3 s. */
export const GRACE_MS = 3_500;
/** Minimum observation time after a fault. A second interruption within it counts too. */
export const QUIET_AFTER_MS = 500;
/**
 * Duration of a gray failure. It exceeds ZooKeeper's 10 s limit on a silent peer, and ends before
 * TCP's sixth retransmission, which is followed by 13 s of silence.
 */
export const GRAY_FAULT_MS = 12_000;
/** The latency beside a slow leader is measured from this time after the fault began. */
export const ADAPTATION_MS = 10_000;
/** A pause has ended once no gap between writes has exceeded STEADY_GAP_MS for this long. */
export const STEADY_MS = 2_000;
export const STEADY_GAP_MS = 150;
/** Time spent writing at full speed before latencies are compared, so that the code is compiled. */
export const WARM_UP_MS = 4_000;
/** A paced writer's time between a reply and the next write. It keeps the cores mostly idle. */
export const PACE_MS = 5;
/** Interval between the queries that find leader changes. */
export const TERM_POLL_INTERVAL_MS = 200;
/** A failover that takes longer has failed. */
export const FAILOVER_MS_MAX = 60_000;
/** A request without a reply after this long counts as failed. */
export const ANSWER_TIMEOUT_MS = 30_000;
/** Delay before a writer reconnects. */
export const REOPEN_PAUSE_MS = 2;

assert(ANSWER_TIMEOUT_MS < FAILOVER_MS_MAX, 'a lost answer does not use up the round');
assert(DRAIN_TIMEOUT_MS < SESSION_TIMEOUT_MS, 'sessions outlive the wait for their last answers');
assert(GRAY_FAULT_MS < SESSION_TIMEOUT_MS, 'a session outlives a bad link');
assert(ADAPTATION_MS < GRAY_FAULT_MS, 'a slow leader is measured while it is slow');
assert(POLL_INTERVAL_MS < FOUR_LETTER_TIMEOUT_MS, 'a look is shorter than its timeout');
assert(FOUR_LETTER_TIMEOUT_MS < READY_TIMEOUT_MS, 'a silent server does not use up the start');
