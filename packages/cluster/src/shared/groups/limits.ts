import { assert } from '../assert.ts';
import { LIMITS } from '../limits.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

export const GROUP_LIMITS = {
  groupsMax: 10_000,
  nameCharactersMax: 64,
  /** Groups opened concurrently. Limited so that heartbeats go out in between. */
  openingMax: 16,
  /** Largest bundle of group messages, for a peer or for the service. */
  bundleBytesMax: MIB,
  /** Above this send backlog, entries for a peer are dropped. Their leaders resend them. */
  backlogBytesMax: 16 * MIB,
  /** The time that the groups' messages may add to the queues of a link. */
  queueDelayMs: 100,
  /** This much may always be on its way to a peer, in pieces of this size. */
  windowBytesMin: 32 * KIB,
  pieceBytesMin: 16 * KIB,
  /** A peer is asked to confirm what has arrived after this much. */
  markBytes: 8 * KIB,
  /** Group snapshots that a node sends concurrently. */
  snapshotStreamsMax: 4,
  /** A group with unfinished work that commits nothing for this long receives every tick. */
  stuckTicks: 10,
  /** A refused change of a group's members is retried after this long. */
  placeRetryTicks: 50,
  /** A membership change does not count on a peer that has been silent for longer. */
  upSilenceMsMax: 2_000,
  /** Further groups that the refusal of a membership change names. */
  namesShownMax: 10,
  /** A completed bootstrap or move is proposed to the catalogue again after this many reports. */
  recordRetryStatuses: 8,
  /** A node that lacks a group's copy stays unready for this long while the group has no leader. */
  leaderlessCopyMsMax: 10_000,
  /** Interval between checks whether the shared log can be compacted. */
  compactionTicks: 20,
  /** Groups that report their status in one tick. */
  statusesPerTick: 2,
  /** Failovers that a node lists for each group. Full lists of 10,000 groups take 90 MB. */
  failoversKept: 20,
  /** Length of each node's turn at transferring leaders. */
  balanceTurnTicks: 20,
  /** All nodes must have been healthy for this many turns before a leader is moved. */
  steadyTurns: 5,
  /** A peer that fails again within this time has not recovered in between. */
  sameFailureMsMax: 1_000,
  movesPerTurnMax: 32,
  /** Writes per second that weigh as much as leading one more group. */
  writesPerLoad: 100,
  /** Campaign delays grow by one multiple for every this many awake groups, up to the maximum. */
  awakePerStep: 16,
  slownessMax: 6,
  /**
   * A node with this many groups simulates this many node failures, to warm up the JIT compiler.
   */
  warmUpGroupsMin: 32,
  warmUpFailures: 120,
  /** Time that the warm-up may use in each tick. */
  warmUpStepMs: 4,
} as const;

assert(GROUP_LIMITS.bundleBytesMax < LIMITS.peerFrameBytesMax / 4, 'a bundle fits a frame');
assert(GROUP_LIMITS.backlogBytesMax < LIMITS.peerQueueBytesMax / 2, 'entries are dropped first');
assert(GROUP_LIMITS.markBytes < GROUP_LIMITS.windowBytesMin, 'a full window has a mark');
