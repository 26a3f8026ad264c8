import { existsSync, realpathSync } from 'node:fs';
import { StateDirectory } from '@bellwether/cluster/internal';
import { EXIT_DONE, EXIT_USAGE } from '../../common/exit-codes.ts';
import { type Progress, ProgressLine } from '../../common/progress.ts';
import { textTable } from '../../common/text/text-table.ts';
import { UserError } from '../../common/user-error.ts';
import { ProgramData } from '../../tools/migrate/bellwether-state.ts';
import { someNames } from '../../tools/migrate/group-names.ts';
import { withStreamsRead } from '../../tools/migrate/input-file.ts';
import { inspect, type InspectionReport } from '../../tools/migrate/inspect.ts';
import type { PathEvent } from '../../tools/migrate/path-history.ts';
import { findSources, ownIn, replicaFoldersIn, type Source } from '../../tools/migrate/sources.ts';
import { type InputFile, kindOfInput } from '../../zookeeper/backup-format/file-content.ts';
import {
  clusterBackupAmong,
  describeClusterBackup,
  fileOf,
  inspectGroupOfBackup,
  selected,
} from '../backup/inspect-all.ts';
import { shown, statesLines } from '../backup/states-text.ts';
import {
  contentsOfBytes,
  contentsOfFile,
  statesOfApp,
  statesOfProgram,
  type StoredState,
} from '../backup/stored-states.ts';
import { withFileErrors } from '../file-work.ts';

export interface InspectOptions {
  readonly path?: string;
  readonly group?: string;
  readonly subtrees: number;
  readonly json: boolean;
}

type Options = InspectOptions & { readonly progress: Progress };

const SESSIONS_SHOWN = 10;
const number = (value: number): string => value.toLocaleString('en-US');
const dateOf = (ms: number): string => new Date(ms).toISOString();

/** @throws UserError */
export async function showInspection(
  paths: readonly string[],
  options: InspectOptions,
): Promise<number> {
  const progress = new ProgressLine();
  const text = await withFileErrors(async () =>
    describe(await withStreamsRead(paths), { ...options, progress }),
  ).finally(() => progress.end());
  process.stdout.write(`${text}\n`);
  return EXIT_DONE;
}

async function describe(
  inputs: readonly (string | InputFile)[],
  options: Options,
): Promise<string> {
  const { group, progress } = options;
  const backup = await clusterBackupAmong(inputs, options);
  if (backup !== undefined) {
    const whole = await describeClusterBackup(backup, options, progress);
    return whole ?? printed(await inspectGroupOfBackup(backup, group!, options), [], options);
  }
  const file = inputs.length === 1 ? fileOf(inputs[0]!) : undefined;
  if (file === undefined || kindOfInput(file) !== 'sqlite')
    return describeSource(onlySource(inputs, group), options);
  if (group !== undefined)
    throw new UserError(`${file.path} is one database: omit --group`, EXIT_USAGE);
  const { path, content } = file;
  const contents = await (content
    ? contentsOfBytes(path, content)
    : contentsOfFile(realpathSync(path)));
  return printedStates('SQLite', path, [{ name: null, kind: 'sqlite', ...contents }], options);
}

async function describeSource(source: Source, options: Options): Promise<string> {
  const { name } = source;
  const treeOf = (group: string | undefined) =>
    inspect(source, { ...options, group }).catch((error: unknown) => {
      if (error instanceof ProgramData) return undefined;
      throw error;
    });
  // The log of a durable state machine may have no command that gives it away.
  const isDurable = existsSync(new StateDirectory(name, undefined).path);
  const report = isDurable ? undefined : await treeOf(options.group);
  if (report !== undefined)
    return printed(report, await statesOfApp(name, report.appGroups ?? []), options);
  if (options.group === undefined)
    return printedStates('Bellwether', name, await statesOfProgram(name), options);
  const groups = (await treeOf(undefined))?.appGroups;
  if (groups === undefined)
    throw new UserError(`${name} is the data of a program: omit --group`, EXIT_USAGE);
  return printedStates(
    'Bellwether',
    name,
    await statesOfApp(name, selected(name, groups, options.group)),
    options,
  );
}

function printedStates(
  system: string,
  source: string,
  states: readonly StoredState[],
  { json, path }: Options,
): string {
  if (path !== undefined)
    throw new UserError('--path needs znodes, and these files have none', EXIT_USAGE);
  const notes =
    states.length === 0 ? ['the data of a program, which only its state machine can read'] : [];
  const folders = system === 'Bellwether' && replicaFoldersIn(source);
  if (folders) notes.push(`other replicas, or an application, have their data in ${folders}`);
  if (json) return JSON.stringify({ system, source, states, notes }, undefined, 2);
  const rows = [[system, source], ...notes.map((note) => ['note', note])];
  return [...textTable(rows), ...statesLines(states)].join('\n');
}

function printed(
  { appGroups: _groups, ...report }: InspectionReport,
  states: readonly StoredState[],
  options: Options,
): string {
  return options.json
    ? jsonOf({ ...report, ...(states.length > 0 && { states }) })
    : textOf(report, states, options);
}

function onlySource(inputs: readonly (string | InputFile)[], group: string | undefined): Source {
  const [source, other] = findSources(inputs);
  if (source === undefined || other !== undefined) {
    const paths = inputs.map((input) => (typeof input === 'string' ? input : input.path));
    const message = `${paths.join(' and ')} belong to different servers: inspect one at a time`;
    throw new UserError(message, EXIT_USAGE);
  }
  if (group === undefined || source.kind === 'bellwether') return source;
  // A node that was started from a zoo.cfg keeps its data next to ZooKeeper's former files.
  const own = ownIn(source.name);
  if (own !== undefined) return own;
  const message = `${source.name} holds one tree in ZooKeeper's format, without groups: omit --group`;
  throw new UserError(message, EXIT_USAGE);
}

function jsonOf({ lastChangeMs, history, digest, ...report }: InspectionReport): string {
  const lastChange = lastChangeMs === undefined ? null : dateOf(lastChangeMs);
  const events = history?.map(({ timeMs, ...event }) => ({ time: dateOf(timeMs), ...event }));
  const all = { ...report, digest: digest ?? null, lastChange, history: events };
  return JSON.stringify(all, undefined, 2);
}

const DIGESTS = {
  matches: 'matches: the tree is exactly what the server had',
  differs: 'DIFFERS from the digest of the server: something is missing, or was changed',
  unknown: 'unknown: the files have no digest for their last change',
} as const;

function textOf(
  report: InspectionReport,
  states: readonly StoredState[],
  { path }: InspectOptions,
): string {
  const { system, source, lastZxid, lastChangeMs, znodes, bytes, ephemerals, digest } = report;
  const when = lastChangeMs === undefined ? '' : `, ${dateOf(lastChangeMs)}`;
  const rows = [
    [system, source],
    ...(states.length === 0 ? groupRows(report) : []),
    ['last zxid', `${lastZxid}${when}`],
    [
      'znodes',
      `${number(znodes)}, ${number(ephemerals)} of them ephemeral; ${number(bytes)} bytes`,
    ],
    ['sessions', number(report.sessions.length)],
    ...(digest === undefined ? [] : [['digest', DIGESTS[digest]]]),
    ['read', report.readFrom.join(', ')],
    ...report.notes.map((note) => ['note', note]),
  ];
  return [
    ...textTable(rows),
    ...statesLines(states),
    ...subtreeLines(report),
    ...sessionLines(report),
    ...(report.history === undefined ? [] : historyLines(path ?? '', report.history)),
  ].join('\n');
}

function groupRows({ group, groups = [] }: InspectionReport): readonly (readonly string[])[] {
  if (group !== undefined) return [['group', group]];
  if (groups.length === 0) return [];
  return [['group', `the default one; --group shows ${someNames(groups)}`]];
}

function subtreeLines({ largest }: InspectionReport): readonly string[] {
  if (largest.length === 0) return [];
  const rows = largest.map(({ path, znodes, bytes }) => [
    number(znodes),
    number(bytes),
    shown(path),
  ]);
  return ['', ...textTable([['znodes', 'bytes', 'below'], ...rows], ['right', 'right', 'left'])];
}

function sessionLines({ sessions }: InspectionReport): readonly string[] {
  if (sessions.length === 0) return [];
  const rows = sessions
    .slice(0, SESSIONS_SHOWN)
    .map(({ id, timeoutMs, ephemerals }) => [id, `${number(timeoutMs)} ms`, number(ephemerals)]);
  const more = sessions.length - rows.length;
  return [
    '',
    ...textTable([['session', 'timeout', 'ephemerals'], ...rows], ['left', 'right', 'right']),
    ...(more > 0 ? [`and ${number(more)} more: --json lists them all`] : []),
  ];
}

function historyLines(path: string, events: readonly PathEvent[]): readonly string[] {
  if (events.length === 0) return ['', `${shown(path)}: no changes in the remaining logs`];
  const rows = events.map(({ timeMs, zxid, session, what }) => [
    dateOf(timeMs),
    zxid,
    session,
    what,
  ]);
  return ['', ...textTable([['time', 'zxid', 'session', shown(path)], ...rows])];
}
