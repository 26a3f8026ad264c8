import { realTime } from '@bellwether/basics';
import { ClusterError } from '@bellwether/cluster';
import { CRON_OVERDUE_MS } from './job-figures.ts';
import type { AppContext } from '../context.ts';
import { addTo, type CronState } from './cron-state.ts';
import type { Schedule } from './schedule.ts';

/** A job logs its skipped ticks at most this often. */
const SKIP_REPORT_MS = 60_000;
/** The longest interval between two reports of the same overdue tick. */
const REMINDER_MS_MAX = 3_600_000;

const tickOf = (timeMs: number): string => `the tick of ${new Date(timeMs).toISOString()}`;

/** Reports the ticks of one job that do not run as scheduled. */
export class CronReports {
  readonly #context: AppContext;
  readonly #source: string;
  readonly #schedule: Schedule;
  #reminder: { readonly tickMs: number; readonly atMs: number } | undefined;
  #skipReportedMs = -Infinity;

  constructor(context: AppContext, source: string, schedule: Schedule) {
    this.#context = context;
    this.#source = source;
    this.#schedule = schedule;
  }

  interrupted(tickMs: number): void {
    this.#warn(
      `${tickOf(tickMs)} was interrupted, and is not repeated: the job has \`atMostOnce\`, or has crashed too often`,
    );
  }

  /** Returns `after`, with the ticks that it has dropped since `before` added to its totals. */
  countSkipped(before: CronState, after: CronState, reason: string): CronState {
    const passed = this.#schedule.count(before.nextMs, after.cursorMs);
    const count = passed + before.owed.length - after.owed.length;
    if (count <= 0) return after;
    const next = addTo(after, 'skipped', count);
    if (realTime.nowMs() - this.#skipReportedMs < SKIP_REPORT_MS) return next;
    this.#skipReportedMs = realTime.nowMs();
    const ticks = `${tickOf(before.nextMs)} ${count > 1 ? `and ${count - 1} more were` : 'was'}`;
    this.#warn(`${ticks} skipped (${next.totals!.skipped} in all), because ${reason}`);
    return next;
  }

  /** Reports a tick that waits for a run, at doubling intervals. Returns the time to the next. */
  checkOverdue({ nextMs: tickMs, lastRun }: CronState, nowMs: number): number {
    const sinceMs = Math.max(tickMs, lastRun?.startedMs ?? tickMs);
    const dueMs =
      this.#reminder?.tickMs === tickMs ? this.#reminder.atMs : sinceMs + CRON_OVERDUE_MS;
    if (nowMs < dueMs) return dueMs - nowMs;
    const message =
      `${tickOf(tickMs)} is held up by a run that has not returned, and is overdue by ` +
      `${Math.round((nowMs - tickMs) / 1000)} s: set timeoutMs to end runs that hang`;
    this.#context.reportError(new ClusterError('TIMED_OUT', message), this.#source);
    const delayMs = Math.min(nowMs - sinceMs, REMINDER_MS_MAX);
    this.#reminder = { tickMs, atMs: nowMs + delayMs };
    return delayMs;
  }

  #warn(text: string): void {
    this.#context.warn?.(`${this.#source}: ${text}`);
  }
}
