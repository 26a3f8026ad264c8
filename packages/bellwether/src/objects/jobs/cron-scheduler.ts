import { clearTimer, onceAborted, realTime, setTimer, type Timer } from '@bellwether/basics';
import { parentOf } from '@bellwether/client';
import { Alarm, retry } from '@bellwether/client/internal';
import type { Hold } from '@bellwether/client/recipes';
import { ClusterError } from '@bellwether/cluster';
import type { VersionedControl } from './cron-control.ts';
import type { JobContext } from '../context.ts';
import type { Job } from '../wind-down.ts';
import { EXCUSED_DEATHS_MAX } from '../crashes/decision.ts';
import { causeFor } from '../crashes/exit-notes.ts';
import { CLOCK_TOLERANCE_MS, CRON_SLEEP_MS_MAX } from '../limits.ts';
import { CronReports } from './cron-reports.ts';
import { type CronFunction, performRun } from './cron-run.ts';
import {
  claim,
  countRun,
  dropDue,
  dropMissed,
  excuse,
  finish,
  forfeit,
  hasRoom,
  isAhead,
  oweNow,
  rewind,
  takeOver,
} from './cron-state.ts';
import type { CronRules, CronState, StoredRun } from './cron-state.ts';
import { CronStore } from './cron-store.ts';

export interface CronDefinition {
  readonly source: string;
  readonly rules: CronRules;
  readonly work: CronFunction;
  readonly timeoutMs: number;
  readonly stopTimeoutMs: number;
  /** When this replica declared the job. */
  readonly declaredMs: number;
  readonly declaredInSession: number;
  readonly wallMs: () => number;
  /** Runs whose end is not stored yet. This replica's next hold may still store it. */
  readonly unrecorded: (StoredRun & { readonly finishedMs: number })[];
  readonly watchPresence: () => () => boolean;
}

/** The speed of a job that is ahead of the clock, so that it keeps running and the clock catches up. */
const AHEAD_SPEED = 0.5;

/** Claims and runs a job's ticks for as long as this replica holds the job's lock. */
export class CronScheduler {
  readonly #context: JobContext;
  readonly #job: CronDefinition;
  readonly #hold: Hold;
  readonly #store: CronStore;
  readonly #alarm = new Alarm();
  readonly #runs = new Set<Promise<void>>();
  /** Runs whose ends may not be recorded yet. */
  readonly #ended: Job[] = [];
  /** Aborts the runs, which then count as interrupted. */
  readonly #interrupt = new AbortController();
  readonly #reports: CronReports;
  #isIdle = false;
  /** Set when the current ticks were found spent: the cursor then, and the monotonic time. */
  #lead: { readonly cursorMs: number; readonly sinceMs: number } | undefined;

  constructor(context: JobContext, job: CronDefinition, hold: Hold) {
    this.#context = context;
    this.#job = job;
    this.#hold = hold;
    this.#store = new CronStore(context.patience.client, hold);
    this.#reports = new CronReports(context, job.source, job.rules.schedule);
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
      if (state.running.length > 0) await this.#recordStop(state);
    } finally {
      await Promise.all(this.#runs);
      for (const job of this.#ended.splice(0)) this.#context.windDown.forget(job);
      this.#alarm.close();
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
    this.#alarm.ring();
  }

  /** A stop is no attempt, and a run that still reaches its end is done. */
  async #recordStop(state: CronState): Promise<void> {
    const isCrash = this.#context.crashGate.ownNote?.culprit === parentOf(this.#hold.path);
    const stopped = isCrash ? state : await this.#save(excuse(state));
    await Promise.all(this.#runs);
    if (this.#job.unrecorded.length > 0) await this.#saveEnds(stopped);
  }

  async #saveEnds(stored: CronState): Promise<CronState> {
    const { length } = this.#job.unrecorded;
    const state = this.#withEnds(stored);
    if (state !== stored) await this.#save(state);
    this.#job.unrecorded.splice(0, length);
    return state;
  }

  /** Adds the ends of this replica's runs, unless a successor has declared them interrupted. */
  #withEnds(stored: CronState): CronState {
    const { rules, unrecorded } = this.#job;
    const reason = 'a run was in progress: see the options `overlap` and `timeoutMs`';
    let state = stored;
    for (const run of unrecorded) {
      const isSame = (it: StoredRun): boolean =>
        it.scheduledMs === run.scheduledMs && it.attempt === run.attempt;
      if (!state.running.some(isSame)) continue;
      const next = countRun(finish(state, rules, run), run, run.finishedMs);
      state = this.#reports.countSkipped(state, next, reason);
    }
    return state;
  }

  /** The stored state, with what is known of the runs that its last holder has left. */
  async #inherit(): Promise<CronState | undefined> {
    const {
      crashGate,
      patience: { client },
    } = this.#context;
    const found = await this.#store.read();
    const state = found && this.#withEnds(found);
    const run = state?.running[0];
    if (run === undefined) return state;
    const { path, signal } = this.#hold;
    const note = await retry(client, () => crashGate.noteFrom(client, run.replica.id), signal);
    const cause = causeFor(parentOf(path), note);
    const isExcused =
      cause === 'other' || (cause === 'outside' && run.attempt <= EXCUSED_DEATHS_MAX);
    return isExcused ? excuse(state!) : state;
  }

  async #takeOver(): Promise<CronState> {
    const { rules, declaredMs, wallMs } = this.#job;
    const { client, root } = this.#context;
    // A hand-over between runs takes at most about the timeout of a short session.
    const sinceMs = Math.max(declaredMs, wallMs() - 2 * client.paceMs);
    const stored = await this.#inherit();
    let state = takeOver(stored, rules, sinceMs);
    // This process has outlived a cluster, and with it the record of the job's claims.
    if (stored === undefined && client.sessionNumber !== this.#job.declaredInSession) {
      state = forfeit(state, rules, wallMs() + CLOCK_TOLERANCE_MS);
    }
    for (const run of stored?.running ?? []) {
      state = countRun(state, run, wallMs());
      if (state.owed.some((tick) => tick.scheduledMs === run.scheduledMs)) continue;
      this.#reports.interrupted(run.scheduledMs);
    }
    const rollback = await this.#store.rollback(root, () => wallMs() + CLOCK_TOLERANCE_MS);
    // After a move to a new cluster, a job makes up for the outage.
    if (rollback === undefined || (rollback.isImport && !rules.atMostOnce)) return state;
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
    const { windDown } = this.#context;
    if (this.#job.unrecorded.length > 0) return this.#saveEnds(state);
    for (const job of this.#ended.splice(0)) windDown.forget(job);
    this.#hold.signal.throwIfAborted();
    if (stopping.aborted) return this.#wait(state, Infinity);
    const basis = await this.#store.readControl(this.#alarm);
    if (stopping.aborted) return state;
    if (windDown.holdsBack(this.#job, this.#alarm.ring)) return this.#wait(state, Infinity);
    const { isPaused, isRequested } = basis.control;
    if (!isPaused && !hasRoom(state, rules)) {
      return this.#wait(state, this.#reports.checkOverdue(state, this.#nowMs()));
    }
    const rewound = this.#followClock(state);
    const nowMs = this.#nowMs();
    const current = isPaused ? dropDue(rewound, rules, nowMs) : this.#dropMissed(rewound, nowMs);
    if (hasRoom(current, rules) && (isRequested || !isPaused)) {
      const due = isRequested ? oweNow(current, nowMs) : current;
      const claimed = claim(due, rules, nowMs, this.#context.replica);
      if (claimed !== undefined) return (await this.#start(claimed, basis)) ? claimed : current;
    }
    if (current !== state) return this.#save(current);
    return this.#wait(state, Math.min(state.nextMs - nowMs, CRON_SLEEP_MS_MAX));
  }

  #dropMissed(state: CronState, nowMs: number): CronState {
    const reason = 'the job could not run in time: see the options `catchUpMs` and `atMostOnce`';
    return this.#reports.countSkipped(state, dropMissed(state, this.#job.rules, nowMs), reason);
  }

  /** Stores a claim and starts its run. Returns false if `basis` has changed. */
  async #start(
    claimed: CronState & { readonly lastRun: StoredRun },
    basis: VersionedControl,
  ): Promise<boolean> {
    const job = this.#context.windDown.begin(this.#job);
    let fencingToken: number | undefined;
    try {
      fencingToken = await this.#claim(claimed, basis);
    } finally {
      if (fencingToken === undefined) this.#context.windDown.forget(job);
    }
    if (fencingToken === undefined) return false;
    job.isClaimed = true;
    // The time that the claim took, as in a failover, must not count as an overrun.
    const started = { ...claimed.lastRun, startedMs: this.#nowMs() };
    const run = this.#perform(started, fencingToken).finally(() => {
      this.#runs.delete(run);
      this.#context.windDown.end(job);
      this.#ended.push(job);
      this.#alarm.ring();
    });
    this.#runs.add(run);
    return true;
  }

  async #claim(claimed: CronState, basis: VersionedControl): Promise<number | undefined> {
    const fencingToken = await this.#store.write(claimed, basis);
    if (fencingToken === undefined) return undefined;
    // After a freeze, another replica may already have recorded this run as interrupted.
    if (!this.#hold.isHeld) this.#hold.lose('the session may have expired');
    this.#hold.signal.throwIfAborted();
    return fencingToken;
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
    const { work, source, timeoutMs } = this.#job;
    // Between runs, the lock of a replica that seems absent is taken away without a wait.
    let isPresent = (): boolean => true;
    const { wasCut, ...end } = await performRun(work, {
      scheduledAt: new Date(run.scheduledMs),
      attempt: run.attempt,
      fencingToken,
      hold: this.#hold,
      holds: this.#context.holds,
      isPresent: () => isPresent(),
      timeoutMs,
      signals: [this.#hold.signal, this.#interrupt.signal],
      onError: (error) => this.#context.reportError(error, source),
    });
    isPresent = this.#job.watchPresence();
    if (!this.#hold.isHeld) this.#hold.lose('the session may have expired');
    if (wasCut && (this.#hold.signal.aborted || this.#interrupt.signal.aborted)) return;
    this.#job.unrecorded.push({ ...run, ...end, finishedMs: this.#nowMs() });
  }
}
