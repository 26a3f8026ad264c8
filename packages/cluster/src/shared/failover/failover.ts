import type { NodeId, Term } from '@bellwether/raft';

/** The phases of a failover, in order (see docs/reference/glossary.md). */
export const FAILOVER_PHASES = ['suspect', 'confirm', 'elect', 'catchUp', 'serve'] as const;
export type FailoverPhase = (typeof FAILOVER_PHASES)[number];

/** The causes of real leader changes: see FailoverCause. */
export const FAILOVER_CAUSES = [
  'connection closed',
  'silence',
  'stall',
  'transfer',
  'lost quorum',
  'campaign',
  'crash',
  'disk failure',
] as const;

/** Why a leader hands over or stops. The wire code is the position here, from 1: only append. */
export const HAND_OVER_REASONS = [
  'crash',
  'stall',
  'shutdown',
  'request',
  'removal',
  'balancing',
  'disk failure',
  'connectivity',
  'latency',
] as const;
export type HandOverReason = (typeof HAND_OVER_REASONS)[number];

/** Why a working leader hands over to a better voter. */
export type PlacementReason = Extract<HandOverReason, 'connectivity' | 'latency'>;

/** Why a node is about to stop. */
export type Departure = Extract<HandOverReason, 'crash' | 'shutdown' | 'disk failure'>;

/**
 * The cause of a leader change, as far as this node knows.
 *
 * - start: not a change; this node started and found or elected a leader.
 * - connection closed: the leader's process exited, or the connection to it broke.
 * - crash: the leader's server process died, or its state machine failed.
 * - disk failure: the leader stopped, because it could not read or write its log.
 * - silence: the leader was silent for too long.
 * - stall: the leader could not write or serve.
 * - transfer: the leader gave up its leadership as planned; `reason` says why.
 * - lost quorum: the leader, which may be this node, stopped hearing a majority.
 * - campaign: another node started an election; this one had noticed nothing.
 *
 * A leader that had missed two heartbeats is recorded as `silence`, whose `suspect` phase counts
 * from its last message. One that stops without a hand-over, as in `Cluster.stop`, is a `connection
 * closed`. A `transfer` has no reason if the old leader's message did not arrive within a second;
 * it may then have been a crash or a stall. Unconfirmed suspicions are not recorded.
 */
export type FailoverCause = 'start' | (typeof FAILOVER_CAUSES)[number];

/** One leader change, as one node saw it. Times are in fractional ms. */
export interface Failover {
  /** Counts this node's failovers since it started, from 1. */
  readonly number: number;
  /** Start time, in ms since 1970. */
  readonly beganAtMs: number;
  readonly cause: FailoverCause;
  /**
   * Why the old leader gave up its leadership. Absent after a fault, and if it did not say.
   *
   * - request: an operator or a program asked for it.
   * - shutdown: the leader was stopping.
   * - removal: a membership change removed the leader from the voters.
   * - balancing: the nodes spread the leaders of their groups.
   * - connectivity: the new leader has direct links to more voters.
   * - latency: the new leader has a much faster disk, or much faster links.
   */
  readonly reason?: 'request' | 'shutdown' | 'removal' | 'balancing' | 'connectivity' | 'latency';
  /** 0 if no leader was known. */
  readonly oldLeaderId: NodeId;
  readonly oldTerm: Term;
  readonly newLeaderId: NodeId;
  /** Normally `oldTerm + 1`. Higher if an election had no winner. */
  readonly newTerm: Term;
  /**
   * - suspect: until some node campaigned.
   * - confirm: until a majority agreed and the term advanced.
   * - elect: until a leader was known.
   * - catchUp: until all entries of earlier terms were applied here.
   * - serve: until the first write that had waited here was committed; 0 if none waited.
   */
  readonly phasesMs: Readonly<Record<FailoverPhase, number>>;
  /** The sum of the phases. */
  readonly totalMs: number;
}
