import { clearTimer, onceAborted, setTimer } from '@bellwether/basics';
import { isStop } from '@bellwether/client/internal';
import type { Hold } from '@bellwether/client/recipes';
import { ClusterError } from '@bellwether/cluster';
import { Heed } from '../heed.ts';
import type { Held, Holds } from '../holds.ts';
import { messageOf } from '../json.ts';
import { CRON_CLEAN_UP_MS, JOB_ERROR_LENGTH_MAX } from '../limits.ts';
import { settlesWithin } from '../within.ts';
import type { StoredRun } from './cron-state.ts';

/** What a cron job's function receives for each run. */
export interface CronContext {
  /** The tick that this run is for, even if it is late. After `runNow`, the time of the start. */
  readonly scheduledAt: Date;
  /** 1, or more when an interrupted run is repeated. */
  readonly attempt: number;
  /** Aborts after `timeoutMs`, before the session may expire, and `stopTimeoutMs` after a stop. */
  readonly signal: AbortSignal;
  /** Higher than that of every earlier run of this job. */
  readonly fencingToken: number;
  /**
   * True if no other replica can have started a run of this job since this one began, and the job
   * has not moved on after a timeout.
   */
  readonly isHeld: boolean;
}

/** A cron job's work. An error is reported and recorded; the tick is not repeated. */
export type CronFunction = (context: CronContext) => unknown;

export interface RunOptions extends Omit<CronContext, 'signal' | 'isHeld'> {
  readonly hold: Hold;
  readonly holds: Holds;
  /** False if the lock may have been taken away since the run. */
  readonly isPresent: () => boolean;
  readonly timeoutMs: number;
  /** Each of these aborts the run. */
  readonly signals: readonly AbortSignal[];
  readonly onError: (error: unknown) => void;
}

export interface RunEnd extends Pick<StoredRun, 'outcome' | 'error'> {
  /** True if it may have ended early because one of the `signals` aborted. */
  readonly wasCut: boolean;
}

/** Calls `work` once. Resolves when it has returned, or has been abandoned after its timeout. */
export async function performRun(
  work: CronFunction,
  { timeoutMs, signals, onError, hold, holds, isPresent, ...given }: RunOptions,
): Promise<RunEnd> {
  // A signal per run, so that the listeners of past runs do not pile up on the hold's.
  const controller = new AbortController();
  const { signal } = controller;
  const removers = signals.map((cause) => onceAborted(cause, () => controller.abort(cause.reason)));
  let error: string | undefined;
  let hasTimedOut = false;
  let isAbandoned = false;
  const fail = (thrown: unknown): void => {
    if (!isStop(thrown, signal)) onError(thrown);
    error ??= messageOf(thrown).slice(0, JOB_ERROR_LENGTH_MAX);
  };
  const timer = setTimer(() => {
    const message =
      `the run for ${given.scheduledAt.toISOString()} has not finished within ${timeoutMs} ms, ` +
      'and is aborted: raise timeoutMs if it needs longer';
    const timeout = new ClusterError('TIMED_OUT', message);
    hasTimedOut = true;
    fail(timeout);
    controller.abort(timeout);
  }, timeoutMs);
  const heed = new Heed();
  const context = {
    ...given,
    get isHeld() {
      return heed.isHeld(!isAbandoned && hold.isHeld && isPresent());
    },
    get signal() {
      return heed.signal(signal);
    },
  };
  let hasEndedWell = false;
  const held: Held = {
    get isHeld() {
      return !hasEndedWell && context.isHeld;
    },
    get validForMs() {
      return hasEndedWell || isAbandoned ? 0 : hold.validForMs;
    },
    get loss() {
      return hasEndedWell ? undefined : new Error('the job has moved on from this run');
    },
  };
  const call = async (): Promise<unknown> => holds.inJob(held, () => work(context));
  const hasReturned = await settlesWithin(call().catch(fail), timeoutMs + CRON_CLEAN_UP_MS);
  hasEndedWell = hasReturned && hold.isHeld;
  isAbandoned = hasTimedOut;
  clearTimer(timer);
  for (const remove of removers) remove();
  if (error === undefined) return { outcome: 'succeeded', wasCut: heed.mayHaveQuit };
  return { outcome: 'failed', error, wasCut: signals.some(({ aborted }) => aborted) };
}
