import { zxidText } from '@bellwether/zookeeper-files';
import { EXIT_DONE, EXIT_USAGE } from '../../common/exit-codes.ts';
import { completeCommand, shellWord } from '../../common/printed-commands.ts';
import { ProgressLine } from '../../common/progress.ts';
import { textTable } from '../../common/text/text-table.ts';
import { UserError } from '../../common/user-error.ts';
import { storedHistory } from '../../tools/backup/stored-history.ts';
import {
  type Burst,
  type ChangeQuery,
  type HistoryReport,
  searchHistory,
} from '../../zookeeper/history/changes.ts';
import {
  pointText,
  type Position,
  rangeText,
  timeText,
} from '../../zookeeper/history/point-in-time.ts';
import { counted } from '../backup/restore-text.ts';
import { withFileErrors } from '../file-work.ts';
import type { GroupOptions } from '../admin/group-link.ts';
import { searchFolder } from './folder-history.ts';
import { linkToHistory } from './past-tree.ts';
import { jsonForTerminal } from '../keys/text.ts';
import { searchDatabase } from './past-database.ts';

export interface HistoryOptions extends GroupOptions, Omit<ChangeQuery, 'path'> {
  readonly from?: string;
  readonly database?: string | true;
  readonly data?: true;
  readonly json: boolean;
}

/** A user who can read the files can read every znode. */
const OWNER_OF_FILES = [{ scheme: 'super', id: '' }];

/** @throws UserError */
export async function showHistory(path: string, options: HistoryOptions): Promise<number> {
  const { from, json } = options;
  if (options.data && path !== '/')
    throw new UserError('--data takes no PATH: select files with --match', EXIT_USAGE);
  if (options.database !== undefined || options.data) {
    const search = options.data ? searchFolder : searchDatabase;
    const { text, fields } = await withFileErrors(() => search(options));
    process.stdout.write(`${json ? jsonForTerminal(fields, 2) : text}\n`);
    return EXIT_DONE;
  }
  const query = { ...options, path };
  const report = await (from === undefined ? askNode(query) : readDirectory(from, query));
  const text = json ? JSON.stringify(report, withHexZxids, 2) : textOf(report, path, options);
  process.stdout.write(`${text}\n`);
  return EXIT_DONE;
}

type Found = HistoryReport & { readonly from: string };

async function askNode(options: HistoryOptions & ChangeQuery): Promise<Found> {
  const { path, since, kind, limit } = options;
  const query = new URLSearchParams({
    path,
    limit: String(limit),
    ...(since && { since: pointText(since) }),
    ...(kind && { kind }),
  });
  const link = await linkToHistory(options);
  const { ranges, changes, omitted, largestDeletion } = await link.history(query);
  return { from: link.name, ranges, changes, omitted, largestDeletion };
}

function readDirectory(from: string, query: HistoryOptions & ChangeQuery): Promise<Found> {
  const progress = new ProgressLine();
  return withFileErrors(async () => {
    const { history } = storedHistory(from, query.group, progress);
    return { from, ...(await searchHistory(history, query, OWNER_OF_FILES)) };
  }).finally(() => progress.end());
}

const withHexZxids = (key: string, value: unknown): unknown =>
  key === 'zxid' ? zxidText(value as number) : value;

function textOf(found: Found, path: string, options: HistoryOptions): string {
  const { from, ranges, changes, omitted, largestDeletion } = found;
  const covered = ranges.length === 0 ? ['nothing'] : ranges.map(rangeText);
  const head = textTable([['from', from], ...covered.map((text) => ['covers', text])]);
  if (changes.length === 0) return [...head, '', `No such changes at ${path} or below.`].join('\n');
  const rows = [['time', 'zxid before', 'session', 'change', 'znodes', 'at or below']];
  return [
    ...head,
    '',
    ...textTable([...rows, ...changes.map(rowOf)]),
    ...(omitted > 0 ? [`${counted(omitted, 'earlier row')} not shown: raise --limit.`] : []),
    ...(largestDeletion ? ['', ...undoText(largestDeletion, options)] : []),
  ].join('\n');
}

const zxidBefore = ({ zxid }: Position): string => zxidText(zxid - 1);

function rowOf({ first, session, kind, count, path }: Burst): readonly string[] {
  return [timeText(first.timeMs), zxidBefore(first), session, kind, String(count), path];
}

function undoText(
  { first, count, path }: Burst,
  { from, group }: HistoryOptions,
): readonly string[] {
  const ofGroup = group === undefined ? '' : ` --group ${shellWord(group)}`;
  const source = from === undefined ? '' : `${ofGroup} --from ${shellWord(from)}`;
  const commands = [
    `bellwether backup before.snapshot --at ${zxidBefore(first)}${source}`,
    `bellwether restore before.snapshot --subtree ${shellWord(path)}`,
  ];
  return [
    `The largest deletion removed ${counted(count, 'znode')} at ${timeText(first.timeMs)}. To undo it:`,
    ...commands.map((line) => `  ${completeCommand(line)}`),
  ];
}
