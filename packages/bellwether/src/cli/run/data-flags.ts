/* The flags of `run` that concern the program's folders. */
import { existsSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { BACKUP_RANGES } from '@bellwether/cluster/internal';
import { InvalidArgumentError, Option } from 'commander';
import type { RunSettings } from '../../run/settings.ts';
import { directoryArgument, wholeArgument } from '../arguments.ts';
import { durationArgument } from './run-arguments.ts';

export interface DataFlags {
  /** False with `--no-data`. */
  readonly data?: readonly string[] | false;
  readonly exclude?: readonly string[];
  readonly sqliteWal?: boolean;
  readonly dataVersion?: number;
  readonly sharedData?: boolean;
  readonly backupDir?: string;
  readonly backupEvery?: number;
  readonly backupKeep?: number;
  readonly historyGib?: number;
  readonly discovery?: string;
  readonly local?: boolean;
}

const NAMED = /^(?<name>[\w.-]+)=(?<path>.+)$/s;

export function dataOptions(): readonly Option[] {
  const options = [
    new Option(
      '--data <[name=]dir>',
      'replicate this folder, and hold answers until its changes are safe; repeatable',
    ).argParser((text, earlier?: DataFlags['data']) => [
      ...(earlier || []),
      directoryArgument(text),
    ]),
    new Option('--no-data', 'the program keeps no files that its successor needs'),
    new Option(
      '--exclude <pattern>',
      'leave out names such as "*.log" or cache/, or a database elsewhere; repeatable',
    ).argParser(patternArgument),
    new Option(
      '--sqlite-wal',
      'switch the SQLite databases that it has written to WAL mode when it stops',
    ),
    new Option(
      '--data-version <n>',
      'raise it with a release that migrates the data (default: 0)',
    ).argParser((text) => wholeArgument(text, 0, Number.MAX_SAFE_INTEGER)),
    new Option('--backup-dir <dir>', 'write scheduled backups there').argParser(directoryArgument),
    new Option('--backup-every <time>', 'their interval (default: 1d)').argParser(
      durationArgument(...BACKUP_RANGES.everyMs),
    ),
    new Option('--backup-keep <n>', 'the number to keep (default: 7)').argParser((text) =>
      wholeArgument(text, ...BACKUP_RANGES.keep),
    ),
    new Option(
      '--history-gib <n>',
      'room for past changes, to restore to a time (default: 1)',
    ).argParser((text) => wholeArgument(text, 0, 1_000_000)),
    new Option('--shared-data', 'other replicas use the same folders').hideHelp(),
  ];
  return options.map((option) => option.helpGroup("Options for the program's files:"));
}

function patternArgument(text: string, earlier: readonly string[] = []): readonly string[] {
  if (/^[*./]*$/.test(text) && text !== '.*')
    throw new InvalidArgumentError('Name some files, as in "*.log" or cache/.');
  if (/^!|[[\]{}]|(^|\/)\.\.(\/|$)/.test(text))
    throw new InvalidArgumentError('Only *, ** and ? are special: give each pattern its own flag.');
  return [...earlier, text];
}

type DataParts = Pick<RunSettings, 'data'> & Pick<RunSettings['cluster'], 'backups' | 'history'>;

/** @param base the directory in which the program starts. @throws Error with the remedy */
export function dataSettingsOf(flags: DataFlags, base: string): DataParts {
  const {
    data,
    exclude = [],
    backupDir,
    backupEvery: everyMs,
    backupKeep: keep,
    historyGib,
  } = flags;
  if (backupDir === undefined && (everyMs ?? keep) !== undefined)
    throw new Error('--backup-every and --backup-keep need --backup-dir');
  if (!data) {
    const given = [flags.exclude, flags.sqliteWal, flags.dataVersion, backupDir, historyGib];
    if (given.every((it) => it === undefined)) return { data: undefined };
    throw new Error(
      '--exclude, --sqlite-wal, --data-version, --backup-dir and --history-gib need --data',
    );
  }
  if (backupDir !== undefined && !flags.discovery && !flags.local) {
    throw new Error(
      '--backup-dir needs a cluster, from whose copy the backups are taken: set BELLWETHER_DISCOVERY, ' +
        'which may name only this machine, and BELLWETHER_SECRET',
    );
  }
  const folders = data.map((text) => folderOf(text, base));
  checkFolders(folders);
  return {
    data: {
      folders,
      exclude: exclude.map((pattern) => withinFolder(pattern, folders, base)),
      excludeOutside: exclude.map((it) => (hasPath(it) ? realPath(resolve(base, it)) : it)),
      convertsToWal: flags.sqliteWal === true,
      version: flags.dataVersion ?? 0,
      isShared: flags.sharedData === true,
    },
    backups:
      backupDir === undefined ? undefined : { directory: resolve(base, backupDir), everyMs, keep },
    history: historyGib === undefined ? undefined : { bytesMax: historyGib * 2 ** 30 },
  };
}

type Folders = NonNullable<RunSettings['data']>['folders'];

function folderOf(text: string, base: string): Folders[number] {
  const { name, path: given = text } = NAMED.exec(text)?.groups ?? {};
  const path = resolve(base, given);
  if (path === '/' || /^\.+$/.test(name ?? ''))
    throw new Error(`--data ${text}: name a folder of the program`);
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() === false)
    throw new Error(`--data ${text} is a file: name its folder, where SQLite also keeps a journal`);
  return { name: name ?? basename(path), path };
}

/** The end of the path need not exist yet. */
const realPath = (path: string): string =>
  existsSync(path) ? realpathSync(path) : join(realPath(dirname(path)), basename(path));

function checkFolders(folders: Folders): void {
  for (const [at, one] of folders.entries()) {
    for (const other of folders.filter((_, index) => index !== at)) {
      if (`${realPath(one.path)}/`.startsWith(`${realPath(other.path)}/`))
        throw new Error(`--data ${one.path} is already a part of ${other.path}`);
      if (one.name === other.name)
        throw new Error(
          `two folders are called ${one.name}: name one, as in --data other=${one.path}`,
        );
    }
  }
}

const hasPath = (pattern: string): boolean => pattern.replace(/\/+$/, '').includes('/');

/** Users also name what to leave out by its path, such as `./data/logs`. */
function withinFolder(pattern: string, folders: Folders, base: string): string {
  const path = hasPath(pattern) ? resolve(base, pattern) : '';
  const folder = folders.find((it) => path.startsWith(`${it.path}/`));
  return folder === undefined ? pattern : path.slice(folder.path.length);
}
