import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, extname, join, resolve } from 'node:path';
import { findStoredReplicas, StateDirectory } from '@bellwether/cluster/internal';
import { dataFileOf } from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import { describeFileError } from '../../common/file-errors.ts';
import { shellWord } from '../../common/printed-commands.ts';
import { readSettingsFile } from '../../common/settings-file.ts';
import { Findings } from '../../config/findings.ts';
import { readProperties } from '../../config/properties.ts';
import { type InputFile, kindOfInput } from '../../zookeeper/backup-format/file-content.ts';

/** A ZooKeeper snapshot or log file. */
export interface StoredFile extends InputFile {
  /** From its file name; undefined if the name has none. */
  readonly zxid: number | undefined;
}

/** The files of one ZooKeeper server, sorted by zxid. */
export interface ZookeeperSource {
  readonly kind: 'zookeeper';
  readonly name: string;
  readonly snapshots: readonly StoredFile[];
  readonly logs: readonly StoredFile[];
  /** The epoch of its last leader; undefined for a standalone server. */
  readonly currentEpoch: number | undefined;
}

/** A Bellwether data directory. */
export interface BellwetherSource {
  readonly kind: 'bellwether';
  readonly name: string;
}

export type Source = ZookeeperSource | BellwetherSource;

const SETTINGS = ['.cfg', '.conf', '.properties'];
const OWN_FILE = /^(log-\d{16}\.seg|snapshot-\d{16}\.(state|snap))$/;
/** The subdirectory in which a node started from a zoo.cfg keeps its data. */
export const OWN_SUBDIRECTORY = 'bellwether';

/**
 * Finds the data at each path: a data directory, a `version-2`, a single file, or a zoo.cfg. A
 * directory with only logs is merged with the preceding source if that has none.
 *
 * @throws DataError
 */
export function findSources(paths: readonly (string | InputFile)[]): readonly Source[] {
  const sources: Source[] = [];
  for (const path of paths) {
    const next =
      typeof path === 'string' ? findSource(resolve(path)) : ofFile({ ...path, zxid: undefined });
    const last = sources.at(-1);
    if (next.kind === 'zookeeper' && next.snapshots.length === 0 && last?.kind === 'zookeeper') {
      if (last.logs.length === 0) {
        sources[sources.length - 1] = { ...last, logs: next.logs };
        continue;
      }
    }
    sources.push(next);
  }
  return sources;
}

function findSource(path: string): Source {
  try {
    if (statSync(path).isDirectory()) return inDirectory(path, [path]);
    if (SETTINGS.includes(extname(path).toLowerCase())) return bySettings(path);
    return ofFile(storedFile(path));
  } catch (error) {
    if (error instanceof DataError) throw error;
    throw new DataError(`${path}: ${describeFileError(error)}`);
  }
}

/** A single snapshot or log, under any name. */
function ofFile(file: StoredFile): Source {
  const { path } = file;
  const kind = kindOfInput(file);
  if (kind === 'cluster') {
    throw new DataError(
      `${path}: this is a whole-cluster backup: use "bellwether restore ${shellWord(path)}"`,
    );
  }
  if (kind === 'bellwether' && file.content !== undefined) {
    throw new DataError(`${path}: this is a single file of a node: give its data directory`);
  }
  if (kind === 'bellwether') return { kind: 'bellwether', name: dirname(path) };
  const isLog = kind === 'log' || dataFileOf(basename(path))?.kind === 'log';
  const files = isLog ? { snapshots: [], logs: [file] } : { snapshots: [file], logs: [] };
  return { kind: 'zookeeper', name: path, ...files, currentEpoch: undefined };
}

function bySettings(path: string): Source {
  const properties = readProperties(readSettingsFile(path), path, new Findings());
  const valueOf = (wanted: string): string | undefined =>
    properties.find(({ key }) => key.toLowerCase() === wanted.toLowerCase())?.value;
  const dataDir = valueOf('dataDir');
  if (dataDir === undefined) throw new DataError(`${path}: dataDir is missing`);
  const here = dirname(path);
  const logDir = valueOf('dataLogDir') || dataDir;
  return inDirectory(resolve(here, dataDir), [resolve(here, dataDir), resolve(here, logDir)]);
}

function inDirectory(name: string, directories: readonly string[]): Source {
  const found = directories.flatMap((each) => [each, join(each, 'version-2')]);
  const files = [...new Set(found)].flatMap(filesIn);
  if (files.length > 0) {
    const ofKind = (kind: 'snapshot' | 'log'): readonly StoredFile[] =>
      files
        .filter((path) => dataFileOf(basename(path))?.kind === kind)
        .map(storedFile)
        .sort((a, b) => (a.zxid ?? 0) - (b.zxid ?? 0));
    const [snapshots, logs] = [ofKind('snapshot'), ofKind('log')];
    return { kind: 'zookeeper', name, snapshots, logs, currentEpoch: readEpoch(found) };
  }
  const own = ownIn(name) ?? ownIn(onlyReplicaIn(name));
  if (own !== undefined) return own;
  const expected =
    'neither ZooKeeper files (snapshot.* and log.*, here or in version-2) nor Bellwether data';
  throw new DataError(`${name}: contains ${expected}`);
}

/** Finds Bellwether's data, even next to the files of a former ZooKeeper. @throws DataError */
export function findOwnSource(path: string): BellwetherSource {
  const own = ownIn(onlyReplicaIn(resolve(path)));
  if (own === undefined) throw new DataError(`${path} is not a Bellwether data directory`);
  return own;
}

/**
 * The directory that holds or would hold a node's data. It may be empty, or have only quarantined
 * files.
 */
export function ownDirectoryIn(path: string): string {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() === false) {
    throw new DataError(`${path} is not a directory`);
  }
  const below = join(resolve(path), OWN_SUBDIRECTORY);
  const isBelow = statSync(below, { throwIfNoEntry: false })?.isDirectory() === true;
  return ownIn(resolve(path))?.name ?? (isBelow ? below : resolve(path));
}

/**
 * The directory in which a node with this `dataDir` expects its data. A `myid` file implies a
 * zoo.cfg.
 */
export function ownTargetIn(path: string): string {
  const directory = ownDirectoryIn(path);
  const isBare = ownIn(directory) === undefined && namesIn(directory).includes('myid');
  return isBare ? join(directory, OWN_SUBDIRECTORY) : directory;
}

/** The folders of the replicas that share a `dataDir`, as arguments of a command. */
export function replicaFoldersIn(directory: string): string {
  const folders = findStoredReplicas(directory).filter(({ number }) => number !== undefined);
  const isStandalone = ({ path }: { readonly path: string }): boolean =>
    existsSync(new StateDirectory(path, undefined).path);
  const [standalone = '', others = ''] = [true, false].map((wanted) =>
    folders
      .filter((it) => isStandalone(it) === wanted)
      .map(({ path }) => shellWord(path))
      .join(' '),
  );
  if (standalone === '' || others === '') return standalone + others;
  return `${others} (the application's), ${standalone} (a standalone database's)`;
}

/**
 * The directory of the one replica in a `dataDir`: a numbered folder, or else `directory` itself.
 *
 * @throws DataError if there is a choice
 */
export function onlyReplicaIn(directory: string): string {
  const hasOwn = ownIn(directory) !== undefined;
  // A database that has moved into an application leaves its old files around that one's folder.
  if (hasOwn && !existsSync(new StateDirectory(directory, undefined).path)) return directory;
  const folders = findStoredReplicas(directory).filter(({ number }) => number !== undefined);
  if (folders.length <= (hasOwn ? 0 : 1)) return folders[0]?.path ?? directory;
  const choice = replicaFoldersIn(directory);
  throw new DataError(
    `${directory} has a folder for each replica. Name a folder instead: ${choice}`,
  );
}

/** Bellwether's data in this directory or in its subdirectory, if there is any. */
export function ownIn(directory: string): BellwetherSource | undefined {
  const name = [directory, join(directory, OWN_SUBDIRECTORY)].find((each) =>
    namesIn(each).some((file) => OWN_FILE.test(file)),
  );
  return name === undefined ? undefined : { kind: 'bellwether', name };
}

const namesIn = (directory: string): readonly string[] =>
  existsSync(directory) && statSync(directory).isDirectory() ? readdirSync(directory) : [];

const filesIn = (directory: string): readonly string[] =>
  namesIn(directory)
    .filter((name) => dataFileOf(name) !== undefined)
    .map((name) => join(directory, name))
    .filter((path) => statSync(path).isFile());

function storedFile(path: string): StoredFile {
  return { path, bytes: statSync(path).size, zxid: dataFileOf(basename(path))?.zxid };
}

function readEpoch(directories: readonly string[]): number | undefined {
  const file = directories
    .map((each) => join(each, 'currentEpoch'))
    .find((path) => existsSync(path));
  if (file === undefined) return undefined;
  const text = readFileSync(file, 'utf8').trim();
  // A crash may leave the file empty. The zxids also contain the epoch.
  return /^\d{1,10}$/.test(text) ? Number(text) : undefined;
}
