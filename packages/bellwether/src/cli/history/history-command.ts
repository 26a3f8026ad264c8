import { type Command, InvalidArgumentError, Option } from 'commander';
import { parseDuration } from '../../common/text/duration.ts';
import { POINT_IN_TIME_LIMITS } from '../../zookeeper/history/limits.ts';
import {
  CHANGE_KINDS,
  parsePoint,
  type PointInTime,
} from '../../zookeeper/history/point-in-time.ts';
import { withCluster } from '../admin/admin-options.ts';
import { wholeArgument, znodeArgument } from '../arguments.ts';
import type { HistoryOptions } from './history.ts';

const POINT_HELP =
  'a zxid (0x1f4), a time (2026-03-01T14:05:00Z, or "2026-03-01 14:05" in local time), or an age ("10m ago")';

const UNIT_WORD = /(?:second|minute|hour|day|week)s?/g;

const HISTORY_HELP = `
Shows how far back a node can rebuild the tree, and the changes at PATH (default: /) and below it.
Changes of one kind that a session made without a pause share a row. WHEN is
${POINT_HELP}.

To undo an accidental delete:
  bellwether history /app --kind deleted
  bellwether backup before.snapshot --at ZXID
  bellwether restore before.snapshot --subtree /app

You need the same permissions as for a backup. See docs/operating/point-in-time.md.

With --database, it lists the statements in the data directory of one replica, which may be running.
An entry's number takes the place of a zxid. See docs/operating/sqlite.md.
  bellwether history --database shop --from data --match "drop table"
  bellwether backup before.db --database shop --from data --before ENTRY

With --data, it lists the files that the program of "bellwether run" changed or removed, from the state
directory of one replica, which may be running. See docs/operating/folder-backups.md.
  bellwether history --data --match uploads/
  bellwether backup before --data --before ENTRY`;

export function addHistory(program: Command, onExitCode: (code: number) => void): void {
  const { burstsListedDefault, burstsListedMax } = POINT_IN_TIME_LIMITS;
  const limitArgument = (text: string): number => wholeArgument(text, 1, burstsListedMax);
  const history = program
    .command('history')
    .argument('[PATH]', 'a znode, which may have been deleted', znodeArgument, '/')
    .description(
      'show when znodes, a database or a folder were changed, and how far back they can be restored',
    )
    .option('--since <when>', 'list changes from then on', pointArgument)
    .addOption(new Option('--kind <kind>', 'list only these changes').choices(CHANGE_KINDS))
    .option('--limit <n>', 'list at most this many rows', limitArgument, burstsListedDefault)
    .addOption(new Option('--from <dir>', 'read a data directory instead').conflicts('admin'))
    .option('--group <name>', 'a named group instead of the default one')
    .option(
      '--match <text>',
      'with --database or --data: only statements or changes that contain this, in any case',
    );
  withCluster(withDurableState(history))
    .addHelpText('after', HISTORY_HELP)
    .action(async (path: string, options: HistoryOptions) => {
      const { showHistory } = await import('./history.ts');
      onExitCode(await showHistory(path, options));
    });
}

/** The options of `backup` for a past tree, database or folder. */
export function withPointInTime(backup: Command): Command {
  const before = new Option(
    '--before <entry>',
    'with --database or --data: as it was just before this entry',
  )
    .argParser((text) => wholeArgument(text, 1, Number.MAX_SAFE_INTEGER))
    .conflicts('at');
  return withDurableState(backup)
    .addOption(before)
    .option('--at <when>', `one tree, database or folder as it was at ${POINT_HELP}`, pointArgument)
    .option('--group <name>', 'with --at: a named group instead of the default one');
}

function withDurableState(command: Command): Command {
  const database = new Option(
    '--database [name]',
    'the past of this database, in --from or BELLWETHER_DATA_DIR; a standalone one has no name',
  );
  const data = new Option('--data', 'the folder of "bellwether run --data"');
  const others = ['group', 'all', 'kind', 'admin'];
  return command
    .addOption(database.conflicts(others))
    .addOption(data.conflicts([...others, 'database', 'stateMachines']))
    .option(
      '--backups <path>',
      'with --database or --data: a backup, or a directory of them (default: the scheduled ones)',
    )
    .hook('preAction', (_, called) => {
      const given = called.opts();
      const flag = ['match', 'before', 'backups'].find((name) => given[name] !== undefined);
      if (flag && (given['database'] ?? given['data']) === undefined)
        called.error(`error: --${flag} needs --database or --data`);
    });
}

/** The options of `restore` for a part of the tree. */
export function withSubtree(restore: Command): Command {
  const subtree = new Option(
    '--subtree <path>',
    'only create what is missing at this path and below it; no session ends',
  );
  return restore
    .addOption(
      subtree.argParser(znodeArgument).conflicts(['to', 'save', 'absent', 'above', 'admin']),
    )
    .option('--overwrite', "with --subtree: give existing znodes the backup's data and ACL", false)
    .option(
      '--all-counters',
      'with --subtree: advance every sequence counter that is behind',
      false,
    )
    .hook('preAction', (_, command) => {
      const { subtree: path, overwrite, allCounters } = command.opts();
      if (path !== undefined || (overwrite !== true && allCounters !== true)) return;
      command.error('error: --overwrite and --all-counters need --subtree');
    });
}

function pointArgument(text: string): PointInTime {
  const point = parsePoint(text);
  if (point !== undefined) return point;
  const age = text.toLowerCase().replaceAll(/^-|\s|ago$/g, '');
  const ageMs = parseDuration(age.replaceAll(UNIT_WORD, (word) => word.charAt(0))) ?? Infinity;
  if (ageMs <= Date.now()) return { timeMs: Math.floor(Date.now() - ageMs) };
  throw new InvalidArgumentError(`It must be ${POINT_HELP}.`);
}
