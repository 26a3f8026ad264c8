import type { BackupStatus, FailedBackup, GoodBackup } from '../../remote/reports/node-view.ts';
import { SCHEDULE_LIMITS } from './limits.ts';

/** The state of the cluster's scheduled backups. Nodes exchange and merge it. */
export type BackupRecord = {
  /** When the schedule first ran. */
  readonly sinceMs: number;
  readonly last?: GoodBackup;
  /** Present only if no backup has succeeded since. */
  readonly failure?: FailedBackup;
};

/** Commutative and idempotent. */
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
