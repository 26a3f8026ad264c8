import { assert } from './assert.ts';

/** Default cluster size. */
export const NODES = 3;
/** Length of a round's fault phase. */
export const FAULTS_MS = 20_000;
/** Time for which clients run before the first fault. */
export const SETTLE_MS = 500;
/** Mean interval between faults. */
export const STRIKE_INTERVAL_MS = 1_200;
/** Range of a fault's duration. */
export const FAULT_MS_MIN = 200;
export const FAULT_MS_MAX = 5_000;
/** Maximum concurrent faults; with more, the cluster would make no progress. */
export const STRIKES_MAX = 3;

/** The time after healing within which every node serves and every client is answered. */
export const LIVENESS_MS = 30_000;
/** Time allowed for a node to stop. */
export const STOP_MS_MAX = 15_000;
/** Time within which a disk fault explains a node's exit, allowing for a busy machine. */
export const DISK_FAILURE_MS_MAX = 30_000;
/** Time allowed for a new cluster to elect its first leader. */
export const START_MS_MAX = 30_000;
export const POLL_MS = 50;

/** Number of clients that use our library, and of those that use node-zookeeper-client. */
export const OWN_CLIENTS = 9;
export const FOREIGN_CLIENTS = 2;
/** Mean interval between a client's operations. */
export const ACT_INTERVAL_MS = 25;
/** Mean interval at which a client crashes and a new one starts. */
export const REPLACE_MS = 4_000;
/** Range of the clients' session timeouts. */
export const SESSION_MS_MIN = 2_000;
export const SESSION_MS_MAX = 6_000;
/** Maximum requests in flight per client. */
export const PENDING_MAX = 24;
/** Maximum ephemerals per client. */
export const EPHEMERALS_MAX = 4;

/** Size of a node's disk: small enough to fill quickly, and large enough for hours of running. */
export const DISK_BYTES = 768 * 1024 * 1024;
/** Rounds per cluster; the next cluster gets a new environment. */
export const ROUNDS_PER_CLUSTER = 6;
/** Probability that an environment has each trait. */
export const TRAIT_CHANCE = 0.8;
/** The longest of the occasional long flushes of a healthy disk. */
export const LONG_FLUSH_MS = 1_000;
/** Range of a slow disk's added latency. */
export const SLOW_DISK_MS_MIN = 5;
export const SLOW_DISK_MS_MAX = 400;
/** Maximum wall clock offset. */
export const CLOCK_OFFSET_S_MAX = 86_400;

assert(FAULT_MS_MAX < FAULTS_MS, 'a fault ends within the time for faults');
assert(SESSION_MS_MAX < LIVENESS_MS / 2, 'a session without a client is over in time');
