import type { Membership } from '@bellwether/raft';

/* docs/internals/sessions.md explains why a lease and its expiry exclude each other. */

/** Limits of the leases with which members keep their sessions. Names include the unit. */
export const LEASE_LIMITS = {
  renewMs: 200,
  /** A follower asks the voters that it does not need this often, so that they know its lease. */
  askAllMs: 1_000,
  /** It also asks them if the others take this long, and then in every renewal for `waryMs`. */
  grantMsMax: 40,
  waryMs: 10_000,
  durationMsMin: 1_000,
  durationMsMax: 60_000,
  /** The voters wait this much longer than a lease lasts, because clock rates differ. */
  driftFactor: 1.07,
  /** A connection that closes later than this after a renewal has only timed out. */
  closedWithinMs: 2_500,
  /** The leader repeats a question about a lease that has decided nothing in this time. */
  queryMsMax: 1_200,
  /** The wait for an expiry outlasts fewer changes of the membership than this. */
  membershipsKept: 32,
  /** A leader without leases takes a member for crashed after 900 ms. */
  olderLeaderMsMax: 800,
  /** A voter without leases counts as granting them for this long after its vitals. */
  olderVoterMs: 1_500,
} as const;

/** Equal for memberships with the same quorums. */
export const votersText = ({ voters, votersOutgoing }: Membership): string =>
  `${voters.join()};${votersOutgoing.join()}`;
