import { assert } from '../../common/assert.ts';

/** When a server sends clients to the others, and how many. */
export const SPREAD_LIMITS = {
  /** Between two comparisons with the other servers. */
  roundMs: 1_000,
  /** Rounds without trouble before anybody is sent away. */
  calmRounds: 10,
  /** Clients above its share that a server must have before it begins. */
  surplusMin: 5,
  /** It begins above so many times its share. */
  beginsAbove: 1.2,
  /** It also begins when another server has less than this part of the share. */
  starvedBelow: 0.5,
  /** It ends at so many times its share. */
  endsAt: 1.05,
  /** Part of its clients that it sends in one round. */
  batchShare: 0.02,
  /** Clients that it may send in one round, however few it has. */
  batchMin: 3,
  /** Clients that it sends in one round at most. */
  batchMax: 100,
  /** How long a client has been connected, and an idle one has asked nothing. */
  quietMs: 5_000,
  /** What must be left of an idle client's session timeout: Java pauses for up to 2 s. */
  sessionLeftMsMin: 4_000,
  /** Between two clients that are asked to move when an operator sheds them. */
  shedGapMs: 100,
  /** Until all of them are asked, however many they are. */
  shedMsMax: 10_000,
  /** Until a connection that an operator sheds is closed, whatever it waits for. */
  leaveMsMax: 3_000,
} as const;

assert(
  SPREAD_LIMITS.endsAt < SPREAD_LIMITS.beginsAbove,
  'a server that has ended does not begin again',
);
assert(
  SPREAD_LIMITS.roundMs < SPREAD_LIMITS.quietMs,
  'a client is seen elsewhere before it is sent back',
);
