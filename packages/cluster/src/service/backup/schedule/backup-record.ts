import { SCHEDULE_LIMITS } from './limits.ts';

/** The cluster's scheduled backups. Times are cluster time, in ms since 1970. */
export interface BackupStatus {
  readonly last?: GoodBackup;
  /** Present only if no backup has succeeded since. */
  readonly failure?: FailedBackup;
  /** The last backup of an earlier history, if this node has one and the cluster started empty. */
  readonly predecessor?: Pick<GoodBackup, 'timeMs' | 'node' | 'file'> & {
    /** How to restore it. Absent on a server. */
    readonly remedy?: string;
  };
  readonly everyMs: number;
  /** The age of the last good backup, or of the schedule while there is none. */
  readonly ageMs: number;
  readonly isOverdue: boolean;
}

export interface GoodBackup {
  /** When it started. */
  readonly timeMs: number;
  /** The node that wrote it. */
  readonly node: number;
  readonly file: string;
  readonly bytes: number;
}

export interface FailedBackup {
  readonly timeMs: number;
  readonly node: number;
  readonly reason: string;
  /** The newest backup of the groups that were up, since the last complete one. */
  readonly partial?: GoodBackup;
}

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
