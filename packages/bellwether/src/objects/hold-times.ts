/* The times after which a replica's work moves, as its two options determine them. */
import { LEASE_MS, PACE_LEASES, PACE_MS, SESSION_TIMEOUT_MS } from './limits.ts';

export interface HoldOptions {
  readonly leaseMs?: number | undefined;
  readonly sessionTimeoutMs?: number | undefined;
}

export interface HoldTimes {
  /** After a crash. */
  readonly leaseMs: number;
  /** After a freeze or a partition, if the lease has expired too. */
  readonly silenceMs: number;
  /** After the event loop has stopped. For jobs, after any of these. */
  readonly sessionTimeoutMs: number;
  /** The timeout of a short session, at whose pace all sessions keep in touch. */
  readonly paceMs: number;
}

export function holdTimesOf(options: HoldOptions): HoldTimes {
  const { leaseMs = LEASE_MS, sessionTimeoutMs = SESSION_TIMEOUT_MS } = options;
  const paceMs = Math.ceil(Math.min(sessionTimeoutMs, Math.max(PACE_MS, PACE_LEASES * leaseMs)));
  const silenceMs = options.leaseMs === undefined ? paceMs : 0;
  return { leaseMs, silenceMs, sessionTimeoutMs, paceMs };
}
