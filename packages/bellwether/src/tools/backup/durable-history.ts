/* Point-in-time recovery of a database or a folder, from one replica's directory and from backups. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import {
  historyTag,
  ifReadable,
  lastBackupDirectory,
  lockHolder,
  StateHistory,
  type StateRange,
} from '@bellwether/cluster/internal';
import { LogHistory, type LogHistoryOptions } from '@bellwether/storage';
import { DataError } from '../../common/data-error.ts';
import { type PointInTime, timeText } from '../../zookeeper/history/point-in-time.ts';

export interface DurableHistory {
  readonly directory: string;
  readonly states: StateHistory;
  /** On a running replica: an entry that it had applied when the history was opened. */
  readonly presentIndex: number | undefined;
  /** The page of the manual that messages cite. */
  readonly page: string;
}

interface Options extends Pick<DurableHistory, 'presentIndex' | 'page'> {
  /** A backup or a directory of them; by default that of the scheduled backups. */
  readonly backups: string | undefined;
}

const BACKUP_NAME = /\.backup(?:\.partial)?(?:\.gz)?$/;

/** @throws DataError; StorageError; system errors */
export async function openDurableHistory(
  place: LogHistoryOptions,
  { backups, presentIndex, page }: Options,
): Promise<DurableHistory> {
  const { directory, group } = place;
  const states = new StateHistory(new LogHistory(place));
  const scheduled = (): string[] =>
    ifReadable(() => backupsIn(lastBackupDirectory(directory))) ?? [];
  const tag = historyTag({ dataDir: directory });
  for (const backup of backups === undefined ? scheduled() : backupsIn(backups)) {
    await states.addBackup(backup, tag, group);
  }
  return {
    directory,
    states,
    presentIndex: lockHolder(directory) === undefined ? undefined : presentIndex,
    page,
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
  history: DurableHistory,
  point: PointInTime,
): Promise<{ readonly index: number; readonly range: StateRange }> {
  const { directory, states, presentIndex = Infinity } = history;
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
  throw new DataError(`${[fault, ...states.problems].join('; ')}. ${reachFurther(history)}`);
}

export const reachFurther = ({ page }: DurableHistory): string =>
  `Try another replica, or name backups with --backups: see ${page}`;

export function stateRangeText({ from, to }: StateRange): string {
  const ends = from.index === to.index ? [from] : [from, to];
  return ends.map(({ index, timeMs }) => `${timeText(timeMs)} (entry ${index})`).join(' to ');
}
