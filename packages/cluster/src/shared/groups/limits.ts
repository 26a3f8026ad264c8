import { assert } from '../assert.ts';
import { LIMITS } from '../limits.ts';

const MIB = 1024 * 1024;

export const GROUP_LIMITS = {
  groupsMax: 10_000,
  nameCharactersMax: 64,
  /** Groups opened concurrently. Limited so that heartbeats go out in between. */
  openingMax: 16,
  /** Largest bundle of group messages, for a peer or for the service. */
  bundleBytesMax: MIB,
  /** Above this send backlog, entries for a peer are dropped. Their leaders resend them. */
  backlogBytesMax: 16 * MIB,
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
