import { assert } from '../assert.ts';
import { LIMITS } from '../limits.ts';

/**
 * Parameters of the failure detector. docs/internals/detection.md has the measurements behind them.
 */
export const DETECTOR_LIMITS = {
  /** Default bounds of the adaptive timeout. */
  silenceMsMin: 200,
  silenceMsMax: 800,
  /** The timeout spans at least this many heartbeats, even if they are configured to be rare. */
  beatsSilentMin: 4,
  /**
   * Heartbeat intervals of silence tolerated in addition to jitter. Must be less than
   * `beatsSilentMin`, which `silenceMsMin` must cover: raise all three together.
   */
  beatsMissed: 3,
  /** Multiple of the recent peak jitter that is added to the timeout. */
  jitterFactor: 1.5,
  jitterHalfLifeMs: 30_000,
  /** Jitter assumed before any has been observed. */
  jitterMsFirst: 40,
  /** Half-life of the peak lateness of this node's own ticks. */
  lateHalfLifeMs: 10_000,
  /** The most that this node's own lateness adds to the timeout. */
  lateMsMax: 100,
  /** A later tick means a frozen process, not a busy machine, and says nothing about the peers. */
  frozenMs: 250,
  /** A leader that is replaced this soon after a pause reports the pause as the cause. */
  pauseRememberedMs: 1_000,
  /** Window of the mean lateness of this node's ticks. */
  lateMeanMs: 5_000,
  /** Cap on one late tick in that mean: a freeze that has ended is not an overload. */
  lateCountedMs: 1_000,
  /** A long gap between two ticks counts as at most this many ticks of listening. */
  ticksCountedMax: 3,
  /** Share of the timeout after which a node grants votes to a peer that suspects the leader. */
  doubtShare: 0.6,
  /** Share of `silenceMsMin` after which a leader reports that it hears no majority. */
  deafShare: 0.4,
  /** Ticks between standings, and between vitals to a peer that exchanges no heartbeats. */
  vitalsTicks: 20,
} as const;

/** The configurable part of the failure detector, in ms. */
export interface DetectionTiming {
  readonly tickMs: number;
  /** Bounds of the silence after which a leader is suspected. */
  readonly silenceMsMin: number;
  readonly silenceMsMax: number;
  /** A follower supports no candidate after a shorter silence: its leader may rely on a hold. */
  readonly doubtMsMin?: number;
  /** Time for which the service may block its event loop before the stall limit starts to count. */
  readonly blockMsMax?: number;
  /** An idle follower reports its status less often, and the links between learners rest. */
  readonly restsWhenIdle?: boolean;
}

/** Returns the default bounds, widened if the heartbeat interval requires it. */
export function silenceBoundsFor(beatMs: number): Omit<DetectionTiming, 'tickMs'> {
  const { silenceMsMin, silenceMsMax, beatsSilentMin } = DETECTOR_LIMITS;
  const shortestMs = Math.max(silenceMsMin, beatsSilentMin * beatMs);
  const widening = shortestMs / silenceMsMin;
  return { silenceMsMin: shortestMs, silenceMsMax: silenceMsMax * widening };
}

/** Thresholds at which a node that still sends heartbeats is unfit to lead. */
export const STALL_LIMITS = {
  /** A disk write that takes this long is a stall. */
  diskStallMs: 350,
  /** If even the fastest voter's disk is slow, the threshold is this many of its usual flushes. */
  diskStallFlushes: 4,
  /** A service that takes this long to answer a probe is stalled. */
  serviceStallMs: 350,
  /** For each this many bytes of one entry that it is applying, the service gets this much more. */
  largeEntryBytes: 256 * 1024,
  largeEntryMs: 125,
  /** Mean lateness of the consensus thread's ticks. */
  overloadMs: 500,
  /** Share of these thresholds below which a node is fit to take over from a stalled one. */
  fitShare: 0.5,
  /** Older vitals are ignored. */
  vitalsMsMax: 250,
  /** Grace period before a new leader can count as stalled. */
  graceMs: 3_000,
  /** A failed handover is retried after this long, with the best successor at that time. */
  handOverRetryMs: 1_500,
  /** Multiple of the thresholds at which followers replace a leader that has not handed over. */
  replaceTolerance: 2,
  /** Multiple of the thresholds at which a follower grants votes to a peer that attempts this. */
  doubtTolerance: 1.5,
  /**
   * After this long without a leader, a stalled node campaigns too: it may be the only one that can
   * win.
   */
  heldBackMsMax: 500,
  /** Ticks between probes of the service. */
  probeTicks: 10,
} as const;

/** Thresholds at which a working leader hands over to a better voter. */
export const PLACEMENT_LIMITS = {
  /** The better voter has direct links to this many more voters. One bad link moves no leader. */
  reachMargin: 2,
  /** Or its disk or its round trip is faster by this factor. */
  slowFactor: 4,
  /** That must shorten a commit by this time, and by this factor. */
  gainMsMin: 1,
  gainFactor: 1.25,
  /** The advantage must last this long without interruption. */
  dwellMs: 5_000,
  /** The same for direct links. A link is reported as bad for 5 s after a single interruption. */
  linksDwellMs: 8_000,
  /** A voter is still avoided as leader for this long after its drawback has ended. */
  avoidMs: 60_000,
  /** The wait after a move. It doubles if the next comes within `backoffsToForget` waits. */
  backoffMsMin: 10_000,
  backoffMsMax: 600_000,
  backoffsToForget: 4,
  /** Flush times are estimated from the fastest flush in each of the last slots of this length. */
  slotMs: 100,
  slotsMin: 8,
  slotsMax: 16,
  /** After this long without a flush, the estimate can no longer prove a disk slow. */
  idleMs: 2_000,
  /** A peer's standing is dropped when this many of its reports are missing. */
  reportsMissedMax: 5,
  /** The ranking of a set of voters that no group has had for this long is dropped. */
  unusedMsMax: 10_000,
} as const;

const { silenceMsMin, silenceMsMax, beatsSilentMin, beatsMissed } = DETECTOR_LIMITS;
const { deafShare, doubtShare, ticksCountedMax } = DETECTOR_LIMITS;
const beatMs = LIMITS.heartbeatTicks * LIMITS.tickMs;
assert(silenceMsMin >= beatsSilentMin * beatMs, 'the shortest timeout spans several heartbeats');
assert(beatsSilentMin > beatsMissed, 'the shortest timeout leaves room for jitter');
assert(silenceMsMin * doubtShare > 2 * beatMs, 'one late heartbeat causes no doubt');
assert(deafShare * beatsSilentMin > 1.5, 'the gap between two heartbeats is not deafness');
assert(deafShare < doubtShare, 'a report of deafness alone causes no doubt');
assert(silenceMsMin <= silenceMsMax, 'the bounds of the timeout are in order');
assert(
  silenceMsMax < LIMITS.electionTicksMin * LIMITS.tickMs,
  'the detector fires before the election timeout',
);
assert(
  ticksCountedMax * LIMITS.tickMs < silenceMsMin / 2,
  'one late tick does not count as silence',
);

const { diskStallMs, serviceStallMs, fitShare, vitalsMsMax } = STALL_LIMITS;
const stallMsMin = Math.min(diskStallMs, serviceStallMs);
// Older vitals could predate a stall that all nodes share.
assert(vitalsMsMax < stallMsMin, 'vitals are fresher than a stall is long');
assert(stallMsMin * fitShare > 2 * beatMs, 'fitness tolerates vitals that are a heartbeat old');
assert(STALL_LIMITS.doubtTolerance < STALL_LIMITS.replaceTolerance, 'doubt comes before suspicion');

const { slotMs, slotsMax, idleMs, dwellMs, linksDwellMs, backoffMsMin } = PLACEMENT_LIMITS;
assert(
  slotMs * slotsMax + idleMs < dwellMs,
  'one burst of slow flushes does not last the dwell time',
);
assert(Math.max(dwellMs, linksDwellMs) < backoffMsMin, 'the back-off adds to the dwell time');
