import { type DurationCounts, NO_DURATIONS, withDuration } from './duration-histogram.ts';
import type { Failover, FailoverCause, FailoverPhase } from './failover.ts';
import { FAILOVER_CAUSES } from './failover.ts';

/** The leader changes that one node has seen since it started. */
export interface FailoverReport {
  /** The last 100, or 20 of a named group, oldest first. The node's own start is the first. */
  readonly recent: readonly Failover[];
  /** Durations of all changes, excluding the node's own start. */
  readonly totalMs: DurationCounts;
  readonly phasesMs: Readonly<Record<FailoverPhase, DurationCounts>>;
  /** The same durations by cause, including causes that never occurred. */
  readonly byCauseMs: ReadonlyMap<FailoverCause, DurationCounts>;
}

/** A node may have thousands of groups, whose reports share the parts that are still empty. */
export const NO_FAILOVERS: FailoverReport = {
  recent: [],
  totalMs: NO_DURATIONS,
  phasesMs: byPhase(() => NO_DURATIONS),
  byCauseMs: new Map(FAILOVER_CAUSES.map((cause) => [cause, NO_DURATIONS])),
};

/** Returns a report that counts all failovers, and lists the newest `kept` of them. */
export function withFailover(
  report: FailoverReport,
  failover: Failover,
  kept: number,
): FailoverReport {
  const { cause, totalMs, phasesMs } = failover;
  const recent = [...report.recent, failover].slice(-kept);
  const ofCause = report.byCauseMs.get(cause);
  // 'start' is not among the counted causes.
  if (ofCause === undefined) return { ...report, recent };
  return {
    recent,
    totalMs: withDuration(report.totalMs, totalMs),
    phasesMs: byPhase((phase) => withDuration(report.phasesMs[phase], phasesMs[phase])),
    byCauseMs: new Map(report.byCauseMs).set(cause, withDuration(ofCause, totalMs)),
  };
}

function byPhase(countsOf: (phase: FailoverPhase) => DurationCounts): FailoverReport['phasesMs'] {
  return {
    suspect: countsOf('suspect'),
    confirm: countsOf('confirm'),
    elect: countsOf('elect'),
    catchUp: countsOf('catchUp'),
    serve: countsOf('serve'),
  };
}
