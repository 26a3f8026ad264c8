import { EXIT_DONE, EXIT_USAGE } from '../../common/exit-codes.ts';
import { ProgressLine } from '../../common/progress.ts';
import { textTable } from '../../common/text/text-table.ts';
import { UserError } from '../../common/user-error.ts';
import { someNames } from '../../tools/migrate/group-names.ts';
import { withStreamsRead } from '../../tools/migrate/input-file.ts';
import { inspect, type InspectionReport } from '../../tools/migrate/inspect.ts';
import type { PathEvent } from '../../tools/migrate/path-history.ts';
import { findSources, ownIn, type Source } from '../../tools/migrate/sources.ts';
import type { InputFile } from '../../zookeeper/backup-format/file-content.ts';
import {
  clusterBackupAmong,
  describeClusterBackup,
  inspectGroupOfBackup,
} from '../backup/inspect-all.ts';
import { withFileErrors } from '../file-work.ts';

export interface InspectOptions {
  readonly path?: string;
  readonly group?: string;
  readonly subtrees: number;
  readonly json: boolean;
}

const SESSIONS_SHOWN = 10;
const number = (value: number): string => value.toLocaleString('en-US');
const dateOf = (ms: number): string => new Date(ms).toISOString();

/** @throws UserError */
export async function showInspection(
  paths: readonly string[],
  options: InspectOptions,
): Promise<number> {
  const progress = new ProgressLine();
  const text = await withFileErrors(async () => {
    const inputs = await withStreamsRead(paths);
    const { group } = options;
    const backup = await clusterBackupAmong(inputs, options);
    if (backup !== undefined && group === undefined) {
      return await describeClusterBackup(backup, options, progress);
    }
    const report =
      backup === undefined || group === undefined
        ? await inspect(onlySource(inputs, group), { ...options, progress })
        : await inspectGroupOfBackup(backup, group, { ...options, progress });
    return options.json ? jsonOf(report) : textOf(report, options);
  }).finally(() => progress.end());
  process.stdout.write(`${text}\n`);
  return EXIT_DONE;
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

function textOf(report: InspectionReport, { path }: InspectOptions): string {
  const { system, source, lastZxid, lastChangeMs, znodes, bytes, ephemerals, digest } = report;
  const when = lastChangeMs === undefined ? '' : `, ${dateOf(lastChangeMs)}`;
  const rows = [
    [system, source],
    ...groupRows(report),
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

/** Escapes control characters in a znode's name. */
const shown = (path: string): string =>
  // eslint-disable-next-line no-control-regex
  path.replace(/[\u0000-\u001F\u007F-\u009F]/g, (character) =>
    JSON.stringify(character).slice(1, -1),
  );
