import { LIMITS as CONSENSUS_LIMITS } from '@bellwether/cluster/internal';
import { assert } from '../common/assert.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

/** Every bound of the client side of a node. Bytes and milliseconds are named as such. */
export const SERVER_LIMITS = {
  /** Default of ZooKeeper's jute.maxbuffer: the longest request. */
  frameBytesMax: MIB - 1,
  /**
   * The most that it can be set to. Heartbeats of a leader wait behind an entry that is on its way
   * to the same node: 0.13 s at 1 Gbit/s, and a silence of 0.2 s is one.
   */
  frameBytesMaxMax: 16 * MIB,
  /**
   * A longer request up to this is passed over and answered with an error. What announces more is
   * no request, but somebody who speaks another protocol: the connection is closed.
   */
  passedOverBytesMax: 256 * MIB,
  /** The longest reply, as far as clients can count. */
  replyBytesMax: 2 ** 31 - 1,
  /**
   * Longer lists of names are sent part by part, as are those whose names have more characters
   * together.
   */
  namesAtOnceMax: 2_000,
  namesAtOnceLengthMax: 256 * KIB,
  /**
   * The next part of a reply that is sent part by part is made when the client has taken all but
   * this.
   */
  longReplyUnsentBytes: 512 * KIB,
  /** The answers to one multiRead, which are made at once. */
  collectiveBytesMax: 32 * MIB,
  /** The first frame of a connection, by which strangers ask for a session. */
  greetingFrameBytesMax: 4 * KIB,
  /** Identities of one connection, as its requests carry them in the log. */
  identitiesBytesMax: 64 * KIB,
  /** Replies of one turn that are sent before its end. */
  outputFlushBytes: 64 * KIB,
  /** Replies that a client has not taken yet; above it, nothing more is read from that client. */
  outputPauseBytes: 1 * MIB,
  /**
   * The same; a client that has left more than this, and is to be sent something else, is
   * disconnected. Watch events get it here, they can't be held.
   */
  outputBytesMax: 16 * MIB,
  /**
   * Replies that all clients together have not taken; above it, those go who have the most to take.
   */
  outputBytesOfAllMax: 256 * MIB,
  /**
   * Requests of one connection that wait for their turn; above it, nothing more is read from it.
   */
  outstandingPerConnectionMax: 1_000,
  /** When so few are left, reading goes on. */
  outstandingPerConnectionResume: 500,
  /**
   * Default of ZooKeeper's globalOutstandingLimit: requests of all connections that wait. Above it,
   * nothing more is read from those who have any. ZooKeeper's 1,000 would stop thirty clients that
   * pipeline; what waits here is bounded in bytes too (pendingProposalBytesMax).
   */
  outstandingMax: 10_000,
  /** Default of ZooKeeper's znode.container.checkIntervalMs. */
  containerCheckMs: 60_000,
  /** Containers and TTL nodes that the leader looks at in one tick. */
  mortalsPerTick: 2_000,
  /** The same quota is reported so often, and so many are remembered. */
  quotaWarningMs: 60_000,
  quotaWarningsKept: 1_000,
  /** Default of the watches that one session may have on this node. */
  watchesPerSessionMax: 1_000_000,
  /**
   * Watches of all clients of this node: a Map of their paths holds 2^24, and one setWatches may be
   * on top.
   */
  watchesMax: 14_000_000,
  /** Bytes proposed and not yet applied; above it, nothing is read from any client. */
  pendingProposalBytesMax: 16 * MIB,
  /** Below it reading goes on. */
  pendingProposalBytesResume: 8 * MIB,
  /**
   * How often a node with clients asks the leader whether it is heard, and how many questions may
   * be under way. Without an answer for this long, or for half of its session's timeout if that is
   * more, a client is let go: somewhere else its session can be kept.
   */
  contactAskMs: 200,
  contactQuestionsMax: 256,
  contactLostMsMin: 1_000,
  /** Nodes tell each other what their state comes to at most so often, and only after writes. */
  digestReportMs: 1_000,
  /** A connection that says nothing first, or does not take its last reply, is cut after this. */
  transientMsMax: 30_000,
  /** A node that was removed waits this long for the outcomes of its clients' reconfigs. */
  farewellMsMax: 2_000,
  /**
   * A node that stops waits this long for what is in flight, and for clients to take their replies.
   */
  drainMsMax: 500,
  /** Connections waiting to be accepted by the kernel. */
  listenBacklog: 1_024,
  /** Output buffers kept for reuse, and the largest one that is. */
  outputBuffersKept: 64,
  outputBufferKeptBytesMax: 128 * KIB,
  /**
   * The buffer in which requests are written for the log is not kept when it has grown beyond this.
   */
  commandKeptBytesMax: 2 * MIB,
  /**
   * A reply that outgrows its buffer is given up at once: there can be gigabytes behind one
   * request.
   */
  outputBufferBytesMax: 80 * MIB,
  /** Reusable records of waiting requests. */
  requestsKept: 4_096,
} as const;

const limits = SERVER_LIMITS;
assert(limits.watchesPerSessionMax < limits.watchesMax, 'one session does not use up all watches');
assert(
  limits.watchesMax + limits.frameBytesMaxMax / 8 < 2 ** 24,
  'the watches of a setWatches fit, too, however short their paths are',
);
assert(limits.frameBytesMax < limits.outputPauseBytes, 'one reply does not pause a client');
assert(limits.greetingFrameBytesMax < limits.frameBytesMax, 'strangers are allowed less');
assert(limits.frameBytesMax < limits.frameBytesMaxMax, 'the default can be raised');
assert(
  limits.frameBytesMaxMax + 2 * limits.identitiesBytesMax < CONSENSUS_LIMITS.proposalBytesMax,
  'a request fits a proposal, with who sent it',
);
assert(
  limits.frameBytesMaxMax < limits.passedOverBytesMax,
  'what is a little too long is answered',
);
assert(
  limits.collectiveBytesMax < limits.outputBufferBytesMax,
  'a multiRead ends by its own limit',
);
assert(
  limits.longReplyUnsentBytes < limits.outputPauseBytes,
  'a long reply goes on without a pause',
);
assert(
  limits.longReplyUnsentBytes >= 128 * KIB,
  'a socket that has more to send says when it is empty',
);
assert(
  limits.outstandingPerConnectionMax < limits.outstandingMax,
  'one connection does not use up what all may have',
);
assert(
  limits.frameBytesMaxMax * 4 + limits.outputFlushBytes < limits.outputBufferBytesMax,
  'the reply to the longest multi fits, behind what was not sent yet',
);
assert(
  limits.outputBytesMax * 4 <= limits.outputBytesOfAllMax,
  'one client does not use up what all may have',
);
assert(limits.outputFlushBytes < limits.outputPauseBytes, 'a pause is seen within the turn');
assert(limits.outputPauseBytes * 2 < limits.outputBytesMax, 'a paused client is not yet lost');
assert(
  limits.outstandingPerConnectionResume < limits.outstandingPerConnectionMax,
  'reading resumes below where it stops',
);
assert(
  limits.pendingProposalBytesResume < limits.pendingProposalBytesMax,
  'reading resumes below where it stops',
);
