import { setTimeout as sleep } from 'node:timers/promises';
import type { LeaderTerm } from 'bellwether';
import type { Command, Run, ScheduleCluster } from './schedule.ts';

/** One run of a job. */
export interface JobRun {
  readonly slot: number;
  /**
   * Pass this to every resource that the job changes, which must reject lower tokens than it has
   * seen.
   */
  readonly fencingToken: number;
  /** Aborts when this node may have lost leadership. The job must stop then. */
  readonly signal: AbortSignal;
}

/** A periodic job. */
export interface Job {
  readonly name: string;
  readonly everyMs: number;
  run(run: JobRun): Promise<void>;
}

/**
 * Runs the jobs on the current leader, each slot at least once: a run that an old leader did not
 * finish is repeated by the next one, with a higher token. Slots without a leader are skipped. A
 * job that throws is reported, and runs again in its next slot.
 *
 * @returns a promise that resolves when `signal` aborts or the node stops
 */
export function runCron(
  cluster: ScheduleCluster,
  jobs: readonly Job[],
  options: { readonly signal?: AbortSignal; readonly onError?: (error: unknown) => void } = {},
): Promise<void> {
  const { signal, onError = console.error } = options;
  const lead = (term: LeaderTerm<Command, Run>): Promise<unknown> =>
    Promise.all(jobs.map((job) => runJob(cluster, job, term, onError)));
  return cluster.lead(lead, { ...(signal && { signal }) });
}

async function runJob(
  cluster: ScheduleCluster,
  job: Job,
  term: LeaderTerm<Command, Run>,
  onError: (error: unknown) => void,
): Promise<void> {
  const { name, everyMs } = job;
  const { signal, fencingToken } = term;
  // The term's signal ends this wait; a timeout would end `lead` as well.
  const newest = await cluster.read(name, { signal, timeoutMs: Infinity });
  let slot = newest === undefined ? slotNow(everyMs) : newest.slot + (newest.isDone ? 1 : 0);
  for (;;) {
    await sleep(Math.max(0, slot * everyMs - Date.now()), undefined, { signal });
    try {
      await term.propose({ kind: 'begin', job: name, slot });
      await job.run({ slot, fencingToken, signal });
      await term.propose({ kind: 'done', job: name, slot });
    } catch (error) {
      if (signal.aborted) throw error;
      onError(error);
    }
    slot = Math.max(slot + 1, slotNow(everyMs));
  }
}

const slotNow = (everyMs: number): number => Math.floor(Date.now() / everyMs);
