/* A program that `bellwether run` keeps on one of the voters. */
import type { FailoverTerms, FailureKind } from './failover.ts';
import type { ProgramFigures } from './scenario.ts';
import { stallCost } from './stalls.ts';
import { constant, meanMsOf, type Term } from './terms.ts';

/** The supervisor's timing. The costs in ms are from the benchmark "run" in docs/performance.md. */
export const SUPERVISOR = {
  /** The voters wait this many leases after the last renewal. */
  expiryLeases: 1.07,
  renewMs: 200,
  /** After a restart of all voters, none knows the lease, so the lock lasts as long as its session. */
  sessionLeases: 2.5,
  sessionMsMin: 10_000,
  /** The leader looks for expired leases at this interval. */
  tickMs: 50,
  /** A standby then reaches the program through another replica. */
  relayAfterMs: 1_000,
  /** The cost of a move to another replica, and of a restart on the same one. */
  moveMs: 120,
  restartMs: 80,
} as const;

/**
 * Models the phases from the loss of the active replica until the program answers on another.
 * `suspect` lasts until the lock is free, `elect` is the move, and `serve` the program's start. A
 * crash is no quicker than silence, because a closed connection does not prove that a program has
 * ended.
 */
export function programTerms(kind: FailureKind, program: ProgramFigures): FailoverTerms {
  return {
    suspect: kind === 'handover' ? [constant(program.stopMs)] : expiry(program),
    confirm: [],
    elect: [constant(SUPERVISOR.moveMs)],
    catchUp: [],
    serve: [constant(program.startMs)],
  };
}

/** The last renewal was up to one interval before the failure. */
function expiry({ leaseMs }: ProgramFigures): Term[] {
  const { expiryLeases, renewMs, tickMs } = SUPERVISOR;
  const within = (widthMs: number): Term => ({ kind: 'uniform', widthMs, k: 1, count: 1 });
  return [constant(expiryLeases * leaseMs - renewMs), within(renewMs), within(tickMs)];
}

/**
 * Returns the mean time in ms from the end of an outage until the program answers.
 *
 * @param lostShare P(its last holder was among the nodes that failed), whose lease must then expire
 */
export function resumeMs(program: ProgramFigures, lostShare: number): number {
  return lostShare * meanMsOf(expiry(program)) + SUPERVISOR.moveMs + program.startMs;
}

/** Returns the time in ms from the restart of all nodes until the program answers. */
export function coldStartMs(program: ProgramFigures): number {
  const { sessionLeases, sessionMsMin } = SUPERVISOR;
  return Math.max(sessionMsMin, sessionLeases * program.leaseMs) + resumeMs(program, 0);
}

/**
 * Returns the mean cost in ms of a stall of the active replica. The program is frozen at the end of
 * its lease, but continues unless the lock has expired and gone to another replica.
 */
export function programStallMs(program: ProgramFigures, lastsMs: number): number {
  return stallCost(lastsMs, meanMsOf(expiry(program)), resumeMs(program, 0)).meanMs;
}
