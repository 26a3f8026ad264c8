/* Point-in-time recovery of a database, from one replica's data directory and from backups. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import {
  historyTag,
  ifReadable,
  lastBackupDirectory,
  lockHolder,
  StateDirectory,
  StateHistory,
  type StateRange,
} from '@bellwether/cluster/internal';
import { LogHistory } from '@bellwether/storage';
import { DataError } from '../../common/data-error.ts';
import { type PointInTime, timeText } from '../../zookeeper/history/point-in-time.ts';
import { DATABASE_FILE, loadSqlite } from './sqlite.ts';
import { storedGroup } from './stored-group.ts';

export interface DatabaseHistory {
  readonly directory: string;
  readonly states: StateHistory;
  /** On a running replica: the entry that it had applied when the history was opened. */
  readonly presentIndex: number | undefined;
}

const BACKUP_NAME = /\.backup(?:\.partial)?(?:\.gz)?$/;

/**
 * @param backups a backup or a directory of them; by default that of the scheduled backups
 * @throws DataError; StorageError; system errors
 */
export async function openDatabaseHistory(
  path: string,
  name: string | undefined,
  backups: string | undefined,
): Promise<DatabaseHistory> {
  const place = storedGroup(path, name);
  const { directory, group } = place;
  const state = new StateDirectory(directory, group);
  const file = join(state.path, DATABASE_FILE);
  if (!existsSync(file) && (group === undefined || state.hasFiles)) {
    throw new DataError(`${directory} has no database${name ? ` ${JSON.stringify(name)}` : ''}`);
  }
  const { appliedIndexOf } = await loadSqlite();
  // The log records a commit only with the next write. Opening a closed database would add files.
  const index = existsSync(`${file}-shm`) ? ifReadable(() => appliedIndexOf(file)) : undefined;
  const states = new StateHistory(new LogHistory({ ...place, applied: { index: index ?? 0 } }));
  const scheduled = (): string[] =>
    ifReadable(() => backupsIn(lastBackupDirectory(directory))) ?? [];
  const tag = historyTag({ dataDir: directory });
  for (const backup of backups === undefined ? scheduled() : backupsIn(backups)) {
    await states.addBackup(backup, tag, group);
  }
  return {
    directory,
    states,
    presentIndex: lockHolder(directory) === undefined ? undefined : index,
  };
}

function backupsIn(path: string | undefined): string[] {
  if (path === undefined) return [];
  if (!statSync(path).isDirectory()) return [path];
  return readdirSync(path)
    .filter((name) => BACKUP_NAME.test(name))
    .map((name) => join(path, name));
}

/** Finds the last entry at or before `point`, whose `zxid` is an entry's index. @throws DataError */
export async function locate(
  { directory, states, presentIndex = Infinity }: DatabaseHistory,
  point: PointInTime,
): Promise<{ readonly index: number; readonly range: StateRange }> {
  const nowMs = Date.now();
  let last = 0;
  const ranges = await states.scan(({ index, timeMs }) => {
    if ('timeMs' in point && timeMs <= point.timeMs) last = index;
  });
  const range = ranges.findLast(({ from, to }) => {
    if ('zxid' in point) return from.index <= point.zxid && point.zxid <= to.index;
    const endMs = Math.max(to.timeMs, to.index >= presentIndex ? nowMs : 0);
    return from.timeMs <= point.timeMs && point.timeMs <= endMs;
  });
  if (range !== undefined) {
    return { range, index: 'zxid' in point ? point.zxid : Math.max(last, range.from.index) };
  }
  const wanted = 'zxid' in point ? `entry ${point.zxid}` : timeText(point.timeMs);
  const covered = ranges.map(stateRangeText).join(', and ') || 'nothing';
  const fault = `${wanted} is not in the history of ${directory}, which covers ${covered}`;
  throw new DataError(`${[fault, ...states.problems].join('; ')}. ${REACH_FURTHER}`);
}

export const REACH_FURTHER =
  'Try another replica, or name backups with --backups: see docs/operating/sqlite.md';

export function stateRangeText({ from, to }: StateRange): string {
  const ends = from.index === to.index ? [from] : [from, to];
  return ends.map(({ index, timeMs }) => `${timeText(timeMs)} (entry ${index})`).join(' to ');
}
