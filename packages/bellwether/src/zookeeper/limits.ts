import { LIMITS as CONSENSUS_LIMITS } from '@bellwether/cluster/internal';
import { assert } from '../common/assert.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

/** The limits of the ZooKeeper service. */
export const SERVER_LIMITS = {
  /** Default of ZooKeeper's jute.maxbuffer: the longest request. */
  frameBytesMax: MIB - 1,
  /**
   * The largest configurable value. A leader's heartbeats queue behind an entry for the same node:
   * this size takes 0.13 s at 1 Gbit/s, and 0.2 s of silence raises suspicion.
   */
  frameBytesMaxMax: 16 * MIB,
  /**
   * A longer request up to this size is skipped and answered with an error. A larger length means
   * another protocol, and the connection is closed.
   */
  skippedBytesMax: 256 * MIB,
  /** The longest reply whose length clients can represent. */
  replyBytesMax: 2 ** 31 - 1,
  /** A list with more names, or more characters in total, is sent in parts. */
  namesAtOnceMax: 2_000,
  namesAtOnceLengthMax: 256 * KIB,
  /** The next part of such a reply is built when the unsent output falls to this size. */
  longReplyUnsentBytes: 512 * KIB,
  /** The results of one multiRead, which are built at once. */
  collectiveBytesMax: 32 * MIB,
  /**
   * The first frame of a connection, which an unauthenticated client sends to request a session.
   */
  greetingFrameBytesMax: 4 * KIB,
  /** Identities of one connection, as its requests carry them in the log. */
  identitiesBytesMax: 64 * KIB,
  /** This much output is sent at once, without waiting for the end of the turn. */
  outputFlushBytes: 64 * KIB,
  /** Above this much unsent output, reading from the client pauses. */
  outputPauseBytes: 1 * MIB,
  /**
   * A client with more unsent output is disconnected at the next write. Watch events can cause
   * this, because they cannot be held back.
   */
  outputBytesMax: 16 * MIB,
  /** The unsent output of all clients. Above it, those with the most are disconnected. */
  outputBytesOfAllMax: 256 * MIB,
  /** Above this many outstanding requests, reading from the connection pauses. */
  outstandingPerConnectionMax: 1_000,
  /** Reading resumes at this many. */
  outstandingPerConnectionResume: 500,
  /**
   * Default of ZooKeeper's globalOutstandingLimit. Above this many outstanding requests in total,
   * reading pauses on connections that have any. ZooKeeper's 1,000 would throttle thirty pipelining
   * clients; `pendingProposalBytesMax` bounds the memory.
   */
  outstandingMax: 10_000,
  /** Default of ZooKeeper's znode.container.checkIntervalMs. */
  containerCheckMs: 60_000,
  /** Containers and TTL znodes that the leader checks in one tick. */
  expiryChecksPerTick: 2_000,
  /** The interval between warnings about the same quota, and the number of quotas remembered. */
  quotaWarningMs: 60_000,
  quotaWarningsKept: 1_000,
  /** Default of the watches that one session may have on this node. */
  watchesPerSessionMax: 1_000_000,
  /**
   * Watches of all clients of this node. A Map holds 2^24 paths, and one setWatches may exceed this
   * limit.
   */
  watchesMax: 14_000_000,
  /** An application's small maps and queues may exceed the quota of data by up to this share. */
  headroomShare: 1 / 4,
  /** The reserve above the quotas of data and watches, which keeps locks working. */
  reserveShare: 1 / 8,
  reserveBytesMin: 2 * MIB,
  /** A session may use it for ephemerals and watches of this size, while it has fewer than this. */
  modestBytesMax: 4 * KIB,
  modestCountMax: 256,
  /** Bytes proposed and not yet applied. Above this, reading from all clients pauses. */
  pendingProposalBytesMax: 16 * MIB,
  /** Reading resumes below this. */
  pendingProposalBytesResume: 8 * MIB,
  /**
   * The interval at which a node with clients checks its contact with the leader, and the number of
   * open questions. After `contactLostMsMin` without an answer, or half a session's timeout if that
   * is longer, the client is disconnected so that another node can keep its session.
   */
  contactAskMs: 200,
  contactQuestionsMax: 256,
  contactLostMsMin: 1_000,
  /** The shortest interval between state digests. They are sent only after writes. */
  digestReportMs: 1_000,
  /**
   * A connection that sends no first frame, or does not read its last reply, is closed after this
   * long.
   */
  transientMsMax: 30_000,
  /** A node that was removed waits this long for the outcomes of its clients' reconfigs. */
  removedGraceMsMax: 2_000,
  /**
   * A stopping node waits this long for requests in flight, and again for clients to read their
   * replies.
   */
  drainMsMax: 500,
  /** Connections waiting to be accepted by the kernel. */
  listenBacklog: 1_024,
  /** Output buffers kept for reuse, and the largest one that is. */
  outputBuffersKept: 64,
  outputBufferKeptBytesMax: 128 * KIB,
  /**
   * The buffer that encodes requests for the log is released when it has grown beyond this size.
   */
  commandKeptBytesMax: 2 * MIB,
  /** A reply that outgrows this size is abandoned at once: one request can ask for gigabytes. */
  outputBufferBytesMax: 80 * MIB,
  /** Reusable records of waiting requests. */
  requestsKept: 4_096,
} as const;

const limits = SERVER_LIMITS;
assert(limits.watchesPerSessionMax < limits.watchesMax, 'one session does not use up all watches');
assert(
  limits.watchesMax + limits.frameBytesMaxMax / 8 < 2 ** 24,
  'one more setWatches fits into a Map, however short its paths are',
);
assert(limits.frameBytesMax < limits.outputPauseBytes, 'one reply does not pause a client');
assert(limits.greetingFrameBytesMax < limits.frameBytesMax, 'the first frame has a lower limit');
assert(limits.frameBytesMax < limits.frameBytesMaxMax, 'the default can be raised');
assert(
  limits.frameBytesMaxMax + 2 * limits.identitiesBytesMax < CONSENSUS_LIMITS.proposalBytesMax,
  'a request and its identities fit into a proposal',
);
assert(
  limits.frameBytesMaxMax < limits.skippedBytesMax,
  'a slightly oversized request is answered',
);
assert(
  limits.collectiveBytesMax < limits.outputBufferBytesMax,
  'a multiRead ends by its own limit',
);
assert(
  limits.longReplyUnsentBytes < limits.outputPauseBytes,
  'a long reply does not pause its client',
);
assert(limits.longReplyUnsentBytes >= 128 * KIB, 'the socket emits drain at this size');
assert(
  limits.outstandingPerConnectionMax < limits.outstandingMax,
  'one connection cannot exhaust the global limit',
);
assert(
  limits.frameBytesMaxMax * 4 + limits.outputFlushBytes < limits.outputBufferBytesMax,
  'the reply to the longest multi fits after the unsent output',
);
assert(
  limits.outputBytesMax * 4 <= limits.outputBytesOfAllMax,
  'one client cannot exhaust the global limit',
);
assert(limits.outputFlushBytes < limits.outputPauseBytes, 'a pause is seen within the turn');
assert(
  limits.outputPauseBytes * 2 < limits.outputBytesMax,
  'a client is paused before it is disconnected',
);
assert(
  limits.outstandingPerConnectionResume < limits.outstandingPerConnectionMax,
  'reading resumes below where it stops',
);
assert(
  limits.pendingProposalBytesResume < limits.pendingProposalBytesMax,
  'reading resumes below where it stops',
);
