/* `history --database` and `backup --database`. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DurableReplayer, type LogPosition, unfinishedPath } from '@bellwether/cluster/internal';
import { EXIT_USAGE } from '../../common/exit-codes.ts';
import { shellWord } from '../../common/printed-commands.ts';
import { textTable } from '../../common/text/text-table.ts';
import { UserError } from '../../common/user-error.ts';
import { openDatabaseHistory } from '../../tools/backup/database-history.ts';
import { type DurableHistory, locate } from '../../tools/backup/durable-history.ts';
import { loadSqlite } from '../../tools/backup/sqlite.ts';
import { loadProgram, withProgramRemedy } from '../../tools/backup/surviving-nodes.ts';
import { someNames } from '../../tools/migrate/group-names.ts';
import { timeText } from '../../zookeeper/history/point-in-time.ts';
import type { Report } from '../backup/backup-all.ts';
import { newDatabaseFile } from '../backup/extract-database.ts';
import { counted } from '../backup/restore-text.ts';
import { removingOnSignal } from '../file-work.ts';
import { nameForTerminal } from '../keys/text.ts';
import {
  givenDirectory,
  omittedLines,
  type PastOptions,
  type PointOptions,
  pointOf,
  scanHistory,
  type SearchOptions,
  sourceWords,
} from './past-state.ts';

interface PastDatabaseOptions extends PastOptions {
  /** True for a standalone database, which has no name. */
  readonly database?: string | true;
}

interface SaveOptions extends PastDatabaseOptions, PointOptions {
  readonly stateMachines?: string;
}

interface Write extends LogPosition {
  readonly sql: string;
}

const SQL_LENGTH_MAX = 200;

const nameIn = ({ database }: PastDatabaseOptions) => (database === true ? undefined : database);
const singleSpaced = (text: string): string => text.trim().replaceAll(/\s+/g, ' ');

function open(options: PastDatabaseOptions): Promise<DurableHistory> {
  const usage = "--database needs one replica's data directory: add --from DIR, on its machine";
  const from = givenDirectory(options, usage);
  if (from === undefined) throw new UserError(usage, EXIT_USAGE);
  return openDatabaseHistory(from, nameIn(options), options.backups);
}

/** Lists the latest statements that match. @throws as `openDatabaseHistory` */
export async function searchDatabase(
  options: PastDatabaseOptions & SearchOptions,
): Promise<Omit<Report, 'warnings'>> {
  const { since, limit } = options;
  const history = await open(options);
  const { statementsIn } = await loadSqlite();
  const wanted = singleSpaced(options.match ?? '').toLowerCase();
  const writes: Write[] = [];
  let found = 0;
  const { head, ranges, notes } = await scanHistory(
    history,
    since,
    ({ index, timeMs }, command) => {
      for (const sql of Array.from(new Set(statementsIn(command)), singleSpaced)) {
        if (!sql.toLowerCase().includes(wanted)) continue;
        const shown = sql.length > SQL_LENGTH_MAX ? `${sql.slice(0, SQL_LENGTH_MAX)}…` : sql;
        found += 1;
        if (writes.push({ index, timeMs, sql: shown }) > limit) writes.shift();
      }
    },
  );
  const omitted = found - writes.length;
  const database = ['--database', nameIn(options) ?? []].flat().map(shellWord).join(' ');
  const source = `${database} ${sourceWords(history, options)}`;
  const text = [...head, '', ...writesText(writes, omitted, source)].join('\n');
  return { text, fields: { from: history.directory, ranges, writes, omitted, notes } };
}

function writesText(writes: readonly Write[], omitted: number, source: string): readonly string[] {
  const last = writes.at(-1);
  if (last === undefined) return ['No such statements.'];
  const rows = writes.map((it) => [timeText(it.timeMs), String(it.index), nameForTerminal(it.sql)]);
  return [
    ...textTable([['time', 'entry', 'statement'], ...rows]),
    ...omittedLines(omitted),
    '',
    'To get the database as it was before the last of these:',
    `  bellwether backup before.db --before ${last.index} ${source}`,
  ];
}

/** Writes an earlier state as an SQLite file. @throws as `openDatabaseHistory`; ClusterError */
export async function savePastDatabase(wanted: string, options: SaveOptions): Promise<Report> {
  const { stateMachines } = options;
  const point = pointOf(options);
  if (point === undefined || unfinishedPath(wanted) === undefined) {
    throw new UserError('--database needs a new FILE, and --at WHEN or --before ENTRY', EXIT_USAGE);
  }
  const file = newDatabaseFile(wanted);
  const history = await open(options);
  const { index, range } = await locate(history, point);
  const { replayMachine, saveDatabase, summarizeDatabase } = await loadSqlite();
  const program = stateMachines === undefined ? {} : await loadProgram(stateMachines);
  const name = nameIn(options);
  const machine = replayMachine(program.stateMachineFor?.(name ?? ''));
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  const scratch = mkdtempSync(join(dirname(file), '.bellwether-replay-'));
  const replayer = new DurableReplayer(name ?? null, machine, scratch, program);
  const save = () =>
    history.states.withStateAt(index, range, replayer, (it) => saveDatabase(it, file));
  await removingOnSignal([scratch, unfinishedPath(file)!], () =>
    withProgramRemedy(save(), stateMachines),
  ).finally(() => rmSync(scratch, { recursive: true, force: true }));
  const { bytes, tables } = summarizeDatabase(file);
  const listed = tables.map(
    (it) => nameForTerminal(it.name) + (it.rows === null ? '' : ` (${counted(it.rows, 'row')})`),
  );
  const text = textTable([
    ['file', `${file}, an SQLite file of ${counted(bytes, 'byte')}`],
    ['from', history.directory],
    ['entry', String(index)],
    ['tables', listed.length === 0 ? 'none' : someNames(listed)],
  ]).join('\n');
  const warnings = [...history.states.problems];
  return {
    text,
    fields: { file, bytes, from: history.directory, index, tables, notes: warnings },
    warnings,
  };
}
