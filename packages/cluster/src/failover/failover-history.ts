import { LIMITS } from '../limits.ts';
import type { DurationCounts } from './duration-histogram.ts';
import { DurationHistogram } from './duration-histogram.ts';
import type { Failover, FailoverCause, FailoverPhase } from './failover.ts';
import { FAILOVER_CAUSES, FAILOVER_PHASES } from './failover.ts';

/** The leader changes that one node has seen since it started. */
export interface FailoverReport {
  /** The last 100, oldest first. The node's own start counts as the first. */
  readonly recent: readonly Failover[];
  /** Durations of all changes, excluding the node's own start. */
  readonly totalMs: DurationCounts;
  readonly phasesMs: Readonly<Record<FailoverPhase, DurationCounts>>;
  /** The same durations by cause, including causes that never occurred. */
  readonly byCauseMs: ReadonlyMap<FailoverCause, DurationCounts>;
}

/** Keeps the newest failovers, and counts all of them. */
export class FailoverHistory {
  readonly #recent: Failover[] = [];
  readonly #total = new DurationHistogram();
  readonly #phases: Readonly<Record<FailoverPhase, DurationHistogram>> = {
    suspect: new DurationHistogram(),
    confirm: new DurationHistogram(),
    elect: new DurationHistogram(),
    catchUp: new DurationHistogram(),
    serve: new DurationHistogram(),
  };
  /** 'start' is not among these causes. */
  readonly #byCause: ReadonlyMap<FailoverCause, DurationHistogram> = new Map(
    FAILOVER_CAUSES.map((cause) => [cause, new DurationHistogram()]),
  );

  #report: FailoverReport | undefined;

  add(failover: Failover): void {
    this.#report = undefined;
    this.#recent.push(failover);
    if (this.#recent.length > LIMITS.failoversKept) this.#recent.shift();
    const ofCause = this.#byCause.get(failover.cause);
    if (ofCause === undefined) return;
    ofCause.add(failover.totalMs);
    this.#total.add(failover.totalMs);
    for (const phase of FAILOVER_PHASES) this.#phases[phase].add(failover.phasesMs[phase]);
  }

  /** Returns the same object until there is a new failover. */
  report(): FailoverReport {
    return (this.#report ??= this.#makeReport());
  }

  #makeReport(): FailoverReport {
    const { suspect, confirm, elect, catchUp, serve } = this.#phases;
    return {
      recent: [...this.#recent],
      totalMs: this.#total.counts,
      phasesMs: {
        suspect: suspect.counts,
        confirm: confirm.counts,
        elect: elect.counts,
        catchUp: catchUp.counts,
        serve: serve.counts,
      },
      byCauseMs: new Map([...this.#byCause].map(([cause, { counts }]) => [cause, counts])),
    };
  }
}
