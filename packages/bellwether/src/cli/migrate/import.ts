import { resolve } from 'node:path';
import { GROUP_NAME_RULE, isGroupName, unfinishedDirectory } from '@bellwether/cluster/internal';
import { EXIT_DONE, EXIT_USAGE } from '../../common/exit-codes.ts';
import { type Progress, ProgressLine } from '../../common/progress.ts';
import { textTable } from '../../common/text/text-table.ts';
import { UserError } from '../../common/user-error.ts';
import {
  type ImportedTree,
  type ImportOptions,
  type ImportReport,
  readEnsemble,
} from '../../tools/migrate/import.ts';
import { checkGroupFits, writeImportedGroup } from '../../tools/migrate/imported-groups.ts';
import { checkIsFree, writeInitialDirectory } from '../../tools/migrate/initial-directory.ts';
import { withStreamsRead } from '../../tools/migrate/input-file.ts';
import { findSources } from '../../tools/migrate/sources.ts';
import { withFileErrors, removingOnSignal } from '../file-work.ts';
import { EmptyGroup, type GroupOptions } from './empty-group.ts';

export interface ImportCommandOptions extends GroupOptions, Pick<ImportOptions, 'sessions'> {
  readonly to?: string;
  readonly portOffset?: number;
  readonly clusterId: string;
  readonly check: boolean;
  readonly skipDamaged: boolean;
  readonly json: boolean;
}

interface Outcome extends ImportReport {
  /** The directory that was written. */
  readonly to: string | null;
  /** The admin server of the running cluster. */
  readonly cluster?: string;
  readonly group?: string | undefined;
  readonly portOffset?: number;
}

type Read = (sessions: ImportOptions['sessions']) => Promise<ImportedTree>;

const number = (value: number): string => value.toLocaleString('en-US');

/** @throws UserError; nothing has been written then, unless it says so */
export async function runImport(
  paths: readonly string[],
  options: ImportCommandOptions,
): Promise<number> {
  const problem = usageProblem(options);
  if (problem !== undefined) throw new UserError(problem, EXIT_USAGE);
  const progress = new ProgressLine();
  const damage = options.skipDamaged ? 'skip' : 'refuse';
  const outcome = await withFileErrors(async () => {
    const sources = findSources(await withStreamsRead(paths));
    const read: Read = (sessions) =>
      readEnsemble(sources, { progress, damage, sessions, nowMs: Date.now() });
    return await (isOnline(options) ? intoCluster : intoDirectory)(read, options, progress);
  }).finally(() => progress.end());
  const text = options.json ? JSON.stringify(outcome, undefined, 2) : textOf(outcome, options);
  process.stdout.write(`${text}\n`);
  return EXIT_DONE;
}

const isOnline = ({ server, admin }: GroupOptions): boolean =>
  server.length > 0 || admin !== undefined;

function usageProblem(options: ImportCommandOptions): string | undefined {
  const { to, group, portOffset, check, sessions } = options;
  if (group !== undefined && !isGroupName(group)) {
    return `--group ${JSON.stringify(group)}: the name must be ${GROUP_NAME_RULE}`;
  }
  if (portOffset !== undefined && (group === undefined || isOnline(options))) {
    return '--port-offset needs --group and --to';
  }
  if (!isOnline(options)) {
    if (options.absent !== undefined) return '--absent needs --server or --admin';
    if (to !== undefined || check) return undefined;
    return 'missing destination: add --to DIR, --server HOST:PORT, or --check';
  }
  if (to !== undefined) return 'two destinations: give either --to, or --server or --admin';
  if (sessions !== 'keep') return undefined;
  return 'a running cluster cannot take over sessions: omit --sessions keep, or import with --to';
}

async function intoDirectory(
  read: Read,
  { to: given, check, group, portOffset, clusterId, sessions }: ImportCommandOptions,
  progress: Progress,
): Promise<Outcome> {
  if (given === undefined || (check && group === undefined)) {
    return { ...(await read(sessions)).report, to: null, group };
  }
  const to = resolve(given);
  const writing = <T>(write: () => Promise<T>): Promise<T> =>
    removingOnSignal(unfinishedDirectory(to), write);
  if (group === undefined) {
    checkIsFree(to);
    const { report, ...tree } = await read(sessions);
    await writing(() =>
      writeInitialDirectory(to, { ...tree, clusterId, origin: 'import' }, progress),
    );
    return { ...report, to };
  }
  const wanted = { name: group, portOffset, clusterId };
  const planned = checkGroupFits(to, wanted);
  const tree = await read(sessions);
  const saved = check
    ? planned
    : await writing(() => writeImportedGroup(to, wanted, tree, progress));
  return { ...tree.report, to: check ? null : to, group, portOffset: saved.portOffset };
}

async function intoCluster(
  read: Read,
  options: ImportCommandOptions,
  progress: Progress,
): Promise<Outcome> {
  const target = await EmptyGroup.find(options, progress);
  const { coordinator, report } = await read('drop');
  const nextZxid = options.check ? report.nextZxid : await target.fill(coordinator);
  return { ...report, nextZxid, to: null, cluster: target.cluster, group: target.name };
}

const DIGESTS = {
  matches: 'matches: the tree is exactly what the server had',
  differs: 'DIFFERS from the digest of the server',
  unknown: 'unknown: ZooKeeper writes it only since 3.6',
} as const;

function textOf(report: Outcome, options: ImportCommandOptions): string {
  const { sessions, sessionsDropped, ephemeralsDeleted: gone, digest, stateDigest } = report;
  const isAsked = options.sessions === 'drop' || isOnline(options);
  const why = isAsked ? '' : ', as no log has a recent write (--sessions keep keeps them)';
  const dropped = sessionsDropped === 0 ? '' : `; ${number(sessionsDropped)} dropped${why}`;
  const rows = [
    ['from', report.source],
    ...(report.group === undefined ? [] : [['group', groupText(report.group, report.portOffset)]]),
    ['znodes', number(report.znodes)],
    ['sessions', `${number(sessions)}${dropped}`],
    ...(gone === 0 ? [] : [['deleted', `${number(gone)} ephemerals of ended sessions`]]),
    ['last zxid', `${report.lastZxid}; the cluster continues from ${report.nextZxid}`],
    ['digest', DIGESTS[digest]],
    ['state', `${stateDigest}, the same wherever this is imported`],
    ...report.notes.map((note) => ['note', note]),
  ];
  return [...textTable(rows), '', adviceOf(report, options)].join('\n');
}

function groupText(group: string, portOffset: number | undefined): string {
  if (portOffset === undefined) return group;
  return `${group}, on each node's client port ${portOffset < 0 ? '-' : '+'} ${Math.abs(portOffset)}`;
}

function adviceOf({ to, group }: Outcome, options: ImportCommandOptions): string {
  if (options.check) {
    const hasDestination = options.to !== undefined || isOnline(options);
    const how = hasDestination ? 'omit --check' : 'replace --check with --to DIR';
    return `Nothing was changed. To import, ${how}.`;
  }
  if (to === null) return 'The cluster serves the imported tree. Clients must create new sessions.';
  return group === undefined
    ? `${to} is ready. Give a copy to every initial member before you start any.`
    : `${to} is ready. Import any further groups into it, then give a copy to every initial member.`;
}
