/* `history --data`. */
import type { LogHistoryOptions } from '@bellwether/storage';
import { EXIT_USAGE } from '../../common/exit-codes.ts';
import { stateHomeOf } from '../../common/state-home.ts';
import { textTable } from '../../common/text/text-table.ts';
import { UserError } from '../../common/user-error.ts';
import { loadFolder } from '../../tools/backup/folder.ts';
import {
  onlyFolderBelow,
  openFolderHistory,
  storedFolder,
} from '../../tools/backup/stored-folder.ts';
import { timeText } from '../../zookeeper/history/point-in-time.ts';
import type { Report } from '../backup/backup-all.ts';
import { counted } from '../backup/restore-text.ts';
import { nameForTerminal } from '../keys/text.ts';
import { type ChangeRow, FileChanges } from './file-changes.ts';
import {
  givenDirectory,
  omittedLines,
  type PastOptions,
  scanHistory,
  type SearchOptions,
  sourceWords,
} from './past-state.ts';

const NEEDS_FROM = "--data needs one replica's state directory: add --from DIR, on its machine";

/** The replica that the options name, or else this user's only one. @throws UserError; DataError */
export async function chosenFolder(options: PastOptions): Promise<LogHistoryOptions> {
  const from = givenDirectory(options, NEEDS_FROM);
  if (from !== undefined) return await storedFolder(from);
  const home = stateHomeOf(process.env);
  const place = home === undefined ? undefined : await onlyFolderBelow(home);
  if (place !== undefined) return place;
  throw new UserError(`${NEEDS_FROM}${home ? `. There is none in ${home}` : ''}`, EXIT_USAGE);
}

/** Lists the latest changes whose paths match. @throws as `chosenFolder` and `openFolderHistory` */
export async function searchFolder(options: SearchOptions): Promise<Omit<Report, 'warnings'>> {
  const history = await openFolderHistory(await chosenFolder(options), options.backups);
  const { changesIn } = await loadFolder();
  const wanted = (options.match ?? '').toLowerCase();
  const found = new FileChanges(options.limit);
  const { head, ranges, notes } = await scanHistory(history, options.since, (position, command) => {
    for (const change of changesIn(command))
      if (`${change.type} ${change.path}`.toLowerCase().includes(wanted))
        found.add(position, change);
  });
  const { rows: changes, omitted } = found;
  const text = [...head, '', ...changesText(found, sourceWords(history, options))].join('\n');
  return { text, fields: { from: history.directory, ranges, changes, omitted, notes } };
}

function changesText({ rows, omitted, removals }: FileChanges, source: string): readonly string[] {
  const last = rows.at(-1);
  if (last === undefined) return ['No such changes.'];
  const isSeries = last.type === 'removed' && removals !== undefined && removals.count > 1;
  const { first } = isSeries ? removals : last;
  const what = isSeries ? `the last ${counted(removals.count, 'removal')}` : 'the last of these';
  return [
    ...textTable([['time', 'entry', 'change', 'path'], ...rows.map(cellsOf)]),
    ...omittedLines(omitted),
    '',
    `To get the folder as it was before ${what}:`,
    `  bellwether backup before --data --before ${first.index} ${source}`,
  ];
}

function cellsOf({ type, path, first, last, count }: ChangeRow): readonly string[] {
  const [time, entry, name] = [timeText(first.timeMs), String(first.index), nameForTerminal(path)];
  if (type === 'started') return [time, entry, type, `(the program, on ${name})`];
  const more = count > 1 ? ` (${counted(count, 'write')}, until ${timeText(last.timeMs)})` : '';
  return [time, entry, type, name + more];
}
