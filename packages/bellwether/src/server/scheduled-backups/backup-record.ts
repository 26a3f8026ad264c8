import { SCHEDULE_LIMITS } from './limits.ts';

/* Types and not interfaces, so that they count as JSON. Times are the cluster's, in ms since 1970. */

export type GoodBackup = {
  /** When it began. */
  readonly timeMs: number;
  /** The node that wrote it, as people call it. */
  readonly node: number;
  readonly file: string;
  readonly bytes: number;
};

export type FailedBackup = {
  /** When it failed. */
  readonly timeMs: number;
  readonly node: number;
  readonly reason: string;
};

/** What the nodes know of the cluster's scheduled backups. They exchange it, and merge it. */
export type BackupRecord = {
  /** When the schedule first ran. */
  readonly sinceMs: number;
  readonly last?: GoodBackup;
  /** Present only if no backup has succeeded since. */
  readonly failure?: FailedBackup;
};

/** The record as `health` and the metrics show it. */
export type BackupStatus = Omit<BackupRecord, 'sinceMs'> & {
  readonly everyMs: number;
  /** Of the last good backup; of the schedule while there is none. */
  readonly ageMs: number;
  readonly isOverdue: boolean;
};

/** The same in any order, and any number of times. */
export function mergeRecords(one: BackupRecord, other: BackupRecord): BackupRecord {
  const last = newerOf(one.last, other.last);
  const failure = newerOf(one.failure, other.failure);
  return {
    sinceMs: Math.min(one.sinceMs, other.sinceMs),
    ...(last && { last }),
    ...(failure && failure.timeMs > (last?.timeMs ?? 0) && { failure }),
  };
}

function newerOf<Event extends { readonly timeMs: number }>(
  one: Event | undefined,
  other: Event | undefined,
): Event | undefined {
  return (other?.timeMs ?? 0) > (one?.timeMs ?? 0) ? other : one;
}

export function isDue({ last, failure }: BackupRecord, everyMs: number, timeMs: number): boolean {
  const retryMs = Math.min(everyMs, SCHEDULE_LIMITS.retryMsMax);
  if (failure !== undefined && timeMs < failure.timeMs + retryMs) return false;
  return last === undefined || timeMs >= last.timeMs + everyMs;
}

export function statusOf(record: BackupRecord, everyMs: number, timeMs: number): BackupStatus {
  const { sinceMs, ...outcomes } = record;
  const { lateShare, lateMsMin } = SCHEDULE_LIMITS;
  const ageMs = Math.max(0, timeMs - (record.last?.timeMs ?? sinceMs));
  const isOverdue = ageMs > everyMs + Math.max(everyMs * lateShare, lateMsMin);
  return { ...outcomes, everyMs, ageMs, isOverdue };
}
