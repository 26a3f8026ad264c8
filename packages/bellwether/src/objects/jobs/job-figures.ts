/*
 * The cluster-wide figures of cron jobs and singletons. Any client may have written the data, so
 * every field is checked. Times are in ms since 1970.
 */
import { nameOf, parentOf } from '@bellwether/client';
import { decodeRecord } from '../app-znodes.ts';

/** A tick that has waited this long is overdue. */
export const CRON_OVERDUE_MS = 30_000;

/** Counts since the job was first scheduled. */
export interface CronTotals {
  readonly succeeded: number;
  /** Runs that threw or timed out. */
  readonly failed: number;
  /** Runs whose replica died or lost the job. */
  readonly interrupted: number;
  /** Ticks that were dropped, except during a pause. Estimated for more than 200 in a row. */
  readonly skipped: number;
}

export interface JobFailure {
  readonly atMs: number;
  readonly message: string;
  /** The replica's name. */
  readonly replica: string;
}

export interface CronFigures {
  readonly totals: CronTotals;
  readonly lastSuccessMs: number | undefined;
  readonly lastFailure: JobFailure | undefined;
  /** How late the oldest waiting tick is. 0 below `CRON_OVERDUE_MS`, and during a pause. */
  readonly overdueMs: number;
  readonly isPaused: boolean;
  readonly isRequested: boolean;
}

/** The figures of a singleton, or of a cron job's scheduler. */
export interface RoleFigures {
  readonly starts: number;
  /** Starts that ended with an error. */
  readonly failures: number;
  /** Starts whose process died, unless it was stopped or other work was the cause. */
  readonly crashes: number;
  readonly lastFailure: JobFailure | undefined;
  /** Set while it is held back because it may have crashed a replica. */
  readonly heldSinceMs: number | undefined;
  /** The evidence, and what it waits for. */
  readonly heldBackReason: string | undefined;
}

type Fields = Readonly<Record<string, unknown>>;

const fieldsIn = (value: unknown): Fields => Object(value) as Fields;
const countIn = (value: unknown): number =>
  Number.isSafeInteger(value) ? Math.max(0, value as number) : 0;
const timeIn = (value: unknown): number | undefined =>
  typeof value === 'number' && !Number.isNaN(new Date(value).getTime()) ? value : undefined;

function failureIn(value: unknown): JobFailure | undefined {
  const { atMs, message, replica } = fieldsIn(value);
  if (typeof message !== 'string' || typeof replica !== 'string') return undefined;
  return { atMs: timeIn(atMs) ?? 0, message, replica };
}

export function cronTotalsIn(value: unknown): CronTotals {
  const { succeeded, failed, interrupted, skipped } = fieldsIn(value);
  return {
    succeeded: countIn(succeeded),
    failed: countIn(failed),
    interrupted: countIn(interrupted),
    skipped: countIn(skipped),
  };
}

/** Takes the data of a job's znode, and of that at `cronControlPath`. */
export function cronFigures(
  job: Buffer | undefined,
  control: Buffer | undefined,
  nowMs: number,
): CronFigures {
  const { totals, lastSuccessMs, lastFailure, nextMs, owed, lastRun } = fieldsIn(decodeRecord(job));
  const { isPaused, isRequested } = fieldsIn(decodeRecord(control));
  const dueMs = timeIn(fieldsIn(fieldsIn(owed)[0])['scheduledMs']) ?? timeIn(nextMs) ?? nowMs;
  // A release without `lastSuccessMs` may have run the job since.
  const { outcome, finishedMs } = fieldsIn(lastRun);
  return {
    totals: cronTotalsIn(totals),
    lastSuccessMs: timeIn(outcome === 'succeeded' ? finishedMs : lastSuccessMs),
    lastFailure: failureIn(lastFailure),
    overdueMs: isPaused === true || nowMs - dueMs < CRON_OVERDUE_MS ? 0 : nowMs - dueMs,
    isPaused: isPaused === true,
    isRequested: isRequested === true,
  };
}

/** For `ROOT/singletons/mailer`, returns `ROOT/candidates/records/singletons/mailer`. */
export function roleRecordPath(jobPath: string): string {
  const folder = parentOf(jobPath);
  return `${parentOf(folder)}/candidates/records/${nameOf(folder)}/${nameOf(jobPath)}`;
}

/** Takes the data of the znode at `roleRecordPath`. */
export function roleFigures(record: Buffer | undefined): RoleFigures {
  const { starts, failures, crashes, lastFailure, heldSinceMs, heldBackReason } = fieldsIn(
    decodeRecord(record),
  );
  return {
    starts: countIn(starts),
    failures: countIn(failures),
    crashes: countIn(crashes),
    lastFailure: failureIn(lastFailure),
    heldSinceMs: timeIn(heldSinceMs),
    heldBackReason: typeof heldBackReason === 'string' ? heldBackReason : undefined,
  };
}
