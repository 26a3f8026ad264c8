import type { LogIndex, Role, Term } from '@bellwether/raft';

/**
 * A node's report on its own health. Sent with heartbeats and their responses, so that peers notice
 * a node that sends heartbeats but cannot write or serve. Times are whole ms of the sender's
 * running time, at the moment of sending.
 */
export interface Vitals {
  readonly role: Role;
  readonly term: Term;
  readonly commit: LogIndex;
  /** Bytes of commands proposed through the node and not yet committed. */
  readonly loadBytes: number;
  /** Mean lateness of its consensus ticks over the last few seconds. */
  readonly loopDelayMs: number;
  /** Time since its last completed flush. */
  readonly flushAgeMs: number;
  /** Age of the flush in progress; 0 if there is none. */
  readonly flushPendingMs: number;
  /** Its usual flush latency. 0 before its second flush; absent from older releases. */
  readonly usualFlushMs?: number;
  /** The lowest `usualFlushMs` among the voters that it hears from, including itself. */
  readonly fastestFlushMs?: number;
  /** Time since its service last answered a probe. */
  readonly serviceAgeMs: number;
  /** Age of the unanswered probe of its service; 0 if there is none. */
  readonly servicePendingMs: number;
  /** The part of `servicePendingMs` that does not count as a stall; absent if none. */
  readonly blockMsMax?: number;
  /** Time for which it has heard too few peers to lead; absent or 0 while it hears enough. */
  readonly deafMs?: number;
}

/** The newest vitals of a peer. */
export interface PeerVitals {
  readonly vitals: Vitals;
  /** Time since they arrived, in ms of the receiver's running time. */
  readonly ageMs: number;
}
