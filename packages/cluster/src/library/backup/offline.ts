/* The library's functions for backups, restores and recovery without a running node. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { KnownOptions } from '@bellwether/basics';
import { StorageError } from '@bellwether/storage';
import { checkCall } from '../../service/call-timeout.ts';
import { ClusterError, type ClusterErrorCode } from '../../shared/errors.ts';
import { APPLICATION_FILE } from '../../service/formation/stored-replicas.ts';
import { Catalogue } from '../../service/groups/catalogue.ts';
import { termOfToken } from '../../shared/leader-hold.ts';
import { type AnyStateMachine, isDurable } from '../../shared/state-machine.ts';
import {
  openArchive,
  saveArchive,
  summaryOf,
  type ArchiveSummary,
} from '../../service/backup/archive-file.ts';
import type {
  BackupInfo,
  NewNodesOptions,
  RecoverOptions,
  RecoveryResult,
  StoppedNodesOptions,
} from './backup-options.ts';
import { DurableReplayer, type ReplayOptions } from './durable-replayer.ts';
import { embeddedInitialState, EmbeddedReplayer } from './embedded-state.ts';
import {
  checkIsEmpty,
  GROUPS_FOLDER,
  writeInitialDirectories,
} from '../../service/backup/initial-directory.ts';
import { checkKind, newClusterFrom } from '../../service/backup/new-cluster.ts';
import { unfinishedPath, type Written } from '../../service/backup/output.ts';
import { writeRecovered } from './recovery.ts';
import { Survivors, type SurvivorReport } from './survivors.ts';
import { temporaryDirectoryOr } from '../../service/backup/temporary-directory.ts';

const STOPPED_NODES: KnownOptions<StoppedNodesOptions> = {
  from: true,
  stateMachine: true,
  stateMachineFor: true,
  skipEntries: true,
};
const NEW_NODES: KnownOptions<NewNodesOptions> = {
  to: true,
  clusterId: 'text',
  aboveToken: 'whole',
};
const RECOVER: KnownOptions<RecoverOptions> = {
  ...STOPPED_NODES,
  ...NEW_NODES,
  inPlace: 'flag',
  confirm: true,
};

/**
 * Reads a backup to its end, and verifies its checksums.
 *
 * @throws ClusterError BAD_BACKUP; BACKUP_FAILED when the file cannot be read
 */
export function inspectBackup(file: string): Promise<BackupInfo> {
  return withClusterErrors('BACKUP_FAILED', async () => {
    checkPath('the file', file);
    return infoOf(await summaryOf(await openArchive(file)));
  });
}

/**
 * Writes a backup from the data directories of stopped nodes, which are only read. Blocks the event
 * loop while it replays their logs. Groups of which they have no copy are left out.
 *
 * @throws ClusterError as `recoverCluster`; BACKUP_FAILED
 */
export function backupStoppedNodes(
  file: string,
  options: StoppedNodesOptions,
): Promise<BackupInfo & { readonly report: SurvivorReport }> {
  return withClusterErrors('BACKUP_FAILED', async () => {
    checkPath('the file', file);
    checkCall(options, STOPPED_NODES);
    const unfinished = unfinishedPath(file);
    const survivors = survivorsOf(options, unfinished && dirname(unfinished));
    const info = infoOf(await saveArchive(survivors.image('omitted'), file));
    return { ...info, report: survivors.report };
  });
}

/**
 * Creates the data directories of a new cluster from a backup. Start each initial member on one.
 * The members, their ids and their number may differ from those of the old cluster.
 *
 * @throws ClusterError BAD_OPTIONS; BAD_BACKUP; DATA_DIR_FAILED. No directory has data then
 */
export function restoreBackup(file: string, options: NewNodesOptions): Promise<BackupInfo> {
  return withClusterErrors('DATA_DIR_FAILED', async () => {
    checkPath('the file', file);
    checkCall(options, NEW_NODES);
    const to = pathsIn('to', options.to);
    to.forEach(checkIsEmpty);
    const info = await inspectBackup(file);
    const settings = settingsOf(options, info.clusterId);
    checkKind(file, info.kind, 'cluster', 'host');
    const toInitialState = embeddedInitialState(info.kind);
    const image = await openArchive(file);
    const cluster = newClusterFrom(image, { ...settings, origin: 'restore', toInitialState });
    await writeInitialDirectories(to, cluster);
    return info;
  });
}

/**
 * Turns the data directories that survive the loss of a majority into those of a new cluster, with
 * the most complete copy of each group. Blocks the event loop while it replays their logs.
 *
 * @throws ClusterError BAD_OPTIONS; `locked` for the directory of a running node; RECOVERY_REFUSED
 *   for several histories or no usable data; STATE_MACHINE_FAILED; DATA_DIR_FAILED
 */
export function recoverCluster(options: RecoverOptions): Promise<RecoveryResult> {
  return withClusterErrors('DATA_DIR_FAILED', async () => {
    checkCall(options, RECOVER);
    const { confirm = () => true, inPlace = false } = options;
    if (typeof confirm !== 'function') throw badOptions('confirm must be a function');
    if (!inPlace && options.to === undefined) throw badOptions('set to, inPlace or both');
    const to = options.to === undefined ? [] : pathsIn('to', options.to);
    to.forEach(checkIsEmpty);
    const survivors = survivorsOf(options, to[0] ?? pathsIn('from', options.from)[0]);
    const { report } = survivors;
    const settings = settingsOf(options, report.clusterId);
    if (!(await confirm(report))) return { ...report, recovered: false, originals: [] };
    const toInitialState = embeddedInitialState(options.stateMachine ? 'cluster' : 'host');
    const targets = { to, inPlace: inPlace ? pathsIn('from', options.from) : [] };
    const originals = await writeRecovered(survivors, targets, { ...settings, toInitialState });
    return { ...report, recovered: true, originals };
  });
}

export function infoOf({ manifest, parts, kept }: ArchiveSummary & Written): BackupInfo {
  const { kind, clusterId, createdMs, missing } = manifest;
  const groups = parts.map(({ group: name, index, bytes }, at) => {
    const saved = manifest.groups[at - 1];
    return { name, ...(saved?.kind && { kind: saved.kind }), nodes: saved?.nodes, index, bytes };
  });
  return { kind, clusterId, createdMs, groups, ...(missing && { missing }), ...(kept && { kept }) };
}

/** Converts errors to ClusterErrors. System errors get `code`. */
export async function withClusterErrors<T>(
  code: ClusterErrorCode,
  work: () => Promise<T>,
): Promise<T> {
  try {
    return await work();
  } catch (cause) {
    if (cause instanceof StorageError) throw new ClusterError(cause.code, cause.message, { cause });
    const { syscall, message } = (cause ?? {}) as NodeJS.ErrnoException;
    throw syscall === undefined ? cause : new ClusterError(code, message, { cause });
  }
}

/** @throws ClusterError BAD_OPTIONS */
export function checkPath(what: string, path: unknown): void {
  if (typeof path !== 'string' || path === '') throw badOptions(`${what} must be a path`);
}

/** @param target a directory to which the caller is going to write */
function survivorsOf(options: StoppedNodesOptions, target: string | undefined): Survivors {
  const { stateMachine, stateMachineFor, skipEntries } = options;
  const from = pathsIn('from', options.from);
  from.forEach(checkIsNotApplication);
  const isHost = typeof stateMachineFor === 'function';
  if (isHost ? stateMachine !== undefined : typeof stateMachine?.apply !== 'function') {
    throw badOptions('pass stateMachine for a Cluster, or stateMachineFor for a ClusterHost');
  }
  return new Survivors(from, isHost ? 'host' : 'cluster', (group) => {
    if (isHost && group === null) return new EmbeddedReplayer(group, new Catalogue(), skipEntries);
    const machine = stateMachine ?? stateMachineFor!(group!);
    return machineReplayer(group, machine, { target, skipEntries });
  });
}

/** `target` is a directory to which the caller is going to write. It may get temporary files. */
export function machineReplayer(
  group: string | null,
  machine: AnyStateMachine<unknown, unknown, unknown>,
  options: ReplayOptions & { readonly target: string | undefined },
): EmbeddedReplayer | DurableReplayer {
  if (!isDurable(machine)) return new EmbeddedReplayer(group, machine, options.skipEntries);
  return new DurableReplayer(group, machine, temporaryDirectoryOr(options.target), options);
}

function checkIsNotApplication(directory: string): void {
  if (![APPLICATION_FILE, GROUPS_FOLDER].every((it) => existsSync(join(directory, it)))) return;
  throw new ClusterError(
    'RECOVERY_REFUSED',
    `${directory} holds an application with its databases and groups: use "bellwether recover ` +
      'DIR --to NEW" or "bellwether backup FILE --all --from DIR"',
  );
}

function settingsOf(
  { clusterId, aboveToken }: Partial<NewNodesOptions>,
  oldClusterId: string,
): { clusterId: string; aboveTerm: number } {
  return { clusterId: clusterId ?? oldClusterId, aboveTerm: termOfToken(aboveToken ?? 0) };
}

function pathsIn(what: string, given: string | readonly string[]): readonly string[] {
  const paths: readonly string[] = Array.isArray(given) ? given : [given];
  if (paths.length === 0) throw badOptions(`${what} must name a directory`);
  for (const path of paths) checkPath(what, path);
  return paths;
}

const badOptions = (message: string): ClusterError => new ClusterError('BAD_OPTIONS', message);
