import { createHash, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { EntryId } from '@bellwether/raft';
import { beginInitialSnapshot, copyOwner, followLinks, markNewLog } from '@bellwether/storage';
import { CLUSTER_ID_BYTES_MAX, PRIVATE_DIRECTORY, RealFileSystem } from '@bellwether/storage';
import { IDENTITY_FILE, writeIdentity } from '@bellwether/storage';
import type { GroupId, SnapshotWriter } from '@bellwether/storage';
import { encodePreamble } from '../../shared/snapshot-preamble.ts';
import { ClusterError } from '../../shared/errors.ts';

/** The initial snapshot of one group of a new cluster. */
export interface InitialGroup extends EntryId {
  /** Undefined for the default group. */
  readonly id?: GroupId | undefined;
  /** No command that it covers was ordered later than this. */
  readonly timeMs: number;
  readonly chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
  /** Equal for equal states. If absent, the chunks' bytes must be. */
  readonly digest?: string | undefined;
}

export interface InitialCluster {
  readonly clusterId: string;
  readonly origin: 'import' | 'restore' | 'recovery';
  readonly groups: Iterable<InitialGroup> | AsyncIterable<InitialGroup>;
}

export const GROUPS_FOLDER = 'groups';

/** File systems and storage appliances put these on an empty volume. */
const OF_EMPTY_VOLUME = /^(lost\+found|System Volume Information|\$RECYCLE\.BIN|\..*)$/;
const UNFINISHED = /^\.unfinished\.\d+\.tmp$/;

/** @throws ClusterError DATA_DIR_FAILED unless the path is an empty directory, or does not exist */
export function checkIsEmpty(directory: string): void {
  if (!existsSync(directory)) return;
  if (!statSync(directory).isDirectory()) {
    throw new ClusterError('DATA_DIR_FAILED', `${directory} is not a directory`);
  }
  const name = readdirSync(directory).find((one) => !OF_EMPTY_VOLUME.test(one));
  if (name === undefined) return;
  const message = `${directory} is not empty (it has ${name}): name a new or empty directory`;
  throw new ClusterError('DATA_DIR_FAILED', message);
}

/** The staging directory: inside the target if that exists, else beside it. */
export function unfinishedDirectory(directory: string): string {
  const target = followLinks(directory);
  const suffix = `.${process.pid}.tmp`;
  return existsSync(target) ? join(target, `.unfinished${suffix}`) : `${target}${suffix}`;
}

/**
 * Writes the same initial data into each directory. No directory gets any until all of it is on
 * disk. An existing directory, which may be a mount point, is kept, and its owner gets the files.
 *
 * @param makeRoom called after staging; must clear the directories of node data, or throw
 * @throws ClusterError; system errors; errors of `cluster.groups`
 */
export async function writeInitialDirectories(
  directories: readonly string[],
  cluster: InitialCluster,
  makeRoom = (): void => directories.forEach(checkIsEmpty),
): Promise<void> {
  if (Buffer.byteLength(cluster.clusterId) > CLUSTER_ID_BYTES_MAX) {
    throw new ClusterError('BAD_OPTIONS', `a cluster id has at most ${CLUSTER_ID_BYTES_MAX} bytes`);
  }
  const targets = [...new Set(directories.map(followLinks))];
  const places = targets.map((target) => ({ target, building: unfinishedDirectory(target) }));
  const buildings = places.map(({ building }) => building);
  try {
    for (const { target, building } of places) prepare(target, building);
    await writeCluster(buildings, cluster);
    makeRoom();
    for (const { target, building } of places) {
      if (existsSync(target)) moveFiles(building, target);
      else renameSync(building, target);
      new RealFileSystem().syncDirectory(dirname(building));
    }
  } finally {
    buildings.forEach(remove);
  }
}

/**
 * Adds a named group to an initial directory that the caller has locked. Until the last step, the
 * directory has a random identity, so a copy of an interrupted run matches no other node. It may
 * then list the group without having its snapshot, and no node bootstraps such a group.
 *
 * @param cluster the default group at its current index with the new catalogue, and the new group
 * @throws system errors; errors of `cluster.groups`
 */
export async function addInitialGroup(
  directory: string,
  id: GroupId,
  cluster: InitialCluster,
): Promise<void> {
  const fileSystem = new RealFileSystem();
  const target = followLinks(directory);
  const building = unfinishedDirectory(target);
  const hasGroups = existsSync(join(target, GROUPS_FOLDER));
  const folder = hasGroups ? join(GROUPS_FOLDER, String(id)) : GROUPS_FOLDER;
  try {
    prepare(target, building);
    await writeCluster([building], cluster);
    giveToOwner(building, target);
    writeIdentity(fileSystem, target, { origin: cluster.origin, base: randomUUID() });
    for (const name of [...readdirSync(building).filter(isSnapshot), folder, IDENTITY_FILE]) {
      renameSync(join(building, name), join(target, name));
      fileSystem.syncDirectory(dirname(join(target, name)));
    }
  } finally {
    remove(building);
  }
}

const isSnapshot = (name: string): boolean => name.startsWith('snapshot-');

const remove = (path: string): void => rmSync(path, { recursive: true, force: true });

function prepare(target: string, building: string): void {
  const isInside = dirname(building) === target;
  // A run that was killed leaves its files, and in a container every run has the same pid.
  const stale = isInside ? readdirSync(target).filter((name) => UNFINISHED.test(name)) : [];
  for (const path of [building, ...stale.map((name) => join(target, name))]) remove(path);
  mkdirSync(dirname(building), { recursive: true });
  mkdirSync(building, PRIVATE_DIRECTORY);
}

/** The snapshot is moved last, because it marks the directory as a node's data. */
function moveFiles(from: string, to: string): void {
  giveToOwner(from, to);
  const names = readdirSync(from);
  for (const name of [...names.filter((it) => !isSnapshot(it)), ...names.filter(isSnapshot)]) {
    renameSync(join(from, name), join(to, name));
    new RealFileSystem().syncDirectory(to);
  }
}

/** If this user may not change the owner, the files remain its own. */
function giveToOwner(building: string, target: string): void {
  for (const name of readdirSync(building, { recursive: true, encoding: 'utf8' })) {
    copyOwner(target, join(building, name));
  }
}

async function writeCluster(
  directories: readonly string[],
  { clusterId, origin, groups }: InitialCluster,
): Promise<void> {
  const fileSystem = new RealFileSystem();
  const content = createHash('sha256');
  for await (const group of groups) {
    const { id, index, term, timeMs, digest } = group;
    content.update(JSON.stringify([id, index, term, digest]));
    const writers: SnapshotWriter[] = [];
    try {
      for (const root of directories) {
        const directory = id === undefined ? root : makeGroupDirectory(root, id);
        const place = { fileSystem, directory, isOfNamedGroup: id !== undefined };
        writers.push(beginInitialSnapshot({ ...place, clusterId, index, term }));
      }
      for (const writer of writers) writer.write(encodePreamble({ timeMs }));
      for await (const chunk of group.chunks) {
        if (digest === undefined) content.update(chunk);
        for (const writer of writers) writer.write(chunk);
      }
      for (const writer of writers) await commit(writer);
    } finally {
      for (const writer of writers) writer.abort();
    }
  }
  // An import or a restore may run separately on each node, so its identity comes from the content.
  // Two recoveries are two histories.
  const base = origin === 'recovery' ? randomUUID() : content.digest('hex').slice(0, 32);
  for (const directory of directories) writeIdentity(fileSystem, directory, { origin, base });
}

function makeGroupDirectory(root: string, id: GroupId): string {
  const fileSystem = new RealFileSystem();
  const journal = join(root, GROUPS_FOLDER);
  if (!existsSync(journal)) {
    mkdirSync(journal, PRIVATE_DIRECTORY);
    markNewLog(fileSystem, journal);
  }
  mkdirSync(join(journal, String(id)), PRIVATE_DIRECTORY);
  fileSystem.syncDirectory(journal);
  return join(journal, String(id));
}

function commit(writer: SnapshotWriter): Promise<void> {
  return new Promise((resolve, reject) => {
    writer.commit((error) => (error === undefined ? resolve() : reject(error)));
  });
}
