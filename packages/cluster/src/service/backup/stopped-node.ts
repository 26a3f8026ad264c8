/* Reads the data directories of stopped nodes, and never writes to them. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import type { Entry, NodeId } from '@bellwether/raft';
import { DAMAGED_FOLDER, followLinks, lockHolder, logDirectoryOf } from '@bellwether/storage';
import { readIdentity, RealFileSystem, salvageGroups, salvageLog } from '@bellwether/storage';
import type { GroupId, Identity, SalvagedLog } from '@bellwether/storage';
import { ClusterError } from '../../shared/errors.ts';
import { GROUPS_FOLDER } from './initial-directory.ts';

/** The folder in which an in-place recovery keeps the original files. */
export const ORIGINALS_FOLDER = 'before-recovery';

/** The usable content of a data directory, or of files that were set aside in one. */
export interface NodeData {
  readonly directory: string;
  readonly logDirectory: string;
  /** For files that were set aside: the data directory that contains them. */
  readonly parent: string | undefined;
  readonly clusterId: string | undefined;
  readonly nodeId: NodeId | undefined;
  readonly identity: Identity | undefined;
  readonly log: SalvagedLog;
  readonly groups: ReadonlyMap<GroupId, SalvagedLog>;
  /** Descriptions of the damage that was skipped. */
  readonly damage: readonly string[];
}

const fileSystem = new RealFileSystem();
const INNER_FOLDER = /^(.+?)(?:[\\/](?:groups|history|durable-state)(?:[\\/]\d+)?)+$/;
const SEGMENT = /^log-\d{16}\.seg$/;
const DATA_FILE = /^(log-\d{16}\.seg|snapshot-\d{16}\.(state|snap))$/;

/**
 * Reads the directory's own data, then that of each `damaged/<time>` in it, newest first.
 *
 * @throws ClusterError `locked` for the directory of a running node; StorageError newerFormat;
 *   system errors
 */
export function readStoppedNode(path: string): readonly NodeData[] {
  const directory = resolve(path);
  // Throws for a mistyped path, which must not pass for an empty disk.
  readdirSync(directory);
  checkIsNotInnerFolder(directory);
  checkIsStopped(directory);
  const folder = join(directory, DAMAGED_FOLDER);
  const aside = fileSystem.list(folder).map((time) => join(folder, time));
  return [
    readData(directory, undefined),
    ...aside
      .filter((each) => statSync(each).isDirectory())
      .reverse()
      .map((each) => readData(each, directory)),
  ];
}

/**
 * These folders have files like a node's own, which would be read as an empty or outdated state.
 *
 * @throws ClusterError RECOVERY_REFUSED
 */
export function checkIsNotInnerFolder(directory: string): void {
  const [, owner] = INNER_FOLDER.exec(followLinks(directory)) ?? [];
  if (owner === undefined || readIdentity(fileSystem, directory) !== undefined) return;
  if (!hasSegments(logPlaceOf(owner)) && readIdentity(fileSystem, owner) === undefined) return;
  const message = `${directory} is not a node's data directory, but a folder in one: use ${owner}`;
  throw new ClusterError('RECOVERY_REFUSED', message);
}

/**
 * Recognizes a copy of the groups' folder under any name: a node's log never begins with a command.
 *
 * @throws ClusterError RECOVERY_REFUSED
 */
export function checkIsNotJournal(directory: string, entry: Entry | undefined): void {
  if (entry?.index !== 1 || entry.kind !== 'command') return;
  const fault = `${directory} is not a node's data directory, but its "${GROUPS_FOLDER}" folder`;
  throw new ClusterError('RECOVERY_REFUSED', `${fault}: use the whole data directory`);
}

/** @throws ClusterError `locked` */
export function checkIsStopped(directory: string): void {
  for (const path of new Set([directory, logPlaceOf(directory)])) {
    const pid = lockHolder(path);
    if (pid === undefined) continue;
    throw new ClusterError('locked', `${path} is in use by process ${pid}: stop that node first`);
  }
}

/** Changes when a node writes to its log. The lock does not show a node in another container. */
export function fingerprintOf({ directory, logDirectory }: NodeData): string {
  const folders = [directory, logDirectory].flatMap((it) => [it, join(it, GROUPS_FOLDER)]);
  const paths = folders.flatMap((folder) =>
    fileSystem.list(folder).flatMap((name) => (DATA_FILE.test(name) ? [join(folder, name)] : [])),
  );
  return paths
    .map((path) => `${path} ${statSync(path, { throwIfNoEntry: false })?.mtimeMs}`)
    .join();
}

function readData(directory: string, parent: string | undefined): NodeData {
  const damage: string[] = [];
  const logDirectory = logPlaceOf(directory);
  if (logDirectory !== directory && parent === undefined && !hasSegments(logDirectory)) {
    damage.push(`the log of ${directory} is missing from ${logDirectory}`);
  }
  const place = { fileSystem, onDamage: (text: string) => void damage.push(text) };
  const { owner, ...log } = salvageLog({ ...place, directory, logDirectory });
  const groups = salvageGroups({
    ...place,
    directory: join(directory, GROUPS_FOLDER),
    logDirectory: join(logDirectory, GROUPS_FOLDER),
  });
  const clusterId = owner?.clusterId ?? log.snapshot?.clusterId;
  const identity = readIdentity(fileSystem, directory);
  const nodeId = owner?.nodeId;
  return { directory, logDirectory, parent, clusterId, nodeId, identity, log, groups, damage };
}

const hasSegments = (directory: string): boolean =>
  fileSystem.list(directory).some((name) => SEGMENT.test(name));

/** Segments in the directory itself take precedence, so that a copy from another machine works. */
export function logPlaceOf(directory: string): string {
  if (hasSegments(directory)) return directory;
  const named = (it: string): string => logDirectoryOf({ fileSystem, directory: it });
  const folder = basename(dirname(directory));
  if (folder !== DAMAGED_FOLDER && folder !== ORIGINALS_FOLDER) return named(directory);
  // Files that were set aside have their log under the same name in the log's directory.
  const own = named(directory);
  const aside = join(
    own === directory ? named(dirname(dirname(own))) : own,
    folder,
    basename(directory),
  );
  return existsSync(aside) ? aside : own;
}
