import { NO_OPTIONS, withDefaults } from '@bellwether/basics';
import type { CallOptions, KnownOptions } from '@bellwether/basics';
import { isClientError } from '@bellwether/client';
import { retry, withDeadline } from '@bellwether/client/internal';
import { ClusterError } from '@bellwether/cluster';
import { checkFunction, checkOptions } from '../arguments.ts';
import type { ReplicaIdentity } from '../context.ts';
import { CRON_CLEAN_UP_MS, DRAIN_MS } from '../limits.ts';
import { rethrowPaced } from '../refusals.ts';
import { CronScheduler, type CronFunction } from './cron-scheduler.ts';
import type { CronOutcome, CronRules, CronState, StoredRun } from './cron-state.ts';
import { decodeCronState } from './cron-store.ts';
import type { Role } from './role.ts';
import type { Roles } from './roles.ts';
import { Schedule } from './schedule.ts';
import { SINGLETON_DEFAULTS } from './singleton.ts';

/** The options of `app.cron`. */
export interface CronOptions {
  /** An IANA name, such as `Europe/Berlin`. Default: `UTC`, so that all replicas agree. */
  readonly timeZone?: string | undefined;
  /**
   * For ticks that are due while a run is in progress. `skip` drops them. `wait` runs the latest of
   * them afterwards. `allow` starts them at once, up to 32 runs at a time. Default: `skip`.
   */
  readonly overlap?: 'skip' | 'wait' | 'allow' | undefined;
  /**
   * Ticks that are late by less than this, as after a hand-over or a short outage, are all run, in
   * order. At least 1,000. Default: 60,000.
   */
  readonly catchUpMs?: number | undefined;
  /**
   * For ticks that are later than `catchUpMs`. `skip` drops them. `runOnce` runs the latest of
   * them, unless a newer tick is due anyway. Default: `skip`.
   */
  readonly missed?: 'skip' | 'runOnce' | undefined;
  /**
   * For a run whose replica dies or loses its session. `skip` only records that. `rerun` starts the
   * tick again, up to three times in all; the function must then be idempotent. Default: `skip`.
   */
  readonly interrupted?: 'skip' | 'rerun' | undefined;
  /** Time that `stop` and `app.close` wait for a run before its signal aborts. Default: 10,000. */
  readonly stopTimeoutMs?: number | undefined;
}
const OPTIONS: KnownOptions<CronOptions> = {
  timeZone: 'text',
  overlap: ['skip', 'wait', 'allow'],
  catchUpMs: 'positive',
  missed: ['skip', 'runOnce'],
  interrupted: ['skip', 'rerun'],
  stopTimeoutMs: 'positive',
};
const DEFAULTS: Omit<CronRules, 'schedule'> & { timeZone: string; stopTimeoutMs: number } = {
  timeZone: 'UTC',
  overlap: 'skip',
  catchUpMs: 60_000,
  missed: 'skip',
  interrupted: 'skip',
  stopTimeoutMs: DRAIN_MS,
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
}

/** The arguments of `app.cron`. */
export interface CronDeclaration {
  readonly name: string;
  readonly expression: string;
  readonly work: CronFunction;
  readonly options: CronOptions;
}

/** A scheduled function whose ticks are each claimed by at most one replica, from `app.cron`. */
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
    checkFunction(work, source);
    checkOptions(options, OPTIONS, source);
    const { timeZone, stopTimeoutMs, ...rules } = withDefaults(DEFAULTS, options);
    if (rules.catchUpMs < CATCH_UP_MS_MIN) {
      const problem = `catchUpMs is ${rules.catchUpMs}: it must be at least ${CATCH_UP_MS_MIN}`;
      throw new ClusterError('BAD_OPTIONS', `${source}: ${problem}`);
    }
    const schedule = new Schedule(expression, timeZone, source);
    const job = {
      source,
      rules: { ...rules, schedule },
      work,
      stopTimeoutMs,
      declaredMs: wallMs(),
      wallMs,
    };
    let scheduler: CronScheduler | undefined;
    this.name = name;
    this.#roles = roles;
    this.#schedule = schedule;
    this.#wallMs = wallMs;
    this.#role = roles.add({
      ...SINGLETON_DEFAULTS,
      name,
      stopTimeoutMs: stopTimeoutMs + CRON_CLEAN_UP_MS,
      work: (hold, stopping) => {
        scheduler = new CronScheduler(roles.context, job, hold);
        return scheduler.run(stopping);
      },
      isBusy: () => scheduler?.isIdle === false,
    });
  }

  /** Reads the last and the next run from the cluster. Every replica gets the same answer. */
  async status(options: CallOptions = NO_OPTIONS): Promise<CronStatus> {
    const { client } = this.#roles.context;
    const state = await withDeadline(client.runtime, options, (signal) =>
      retry(client, () => this.#read(), signal),
    ).catch(rethrowPaced);
    const { expression, timeZone } = state ?? this.#schedule;
    const nextMs = state?.owed[0]?.scheduledMs ?? state?.nextMs;
    return {
      expression,
      timeZone,
      runsOn: this.#role.holder,
      lastRun: state?.lastRun && toCronRun(state.lastRun),
      nextRunAt: new Date(nextMs ?? this.#schedule.after(this.#wallMs())),
    };
  }

  /** Stops scheduling on this replica for good, and waits for its runs. Other replicas continue. */
  stop(): Promise<void> {
    return this.#roles.stop(this.#role);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #read(): Promise<CronState | undefined> {
    const { client } = this.#roles.context;
    const { path } = this.#role;
    try {
      const [, { data }] = await Promise.all([client.sync(path), client.getData(path)]);
      return decodeCronState(path, data);
    } catch (error) {
      if (isClientError(error, 'noNode')) return undefined;
      throw error;
    }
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
