import { assert } from './assert.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

/** The runtime's limits. Names include the unit. */
export const LIMITS = {
  /** Largest proposal payload: the largest ZooKeeper request plus our own header. */
  proposalBytesMax: 17 * MIB,
  /** Largest batch of commands sent to the consensus, and on to the leader. */
  commandBatchBytesMax: 4 * MIB,
  /** Entry data in one AppendEntries. At least one entry is always sent. */
  appendBytesMax: 512 * KIB,
  inflightMessagesMax: 64,
  inflightBytesMax: 8 * MIB,
  /** Uncommitted bytes at which a leader stops accepting proposals. */
  uncommittedBytesMax: 64 * MIB,
  committedBytesMax: 1 * MIB,
  /** A node with a slow disk applies committed entries while less than this waits for its flush. */
  unflushedBytesMax: 8 * MIB,
  /** Committed bytes delivered to the service but not yet applied. */
  deliveredBytesMax: 8 * MIB,
  /** The same during replay at startup. Lower, because the process keeps the buffers' memory. */
  replayedBytesMax: 2 * MIB,
  /** Other nodes' commands wait this long for more, up to this size: see BatchingPort. */
  batchingMs: 5,
  batchingBytesMax: 8 * KIB,
  /** They do not wait for this long after a command of this node. */
  unbatchedAfterWriteMs: 50,
  /** Applied bytes after which the service reports progress at once, rather than periodically. */
  appliedReportBytes: 256 * KIB,
  /** Larger batches go to the service in reusable buffers. The pool keeps this many bytes. */
  pooledBytesMin: 8 * KIB,
  pooledBytesKept: 8 * MIB,
  /** Growth of the consensus thread's off-heap memory that triggers a young collection. */
  youngBytesMax: 4 * MIB,
  /** Client command bytes after which a server's service collects its young generation. */
  youngCommandBytesMax: 4 * MIB,
  /** A server's young generation above this size is collected at least this often. */
  idleYoungBytesMax: 2 * MIB,
  shrinkIntervalMs: 3_000,
  /**
   * Size that the heap of the server's consensus process, including external memory, reaches before
   * the first full collection.
   */
  consensusHeapMibMin: 64,
  /** Buffer shared with a log's I/O thread. Only the used part is resident. Grows on demand. */
  ioBufferBytes: 8 * MIB,
  /** The thread that flushes an embedded node's snapshots exits after this long without work. */
  flusherIdleMs: 10_000,
  /** Size of a consensus thread's young generation. `YoungCollector` has to fill a third of it. */
  threadYoungMibMax: 48,
  /** The same with a log in memory, whose node shares a small container with an application. */
  memoryThreadYoungMibMax: 6,
  /**
   * Largest peer frame: the largest proposal plus the rest of its batch. Older builds accept 16
   * MiB, but they also reject the requests that would need more.
   */
  peerFrameBytesMax: 40 * MIB,
  /** Send queue limit for one peer. Above it, messages are dropped and the peer is probed. */
  peerQueueBytesMax: 64 * MIB,
  /** Largest single read from a plaintext peer connection. */
  peerReadBytes: 256 * KIB,
  /** Number and maximum size of the write buffers kept for reuse. */
  writeBuffersKept: 16,
  writeBufferKeptBytesMax: 2 * MIB,
  /** Largest snapshot chunk of an embedded state machine. The server has its own limit. */
  snapshotChunkBytesMax: 256 * KIB,
  /** A node that sends a snapshot lets its event loop run after this many bytes. */
  snapshotBytesPerTurn: 128 * KIB,
  /** Chunks delivered to the service but not yet restored. */
  restoreChunksInFlightMax: 4,
  /** Chunks that are requested ahead from a durable state machine, whose state may be large. */
  durableChunksInFlightMax: 8,
  /**
   * The log of a durable state machine is kept for followers that are catching up, while it is
   * smaller than this or than the state.
   */
  heldLogBytesMin: 1024 * MIB,
  /** A server pauses about this long between snapshot chunks, or until this much is committed. */
  snapshotPauseMs: 5,
  snapshotPauseBytesMax: 128 * KIB,
  /** Log bytes since the last snapshot after which the next is taken. */
  snapshotAfterBytes: 64 * MIB,
  /** A durable state machine takes a checkpoint after this share of `snapshotAfterBytes`. */
  checkpointShare: 1 / 4,
  /** A server counts as idle if it committed fewer than this many bytes in this period. */
  quietBytesMax: 64 * KIB,
  quietMs: 1_000,
  /** Time that a returning peer gets to catch up before an idle snapshot is taken. */
  quietAfterReturnMs: 10_000,
  /** An idle snapshot requires this much new log, in bytes and as a share of the last snapshot. */
  quietSnapshotBytesMin: 4 * MIB,
  quietSnapshotShareMin: 1 / 16,
  /** Entries kept before a snapshot's index, so that a briefly absent node needs no snapshot. */
  entriesKeptBeforeSnapshot: 20_000,
  /** Fewer are kept if they are larger than this together. */
  keptLogBytesMax: 512 * MIB,
  /** Or than this share of the space that would be free without the log. */
  keptLogDiskShare: 0.25,
  /** On a small disk, a snapshot is taken when the log has grown by this share of it. */
  snapshotDiskShare: 0.125,
  /** The retention of a log in memory. It also grows with the state: see SnapshotTaker. */
  memorySnapshotAfterBytes: 4 * MIB,
  memorySegmentBytes: 1 * MIB,
  memoryKeptBytesMax: 8 * MIB,
  /** Shares of the snapshot's size: the log until the next one, and that kept for a slow follower. */
  memorySnapshotGapShare: 1 / 4,
  memoryHeldShare: 3 / 4,
  /** The entry cache of a log in memory, which only saves decoding. */
  memoryCacheBytesMax: 4 * MIB,
  /** Limit on commands sent to a new leader before its first entry is committed here. */
  earlyCommandBytesMax: 256 * KIB,
  /** Limit on commands that a candidate receives with votes: enough for a few voters. */
  piggybackedBytesMax: 4 * MIB,
  /** Entries of earlier terms that a new leader searches for duplicates of early commands. */
  earlierEntriesMax: 20_000,
  /** The same in bytes: the entries may have to be read from disk in one event loop turn. */
  earlierBytesMax: 8 * MIB,
  tickMs: 10,
  tickMsMax: 60_000,
  /** Missed ticks that a late timer makes up for. */
  ticksMadeUpMax: 3,
  heartbeatTicks: 5,
  /** A replaced leader that missed more heartbeats than this is reported as silent. */
  reportedSilenceBeats: 2,
  /** How long the record of a handover waits for the old leader's message, which has the reason. */
  handOverReasonWaitMs: 1_000,
  /** After this long without a write, the last write is confirmed: see LogStore.confirm. */
  confirmTicks: 100,
  /** The election timeout is a fallback for failures that the faster failure detector misses. */
  electionTicksMin: 100,
  electionTicksSpread: 50,
  /**
   * When the leader is lost, the first successor campaigns at once and each further one this much
   * later. A pre-vote takes less time, so usually only one node campaigns.
   */
  suspicionStepMs: 5,
  /**
   * While the leader's connection is closed and no new leader is known, a campaign is retried after
   * one to two times this many ticks. A candidate gets longer, because a vote waits for a flush.
   */
  suspicionRetryTicks: { follower: 1, preCandidate: 3, candidate: 12 },
  /** A retry also waits for this many measured round trips, each capped at the maximum. */
  roundTripsPerRetry: 1.5,
  roundTripMsMax: 400,
  /** The wait after a vote doubles with each election that has no winner, up to this factor. */
  electionBackoffMax: 4,
  /**
   * Flushes that a vote or an entry may wait for: the one in progress, its own, and a spare.
   * Timeouts that span a commit are extended by this many measured flushes.
   */
  flushesPerCommit: 3,
  /** Slower flushes are logged, as in ZooKeeper (fsync.warningthresholdms). */
  slowFlushMs: 1_000,
  reconnectMsMin: 10,
  reconnectMsMax: 500,
  handshakeMsMax: 2_000,
  /** Anyone who sees a handshake can test guesses offline, so a secret must not be a password. */
  secretCharactersMin: 16,
  secretsMax: 8,
  /** A node's own name may have a foreign address for this long: see `listenOnName`. */
  ownLookupMsMax: 30_000,
  /** Interval between attempts to find and open the address that a peer reaches. */
  outwardRetryMs: 1_000,
  /** Interval between checks for silent connections. */
  linkCheckMs: 1_000,
  /** Consecutive checks without traffic after which a connection is closed. */
  linkChecksSilentMax: 4,
  /** A snapshot transfer that makes no progress for this long is aborted. */
  snapshotStallMsMax: 30_000,
  /** A peer that should dial this node is dialled instead while it is away. So many attempts log nothing. */
  absentDialsQuiet: 6,
  /** The wait for the call of a peer that has just been added, and may not know this node yet. */
  newPeerDialMs: 250,
  /** The pause between two attempts to reach a running member at its recorded address. */
  addressCheckMs: 1_000,
  /** Such failures before a report. Discovery records a replica's new address sooner. */
  addressChecksFailedMin: 3,
  /** After this much silence a peer may be dead, so a new connection with its id replaces it. */
  duplicateSilentMsMax: 500,
  /** A peer is not reached through relays for this long after a refused handshake. */
  refusedPeerMs: 10_000,
  /** Limit on a connection's first frame, which may offer a snapshot. */
  handshakeFrameBytesMax: 512 * KIB,
  /** Connections that have not completed the handshake. Above this, the oldest is closed. */
  unidentifiedConnectionsMax: 128,
  /** Unanswered read index requests are resent after this many ticks. */
  readIndexRetryTicks: 20,
  statusIntervalMs: 200,
  /** The same while the service's process exits. */
  exitStatusMs: 10,
  /** The same on an application's follower that has had no news for `restAfterMs`. */
  restingStatusMs: 1_000,
  restAfterMs: 3_000,
  /** The service checks this often whether its consensus has sent anything. */
  silenceCheckMs: 500,
  /** A consensus that has sent nothing for this long leaves its node without a leader. */
  silentAfterMs: 2_000,
  /** A leader change that completes within this many ticks is reported to the service only once. */
  changeTicks: 2,
  /** Delay of the service's logs and reports while an election may be in progress. */
  reportDelayMs: 25,
  /**
   * Delay before a service reports the loss of its consensus: other nodes on the same machine need
   * the CPU to elect a leader.
   */
  consensusLostMs: 25,
  /** The longest further wait for its exit code or signal, which the report names. */
  consensusExitMsMax: 1_000,
  /** Minimum read buffer for the channel between a node's two processes. */
  channelReadBytes: 256 * KIB,
  /**
   * A read buffer that grew above this for a large frame is released when the next frame starts.
   */
  channelKeptBytesMax: 2 * MIB,
  /** A leadership transfer is reported as timed out after this (two seconds) plus one commit. */
  transferTicksMax: 200,
  /** Time for a consensus to transfer leadership and flush its log after its service exits. */
  consensusEndMsMax: 4_000,
  /** Time that a consensus waits for its service to exit, after sending its last message. */
  serviceExitMsMax: 5_000,
  /** Time to wait for a directory lock, which a previous process of this node may still hold. */
  lockFreeMsMax: 5_000,
  /** Leader changes that a node remembers. */
  failoversKept: 100,
  /** Interval at which the leader checks members' progress and pending changes are resent. */
  membershipCheckTicks: 10,
  /** With long ticks, the members are checked after fewer of them. */
  membershipCheckMsMax: 100,
  /** Consecutive checks at which a new member must keep up before promotion: two seconds. */
  promotionChecks: 20,
  /** A node with an empty disk repeats its inquiry after this many ticks. */
  inquiryTicks: 5,
  /** Such a node reports that it is blocked after this many ticks without a leader to copy from. */
  repairLeaderlessTicks: 3_000,
  /** A node with a different history is reported for this long after it was last refused. */
  foreignPeerMs: 10_000,
  /** A copy of a disk that has been started more often than this is recognized only by its log. */
  diskRunsKept: 64,
  /** A voter whose log has grown tells its peers this often. */
  diskProgressMs: 1_000,
  /** They write that down when it is this old, or when a node stops or starts. */
  diskProgressAgeMs: 30_000,
  /** Membership checks between the loss of a peer and that write. */
  diskSaveChecks: 5,
  /** The disks of former members that a node remembers. */
  formerDisksMax: 8,
  /** Two logs can be compared for this many leader changes after they have parted. */
  lineageTerms: 64,
  /** Peers compare their logs this long after the first commits of a term. */
  lineageDelayMs: 300,
  /** Nodes whose logs conflict compare them again this often. */
  conflictCheckMs: 1_000,
  abandonedAddressesKept: 32,
  hostCharactersMax: 255,
  memberNoteCharactersMax: 1_024,
} as const;

assert(
  LIMITS.electionTicksMin > 2 * LIMITS.heartbeatTicks,
  'the election timeout spans several heartbeats',
);
assert(LIMITS.proposalBytesMax < LIMITS.peerFrameBytesMax / 2, 'a proposal fits a frame');
assert(LIMITS.commandBatchBytesMax < LIMITS.peerFrameBytesMax / 2, 'a batch fits a frame');
assert(LIMITS.appendBytesMax < LIMITS.peerFrameBytesMax, 'an append fits a frame');
assert(
  LIMITS.handshakeFrameBytesMax < LIMITS.peerFrameBytesMax,
  'handshake frames have a lower limit',
);
assert(LIMITS.peerFrameBytesMax <= LIMITS.peerQueueBytesMax, 'a frame fits the queue');
assert(LIMITS.inflightBytesMax < LIMITS.peerQueueBytesMax, 'in-flight data fits the queue');
assert(LIMITS.appliedReportBytes < LIMITS.deliveredBytesMax / 4, 'reports keep entries coming');
assert(LIMITS.appliedReportBytes < LIMITS.replayedBytesMax / 4, 'reports keep a replay going');
assert(LIMITS.linkChecksSilentMax > 1, 'a connection survives one pause');
assert(LIMITS.reconnectMsMin <= LIMITS.reconnectMsMax, 'back-off grows');
assert(
  LIMITS.silentAfterMs >= 2 * LIMITS.restingStatusMs,
  'a resting consensus does not count as silent',
);
