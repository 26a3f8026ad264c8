import { assert } from '../../common/assert.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

/** Limits of the connections between scripts and replicas. */
export const SCRIPT_LIMITS = {
  /** Per replica. A script has one connection, and one more for each database. */
  connectionsMax: 1024,
  /** A small replica accepts one for this much of its memory, and this share of its descriptors. */
  memoryBytesPerConnection: 1 * MIB,
  descriptorShare: 1 / 4,
  /** Further connections, which keep the command line working on a full replica. */
  adminConnections: 8,
  /** The streams that a replica accepts, within `descriptorShare`, and likewise those it opens. */
  streamsMax: 20_000,
  /** The handshakes of streams to one replica that run at once. Its port drops a larger burst. */
  streamDialsMax: 32,
  /** TCP checks a stream that has been idle for this long, so one to a lost machine closes. */
  streamKeepAliveMs: 30_000,
  /** They fit the largest write and the largest result of a database, as text. */
  requestBytesMax: 8 * MIB,
  replyBytesMax: 400 * MIB,
  /** The calls of one connection that run at once, and those that may wait in the script. */
  runningCallsMax: 256,
  waitingCallsMax: 100_000,
  /** A replica stops reading when the running calls of all scripts are this large. */
  runningBytesMax: 32 * MIB,
  /** A call counts as this much more than its request. */
  callBytes: 2 * KIB,
  /** No result is computed while this much is unsent to the one script, or to all. */
  unsentBytesMax: 1 * MIB,
  unsentBytesOfAllMax: 64 * MIB,
  /** A replica sends a heartbeat this often. */
  tickMs: 500,
  /** A script that keeps others waiting for memory for this long is disconnected. */
  stallMsMax: 5_000,
  /** So is one that reads nothing for this long, because its backup may hold a snapshot. */
  unreadMsMax: 120_000,
  /** A replica that stops asks all sessions to move within this time. */
  moveMs: 400,
  /** Either side waits this long for the calls in flight when it closes. */
  drainMsMax: 2_000,
  /** The default of `connectTimeoutMs`. */
  connectMs: 30_000,
  /** A script logs why it waits after this long. */
  warnMs: 3_000,
  /** It tries the next replica after this long, and all of them again after this pause. */
  staggerMs: 200,
  retryMs: 200,
  /** It continues with the known addresses if DNS takes longer than this. */
  lookUpMs: 50,
  /** A refusal ends the search after this long. A database may be about to be created. */
  refusedMs: 1_000,
  noDatabaseMs: 5_000,
  /** A read fails once it has lost this many replicas, because it may be what stops them. */
  lossesMax: 2,
} as const;

assert(SCRIPT_LIMITS.requestBytesMax < SCRIPT_LIMITS.runningBytesMax, 'the largest call can run');
assert(SCRIPT_LIMITS.moveMs < SCRIPT_LIMITS.drainMsMax, 'the last session has time to move');
