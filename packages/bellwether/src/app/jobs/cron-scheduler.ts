import { clearTimer, onceAborted, realTime, setTimer, type Timer } from '@bellwether/basics';
import { Alarm, isStop } from '@bellwether/client/internal';
import type { Hold } from '@bellwether/client/recipes';
import { ClusterError } from '@bellwether/cluster';
import type { AppContext } from '../context.ts';
import { messageOf } from '../json.ts';
import {
  CLOCK_TOLERANCE_MS,
  CRON_ERROR_LENGTH_MAX,
  CRON_OVERDUE_MS,
  CRON_SLEEP_MS_MAX,
} from '../limits.ts';
import {
  claim,
  dropMissed,
  finish,
  forfeit,
  hasRoom,
  isAhead,
  rewind,
  takeOver,
} from './cron-state.ts';
import type { CronRules, CronState, StoredRun } from './cron-state.ts';
import { CronStore } from './cron-store.ts';

/** What a cron job's function receives for each run. */
export interface CronContext {
  /** The tick that this run is for. A late run keeps the time at which it was due. */
  readonly scheduledAt: Date;
  /** 1, or more when `interrupted: 'rerun'` repeats a tick. */
  readonly attempt: number;
  /** Aborts before the session may expire, and when `stopTimeoutMs` has run out after a stop. */
  readonly signal: AbortSignal;
  /** Higher than that of every earlier run of this job. */
  readonly fencingToken: number;
  /** True if no other replica can have started a run of this job since this one began. */
  readonly isHeld: () => boolean;
}

/** A cron job's work. An error is reported and recorded; the tick is not repeated. */
export type CronFunction = (context: CronContext) => unknown;

export interface CronDefinition {
  readonly source: string;
  readonly rules: CronRules;
  readonly work: CronFunction;
  readonly stopTimeoutMs: number;
  /** When this replica declared the job. */
  readonly declaredMs: number;
  readonly wallMs: () => number;
}

/** The speed of a job that is ahead of the clock, so that it keeps running and the clock catches up. */
const AHEAD_SPEED = 0.5;

/** Claims and runs a job's ticks for as long as this replica holds the job's lock. */
export class CronScheduler {
  readonly #context: AppContext;
  readonly #job: CronDefinition;
  readonly #hold: Hold;
  readonly #store: CronStore;
  readonly #alarm = new Alarm();
  readonly #runs = new Set<Promise<void>>();
  /** Runs whose end is not stored yet. */
  readonly #finished: (StoredRun & { readonly finishedMs: number })[] = [];
  /** Aborts the runs, which then count as interrupted. */
  readonly #interrupt = new AbortController();
  /** The latest tick that was reported as held up. */
  #overdueMs: number | undefined;
  #isIdle = false;
  /** Set when the current ticks were found spent: the cursor then, and the monotonic time. */
  #lead: { readonly cursorMs: number; readonly sinceMs: number } | undefined;

  constructor(context: AppContext, job: CronDefinition, hold: Hold) {
    this.#context = context;
    this.#job = job;
    this.#hold = hold;
    this.#store = new CronStore(context.client, hold);
  }

  /** True while no run is in progress or being claimed. */
  get isIdle(): boolean {
    return this.#isIdle;
  }

  /** After `stopping` aborts, claims no more ticks, and returns when its runs have ended. */
  async run(stopping: AbortSignal): Promise<void> {
    let timer: Timer;
    const stopListening = onceAborted(stopping, () => {
      timer = setTimer(() => this.#interruptRuns(), this.#job.stopTimeoutMs);
      this.#alarm.ring();
    });
    try {
      let state = await this.#save(await this.#takeOver());
      while (!stopping.aborted || (state.running.length > 0 && !this.#interrupt.signal.aborted)) {
        state = await this.#step(state, stopping);
      }
    } finally {
      await Promise.all(this.#runs);
      stopListening();
      clearTimer(timer);
    }
  }

  #interruptRuns(): void {
    if (this.#runs.size === 0) return;
    const { source, stopTimeoutMs } = this.#job;
    const message =
      `${source} is aborted, because it has not finished ${stopTimeoutMs} ms after it was asked ` +
      'to stop: raise stopTimeoutMs if it needs longer';
    const error = new ClusterError('TIMED_OUT', message);
    this.#context.reportError(error, source);
    this.#interrupt.abort(error);
  }

  async #takeOver(): Promise<CronState> {
    const { rules, declaredMs, wallMs } = this.#job;
    const { client, root } = this.#context;
    // A hand-over takes at most about one session timeout.
    const sinceMs = Math.max(declaredMs, wallMs() - 2 * client.sessionTimeoutMs);
    const stored = await this.#store.read();
    const state = takeOver(stored, rules, sinceMs);
    for (const { scheduledMs } of stored?.running ?? []) {
      if (state.owed.some((tick) => tick.scheduledMs === scheduledMs)) continue;
      this.#warn(scheduledMs, 'was interrupted, and is not repeated: see the option `interrupted`');
    }
    const rollback = await this.#store.rollback(root, () => wallMs() + CLOCK_TOLERANCE_MS);
    // After a move to a new cluster, a job that asks for it makes up for the outage.
    const makesUp = rules.missed === 'runOnce' || rules.interrupted === 'rerun';
    if (rollback === undefined || (rollback.isImport && makesUp)) return state;
    return forfeit(state, rules, rollback.untilMs);
  }

  /** The time by which ticks are due. */
  #nowMs(): number {
    const { cursorMs = -Infinity, sinceMs = 0 } = this.#lead ?? {};
    const leadMs = Math.floor(cursorMs + (realTime.nowMs() - sinceMs) * AHEAD_SPEED);
    return Math.max(this.#job.wallMs(), leadMs);
  }

  /** Lets a job continue that a wrong clock has taken into the future. */
  #followClock(state: CronState): CronState {
    const { rules, source, wallMs } = this.#job;
    const nowMs = wallMs();
    if (!isAhead(state, nowMs)) {
      this.#lead = undefined;
      return state;
    }
    if (!isAhead(state, this.#nowMs())) return state;
    const [reached, now] = [state.cursorMs, nowMs].map((ms) => new Date(ms).toISOString());
    const message =
      `${source} has reached ${reached}, but the time is ${now}; it continues with ticks that ` +
      'have not run: synchronize all clocks, such as with NTP';
    this.#context.reportError(new ClusterError('CLOCK_SKEW', message), source);
    const next = rewind(state, rules, nowMs);
    const lead = { cursorMs: next.cursorMs, sinceMs: realTime.nowMs() };
    this.#lead = isAhead(next, nowMs) ? lead : undefined;
    return next;
  }

  /** Stores one change, or waits until there may be one. */
  async #step(state: CronState, stopping: AbortSignal): Promise<CronState> {
    const { rules } = this.#job;
    const finished = this.#finished.shift();
    if (finished !== undefined) return this.#save(finish(state, rules, finished));
    if (stopping.aborted) return this.#wait(state, Infinity);
    if (!hasRoom(state, rules)) return this.#waitForRoom(state);
    const rewound = this.#followClock(state);
    const nowMs = this.#nowMs();
    const current = dropMissed(rewound, rules, nowMs);
    const claimed = claim(current, rules, nowMs, this.#context.replica);
    if (claimed === undefined) {
      if (current !== state) return this.#save(current);
      return this.#wait(state, Math.min(state.nextMs - nowMs, CRON_SLEEP_MS_MAX));
    }
    const fencingToken = await this.#store.write(claimed);
    // After a freeze, another replica may already have recorded this run as interrupted.
    if (!this.#hold.isHeld) this.#hold.lose('the session may have expired');
    this.#hold.signal.throwIfAborted();
    // The time that the claim took, as in a failover, must not count as an overrun.
    const started = { ...claimed.lastRun, startedMs: this.#nowMs() };
    const run = this.#perform(started, fencingToken).finally(() => {
      this.#runs.delete(run);
      this.#alarm.ring();
    });
    this.#runs.add(run);
    return claimed;
  }

  #waitForRoom(state: CronState): Promise<CronState> {
    const { nextMs } = state;
    const startedMs = state.lastRun?.startedMs ?? nextMs;
    const leftMs = Math.max(nextMs, startedMs) + CRON_OVERDUE_MS - this.#nowMs();
    if (leftMs > 0) return this.#wait(state, leftMs);
    if (this.#overdueMs !== nextMs) this.#warn(nextMs, 'is held up by a run that has not returned');
    this.#overdueMs = nextMs;
    return this.#wait(state, Infinity);
  }

  #warn(tickMs: number, what: string): void {
    const tick = new Date(tickMs).toISOString();
    this.#context.warn?.(`${this.#job.source}: the tick of ${tick} ${what}`);
  }

  async #save(state: CronState): Promise<CronState> {
    await this.#store.write(state);
    return state;
  }

  async #wait(state: CronState, delayMs: number): Promise<CronState> {
    const timer = setTimer(this.#alarm.ring, delayMs);
    this.#isIdle = state.running.length === 0;
    await this.#alarm.wait();
    this.#isIdle = false;
    clearTimer(timer);
    return state;
  }

  async #perform(run: StoredRun, fencingToken: number): Promise<void> {
    const { work, source } = this.#job;
    // A signal per run, so that the listeners of past runs do not pile up on the hold's.
    const controller = new AbortController();
    const { signal } = controller;
    const removers = [this.#hold.signal, this.#interrupt.signal].map((cause) =>
      onceAborted(cause, () => controller.abort(cause.reason)),
    );
    const scheduledAt = new Date(run.scheduledMs);
    const isHeld = (): boolean => this.#hold.isHeld;
    try {
      await work({ scheduledAt, attempt: run.attempt, signal, fencingToken, isHeld });
      this.#finished.push({ ...run, finishedMs: this.#nowMs(), outcome: 'succeeded' });
    } catch (thrown) {
      if (!isStop(thrown, signal)) this.#context.reportError(thrown, source);
      const error = messageOf(thrown).slice(0, CRON_ERROR_LENGTH_MAX);
      this.#finished.push({ ...run, finishedMs: this.#nowMs(), outcome: 'failed', error });
    } finally {
      for (const remove of removers) remove();
    }
  }
}
