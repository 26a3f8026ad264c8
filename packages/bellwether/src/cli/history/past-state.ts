/* What the commands for the past of a database and of a folder have in common. */
import type { LogPosition } from '@bellwether/cluster/internal';
import { EXIT_USAGE } from '../../common/exit-codes.ts';
import { shellWord } from '../../common/printed-commands.ts';
import { textTable } from '../../common/text/text-table.ts';
import { UserError } from '../../common/user-error.ts';
import {
  type DurableHistory,
  reachFurther,
  stateRangeText,
} from '../../tools/backup/durable-history.ts';
import { compareTo, type PointInTime } from '../../zookeeper/history/point-in-time.ts';
import { counted } from '../backup/restore-text.ts';

export interface PastOptions {
  readonly from?: string | readonly string[];
  readonly backups?: string;
}

export interface SearchOptions extends PastOptions {
  readonly since?: PointInTime | undefined;
  readonly match?: string;
  readonly limit: number;
}

export interface PointOptions {
  readonly at?: PointInTime;
  readonly before?: number;
}

export const pointOf = ({ at, before }: PointOptions): PointInTime | undefined =>
  before === undefined ? at : { zxid: before - 1 };

/** The directory that `--from` or the variable names. @throws UserError(`usage`) for several */
export function givenDirectory({ from }: PastOptions, usage: string): string | undefined {
  const [first, ...others] = [from ?? process.env['BELLWETHER_DATA_DIR'] ?? []].flat();
  if (others.length > 0) throw new UserError(usage, EXIT_USAGE);
  return first || undefined;
}

/** Passes on the commands from `since` on. Returns the head of the report, and its fields. */
export async function scanHistory(
  history: DurableHistory,
  since: PointInTime | undefined,
  onCommand: (position: LogPosition, command: Uint8Array) => void,
) {
  const { directory, states } = history;
  const ranges = await states.scan((position, command) => {
    const { index: zxid, timeMs } = position;
    if (since === undefined || compareTo({ zxid, timeMs }, since) >= 0)
      onCommand(position, command);
  });
  const notes = [...states.problems];
  const covered =
    ranges.length === 0 ? [`nothing. ${reachFurther(history)}`] : ranges.map(stateRangeText);
  const head = textTable([
    ['from', directory],
    ...covered.map((text) => ['covers', text]),
    ...notes.map((note) => ['note', note]),
  ]);
  return { head, ranges, notes };
}

export const omittedLines = (omitted: number): readonly string[] =>
  omitted > 0
    ? [`${counted(omitted, 'earlier row')} not shown: use --match, or raise --limit.`]
    : [];

/** The arguments with which another command reads the same history. */
export const sourceWords = ({ directory }: DurableHistory, { backups }: PastOptions): string =>
  ['--from', directory, ...(backups ? ['--backups', backups] : [])].map(shellWord).join(' ');
