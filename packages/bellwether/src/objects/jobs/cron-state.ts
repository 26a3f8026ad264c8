import { type CronTotals, cronTotalsIn, type JobFailure } from './job-figures.ts';
import type { ReplicaIdentity } from '../context.ts';
import { CRON_AHEAD_MS_MAX, CRON_ATTEMPTS_MAX, CRON_RUNS_MAX } from '../limits.ts';
import type { Schedule } from './schedule.ts';
import { mergeSpans, type Span, spanAt } from './spent-ticks.ts';

/** How a run ended. `interrupted`: its replica died or lost the job before it recorded an end. */
export type CronOutcome = 'running' | 'succeeded' | 'failed' | 'interrupted';

/** A tick that is to be run. All times in this file are in ms since 1970. */
export interface Tick {
  readonly scheduledMs: number;
  /** 1, unless an interrupted run is repeated. */
  readonly attempt: number;
  /** The interruptions that do not count against its attempts. */
  readonly excused?: number | undefined;
}

export interface StoredRun extends Tick {
  readonly startedMs: number;
  readonly finishedMs?: number;
  readonly outcome: CronOutcome;
  readonly replica: ReplicaIdentity;
  readonly error?: string;
}

/** The JSON in a job's znode. Only the holder of the job's lock writes it. */
export interface CronState {
  readonly expression: string;
  readonly timeZone: string;
  /** Ticks up to this time are claimed, skipped or in `owed`. Only `rewind` lowers it. */
  readonly cursorMs: number;
  /** The first tick after the cursor. */
  readonly nextMs: number;
  /** Covers every tick that may have been claimed. The cursor passes over these. */
  readonly spent: readonly Span[];
  /** Ticks that are run however late it is, oldest first. */
  readonly owed: readonly Tick[];
  readonly running: readonly StoredRun[];
  /** The run that started last. */
  readonly lastRun?: StoredRun;
  /** A release that does not know these three preserves them. */
  readonly totals?: CronTotals;
  readonly lastSuccessMs?: number;
  readonly lastFailure?: JobFailure;
}

/** A job's schedule and options. */
export interface CronRules {
  readonly schedule: Schedule;
  readonly overlap: 'skip' | 'wait' | 'allow';
  readonly atMostOnce: boolean;
  readonly catchUpMs: number;
}

/**
 * The state with which a replica takes over a job.
 *
 * @param sinceMs ticks up to this time are not due if the job or its schedule is new
 */
export function takeOver(
  stored: CronState | undefined,
  rules: CronRules,
  sinceMs: number,
): CronState {
  const { expression, timeZone } = rules.schedule;
  if (stored === undefined) {
    const empty = { expression, timeZone, cursorMs: sinceMs, nextMs: 0, owed: [], running: [] };
    return advance({ ...empty, spent: [] }, rules, sinceMs);
  }
  const reruns = stored.running
    .filter(
      ({ attempt, excused = 0 }) => !rules.atMostOnce && attempt - excused < CRON_ATTEMPTS_MAX,
    )
    .map(({ scheduledMs, attempt, excused }) => ({ scheduledMs, attempt: attempt + 1, excused }));
  const owed = [...reruns, ...stored.owed];
  let state: CronState = { ...stored, expression, timeZone, owed, running: [] };
  if (stored.lastRun?.outcome === 'running') {
    state = { ...state, lastRun: { ...stored.lastRun, outcome: 'interrupted' } };
  }
  // A new schedule has missed nothing while the old one was being followed.
  const isSame = stored.expression === expression && stored.timeZone === timeZone;
  return advance(state, rules, isSame ? 0 : Math.min(sinceMs, stored.nextMs - 1));
}

/** Marks the runs in progress as interrupted through no fault of their own. */
export function excuse(state: CronState): CronState {
  const excused = (run: StoredRun): StoredRun => ({
    ...run,
    excused: Math.min((run.excused ?? 0) + 1, run.attempt),
  });
  return { ...state, running: state.running.map(excused) };
}

/** Gives up the ticks up to `untilMs`, because the record of their runs may have been lost. */
export function forfeit(state: CronState, rules: CronRules, untilMs: number): CronState {
  const fromMs = Math.min(state.cursorMs, untilMs, ...state.owed.map((tick) => tick.scheduledMs));
  const spent = mergeSpans(...state.spent, [fromMs, untilMs]);
  return advance({ ...state, spent, owed: [] }, rules, untilMs);
}

/** True if the job has followed a clock that was ahead of this one. */
export function isAhead({ cursorMs }: CronState, nowMs: number): boolean {
  return cursorMs > nowMs + CRON_AHEAD_MS_MAX;
}

/** Moves a cursor that is ahead back to the first tick after `nowMs` that is not spent. */
export function rewind(state: CronState, rules: CronRules, nowMs: number): CronState {
  if (!isAhead(state, nowMs)) return state;
  const owed = state.owed.filter(({ scheduledMs, attempt }) => attempt > 1 || scheduledMs <= nowMs);
  const next = advance({ ...state, owed, cursorMs: nowMs }, rules, nowMs);
  return next.cursorMs < state.cursorMs ? next : state;
}

/** Keeps at most the latest of the ticks that are more than `catchUpMs` late. */
export function dropMissed(state: CronState, rules: CronRules, nowMs: number): CronState {
  const limitMs = nowMs - rules.catchUpMs;
  if (state.nextMs > limitMs) return state;
  const next = advance(state, rules, limitMs);
  const isCovered = next.nextMs <= nowMs || state.owed.some(({ attempt }) => attempt === 1);
  return rules.atMostOnce || isCovered ? next : oweLatest(state, rules, limitMs);
}

/** Drops the ticks that are due during a pause. */
export function dropDue(state: CronState, rules: CronRules, nowMs: number): CronState {
  return state.nextMs > nowMs ? state : advance(state, rules, nowMs);
}

/** Adds a tick for the present moment, unless one is due anyway. */
export function oweNow(state: CronState, nowMs: number): CronState {
  if (state.owed.length > 0 || state.nextMs <= nowMs) return state;
  // The time identifies the run, so it must differ from those of earlier ones.
  return { ...state, owed: [{ scheduledMs: Math.max(nowMs, state.cursorMs + 1), attempt: 1 }] };
}

export function addTo(state: CronState, total: keyof CronTotals, count: number): CronState {
  const totals = cronTotalsIn(state.totals);
  return { ...state, totals: { ...totals, [total]: totals[total] + count } };
}

/** Adds a run that has ended to the job's figures. One without an outcome was interrupted. */
export function countRun(state: CronState, run: StoredRun, atMs: number): CronState {
  const { outcome, error: message = 'the run was interrupted', replica } = run;
  const next = addTo(state, outcome === 'running' ? 'interrupted' : outcome, 1);
  if (outcome === 'succeeded') return { ...next, lastSuccessMs: atMs };
  return { ...next, lastFailure: { atMs, message, replica: replica.name } };
}

/** True if the `overlap` rule allows another run to start. */
export function hasRoom({ running }: CronState, { overlap }: CronRules): boolean {
  return running.length < (overlap === 'allow' ? CRON_RUNS_MAX : 1);
}

/** Claims the oldest tick that is due, as `lastRun`. Returns undefined if none is due. */
export function claim(
  state: CronState,
  rules: CronRules,
  nowMs: number,
  replica: ReplicaIdentity,
): (CronState & { readonly lastRun: StoredRun }) | undefined {
  const [owed, ...others] = state.owed;
  if (owed === undefined && state.nextMs > nowMs) return undefined;
  const tick = owed ?? { scheduledMs: state.nextMs, attempt: 1 };
  const run: StoredRun = { ...tick, startedMs: nowMs, outcome: 'running', replica };
  const running = [...state.running, run];
  const spent = spend(state.spent, rules, tick.scheduledMs);
  return { ...advance(state, rules, tick.scheduledMs), spent, owed: others, running, lastRun: run };
}

/** Consecutive ticks share a span. */
function spend(spent: readonly Span[], { schedule }: CronRules, tickMs: number): readonly Span[] {
  const previousMs = spent.findLast(([, toMs]) => toMs < tickMs)?.[1] ?? tickMs;
  return mergeSpans(...spent, [schedule.after(previousMs) < tickMs ? tickMs : previousMs, tickMs]);
}

/** Records the end of a run, and applies the `overlap` rule to the ticks that it ran into. */
export function finish(
  state: CronState,
  rules: CronRules,
  run: StoredRun & { readonly finishedMs: number },
): CronState {
  const { scheduledMs, startedMs, finishedMs } = run;
  const running = state.running.filter((other) => other.scheduledMs !== scheduledMs);
  const isLast = state.lastRun?.scheduledMs === scheduledMs;
  const next = isLast ? { ...state, running, lastRun: run } : { ...state, running };
  // Judged as if it had started on time: a short run that starts late costs no tick.
  const hasOverrun = finishedMs - startedMs > rules.schedule.after(scheduledMs) - scheduledMs;
  if (rules.overlap === 'allow') return next;
  if (rules.overlap === 'skip') return hasOverrun ? advance(next, rules, finishedMs) : next;
  const wouldBeMissed = next.nextMs > startedMs && next.nextMs <= finishedMs;
  return hasOverrun || wouldBeMissed ? oweLatest(next, rules, finishedMs) : next;
}

/** Replaces the ticks up to `toMs` with one run for the latest of them. */
function oweLatest(state: CronState, rules: CronRules, toMs: number): CronState {
  const scheduledMs = rules.schedule.latest(state.cursorMs, toMs);
  if (scheduledMs === undefined) return state;
  if (spanAt(state.spent, scheduledMs) !== undefined) return advance(state, rules, toMs);
  const reruns = state.owed.filter(({ attempt }) => attempt > 1);
  return { ...advance(state, rules, toMs), owed: [...reruns, { scheduledMs, attempt: 1 }] };
}

function advance(state: CronState, { schedule }: CronRules, toMs: number): CronState {
  for (let cursorMs = Math.max(state.cursorMs, toMs); ;) {
    const nextMs = schedule.after(cursorMs);
    const span = spanAt(state.spent, nextMs);
    if (span === undefined) return { ...state, cursorMs, nextMs };
    cursorMs = span[1];
  }
}
