import { NO_OPTIONS, withDefaults } from '@bellwether/basics';
import type { KnownOptions } from '@bellwether/basics';
import { retry } from '@bellwether/client/internal';
import { ClusterError } from '@bellwether/cluster';
import { cronControlPath, pauseCron, resumeCron, runCronNow } from './cron-control.ts';
import { cronFigures, type CronTotals, roleFigures, roleRecordPath } from './job-figures.ts';
import { checkWork, checkOptions } from '../arguments.ts';
import type { ReplicaIdentity } from '../context.ts';
import { CRON_CLEAN_UP_MS } from '../limits.ts';
import type { AppCallOptions } from '../outages.ts';
import { rethrowPaced } from '../refusals.ts';
import type { CronFunction } from './cron-run.ts';
import { CronScheduler } from './cron-scheduler.ts';
import type { CronOutcome, CronRules, StoredRun } from './cron-state.ts';
import { decodeCronState, evictIfIdle } from './cron-store.ts';
import type { Role } from './role.ts';
import type { Roles } from './roles.ts';
import { Schedule } from './schedule.ts';
import { SINGLETON_DEFAULTS } from './singleton.ts';

/** The options of `app.cron`. */
export interface CronOptions {
  /**
   * An IANA name, such as `Europe/Berlin`. A fixed time of day runs once on the days when the
   * clocks change. Default: `UTC`, so that all replicas agree.
   */
  readonly timeZone?: string | undefined;
  /**
   * For ticks that are due while a run is in progress. `skip` drops them. `wait` runs the latest of
   * them afterwards. `allow` starts them at once, up to 32 runs at a time. Default: `wait`.
   */
  readonly overlap?: 'skip' | 'wait' | 'allow' | undefined;
  /**
   * Ticks that are late by less than this, as after a hand-over or a short outage, are all run, in
   * order. At least 1,000. Default: 60,000.
   */
  readonly catchUpMs?: number | undefined;
  /**
   * Drops a tick whose run was interrupted, and one that is later than `catchUpMs`. Otherwise an
   * interrupted tick starts again, up to three times in all, not counting stops and crashes that
   * other code caused, and the latest missed tick runs unless a newer one is due. Default: false.
   */
  readonly atMostOnce?: boolean | undefined;
  /**
   * A run that takes longer has failed, and its signal aborts. Two seconds later the job continues,
   * even if the function has not returned. Default: no limit.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * Time that `stop` and `app.close` wait for a run before its signal aborts. Default: the
   * application's `drainTimeoutMs`.
   */
  readonly stopTimeoutMs?: number | undefined;
}
const OPTIONS: KnownOptions<CronOptions> = {
  timeZone: 'text',
  overlap: ['skip', 'wait', 'allow'],
  catchUpMs: 'positive',
  atMostOnce: 'flag',
  timeoutMs: 'positive',
  stopTimeoutMs: 'positive',
};
const OWED = 'a tick is owed until a run of it has ended, unless you set atMostOnce: true';
const REMOVED = { missed: OWED, interrupted: OWED };
const DEFAULTS: Omit<CronRules, 'schedule'> & { timeZone: string; timeoutMs: number } = {
  timeZone: 'UTC',
  overlap: 'wait',
  catchUpMs: 60_000,
  atMostOnce: false,
  timeoutMs: Infinity,
};
/** Timers are always a little late, so a lower value would drop ordinary ticks. */
const CATCH_UP_MS_MIN = 1_000;

/** One run of a cron job. Times are those on which the replicas' clocks agreed. */
export interface CronRun {
  readonly scheduledAt: Date;
  readonly startedAt: Date;
  /** Undefined while it is running, and if it was interrupted. */
  readonly finishedAt: Date | undefined;
  readonly outcome: CronOutcome;
  /** The message of the error, if it failed. */
  readonly error: string | undefined;
  readonly attempt: number;
  readonly replica: ReplicaIdentity;
}

/** The state of a cron job in the cluster. */
export interface CronStatus {
  /** The schedule in force. During a deploy it may differ from this replica's. */
  readonly expression: string;
  readonly timeZone: string;
  /** The replica that will run the next tick, as far as this replica knows. */
  readonly runsOn: ReplicaIdentity | undefined;
  /** The run that started last. */
  readonly lastRun: CronRun | undefined;
  /** The next tick that is not claimed. It is in the past while that tick waits for its turn. */
  readonly nextRunAt: Date;
  /** How late that tick is, once it has waited for 30 s. Otherwise 0. */
  readonly overdueMs: number;
  readonly isPaused: boolean;
  /** True while the job waits because it is blamed for a crash. */
  readonly isHeldBack: boolean;
  /** The evidence, and what the job waits for. */
  readonly heldBackReason: string | undefined;
  readonly totals: CronTotals;
  readonly lastSuccessAt: Date | undefined;
  /** The latest run that failed or was interrupted, with the name of its replica. */
  readonly lastFailure:
    { readonly at: Date; readonly message: string; readonly replica: string } | undefined;
}

/** The arguments of `app.cron`. */
export interface CronDeclaration {
  readonly name: string;
  readonly expression: string;
  readonly work: CronFunction;
  readonly options: CronOptions;
}

/**
 * A scheduled function each of whose ticks runs on one replica at a time, until a run of it has ended, from `app.cron`.
 *
 * Most jobs set only `timeZone` and `timeoutMs`.
 *
 * @example
 * ```ts
 * import { joinCluster } from 'bellwether';
 *
 * const app = await joinCluster();
 * const job = app.cron('report', '0 3 * * *', ({ scheduledAt }) => console.log(scheduledAt), {
 *   timeZone: 'Europe/Berlin',
 *   timeoutMs: 600_000,
 * });
 * console.log((await job.status()).nextRunAt);
 * ```
 */
export class CronJob {
  readonly name: string;
  readonly #roles: Roles;
  readonly #role: Role;
  readonly #schedule: Schedule;
  readonly #wallMs: () => number;

  /** @internal Use `app.cron`. */
  constructor(roles: Roles, declaration: CronDeclaration, wallMs = roles.context.wallMs) {
    const { name, expression, work, options } = declaration;
    const source = `cron "${name}"`;
    checkWork(work, source);
    checkOptions(options, OPTIONS, source, REMOVED);
    const { overtimeMs = 0 } = options.stopTimeoutMs === undefined ? roles.context : {};
    const defaults = { ...DEFAULTS, stopTimeoutMs: roles.context.drainTimeoutMs };
    const { timeZone, timeoutMs, stopTimeoutMs, ...rules } = withDefaults(defaults, options);
    if (rules.catchUpMs < CATCH_UP_MS_MIN) {
      const problem = `catchUpMs is ${rules.catchUpMs}: it must be at least ${CATCH_UP_MS_MIN}`;
      throw new ClusterError('BAD_OPTIONS', `${source}: ${problem}`);
    }
    const schedule = new Schedule(expression, timeZone, source);
    const job = {
      source,
      rules: { ...rules, schedule },
      work,
      timeoutMs,
      stopTimeoutMs,
      declaredMs: wallMs(),
      declaredInSession: roles.context.client.sessionNumber,
      wallMs,
      unrecorded: [],
      watchPresence: () => this.#role.watchPresence(),
    };
    let scheduler: CronScheduler | undefined;
    this.name = name;
    this.#roles = roles;
    this.#schedule = schedule;
    this.#wallMs = wallMs;
    this.#role = roles.add({
      ...SINGLETON_DEFAULTS,
      name,
      stopTimeoutMs: stopTimeoutMs + Math.max(CRON_CLEAN_UP_MS, overtimeMs),
      work: (hold, stopping) => {
        scheduler = new CronScheduler(roles.context, job, hold);
        return scheduler.run(stopping);
      },
      isBusy: () => scheduler?.isIdle === false,
      client: roles.context.patience.client,
      wasIdle: (signal) => this.#wasIdle(signal),
      evict: (absentee) => evictIfIdle(roles.context.client, absentee),
    });
  }

  /** Reads the job's state from the cluster. Every replica gets the same answer. */
  async status(options: AppCallOptions = NO_OPTIONS): Promise<CronStatus> {
    const { path } = this.#role;
    const paths = [path, cronControlPath(path), roleRecordPath(path)];
    const [data, control, record] = await this.#role.read(paths, options);
    const { heldSinceMs, heldBackReason } = roleFigures(record);
    const state = data && decodeCronState(path, data);
    const {
      overdueMs,
      isPaused,
      totals,
      lastSuccessMs,
      lastFailure: failure,
    } = cronFigures(data, control, this.#wallMs());
    const { expression, timeZone } = state ?? this.#schedule;
    const nextMs = state?.owed[0]?.scheduledMs ?? state?.nextMs;
    return {
      expression,
      timeZone,
      runsOn: this.#role.holder,
      lastRun: state?.lastRun && toCronRun(state.lastRun),
      nextRunAt: new Date(nextMs ?? this.#schedule.after(this.#wallMs())),
      overdueMs,
      isPaused,
      isHeldBack: heldSinceMs !== undefined,
      heldBackReason,
      totals,
      lastSuccessAt: lastSuccessMs === undefined ? undefined : new Date(lastSuccessMs),
      lastFailure: failure && {
        at: new Date(failure.atMs),
        message: failure.message,
        replica: failure.replica,
      },
    };
  }

  /**
   * Requests a run, even during a pause, and resolves when the request is stored. The run starts as
   * soon as `overlap` leaves room for it. Requests that wait together result in one run.
   */
  runNow(options?: AppCallOptions): Promise<void> {
    return this.#control(runCronNow, options);
  }

  /**
   * Drops all ticks until `resume`, on every replica. A run in progress continues. The pause
   * outlasts deploys.
   */
  pause(options?: AppCallOptions): Promise<void> {
    return this.#control(pauseCron, options);
  }

  /** Continues with the next tick. */
  resume(options?: AppCallOptions): Promise<void> {
    return this.#control(resumeCron, options);
  }

  /** Stops scheduling on this replica for good, and waits for its runs. Other replicas continue. */
  stop(): Promise<void> {
    return this.#roles.stop(this.#role);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #control(change: typeof pauseCron, options: AppCallOptions = NO_OPTIONS): Promise<void> {
    const { client, outages } = this.#roles.context;
    const { path, source } = this.#role;
    return outages
      .cancelling(source, 'write', options, (given) => change(client, path, given))
      .catch(rethrowPaced);
  }

  /** A run that has just ended may have left timers and promises behind. */
  async #wasIdle(signal: AbortSignal): Promise<boolean> {
    const { client } = this.#roles.context.patience;
    const { path } = this.#role;
    const { data } = await retry(client, () => client.getData(path, { signal }), signal);
    const { running = [], lastRun } = decodeCronState(path, data) ?? {};
    // A death between runs is noticed within about one session timeout.
    const sinceMs = this.#wallMs() - 3 * client.paceMs;
    return running.length === 0 && (lastRun?.finishedMs ?? -Infinity) <= sinceMs;
  }
}

function toCronRun(run: StoredRun): CronRun {
  const { scheduledMs, startedMs, finishedMs, outcome, error, attempt, replica } = run;
  return {
    scheduledAt: new Date(scheduledMs),
    startedAt: new Date(startedMs),
    finishedAt: finishedMs === undefined ? undefined : new Date(finishedMs),
    outcome,
    error,
    attempt,
    replica,
  };
}
