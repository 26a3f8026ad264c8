/* Collects imported ensembles as named groups in the data directory of a new cluster. */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import {
  addInitialGroup,
  Catalogue,
  decodePreamble,
  GROUP_LIMITS,
  GROUPS_FOLDER,
  initialCatalogue,
  type InitialGroup,
  type SavedGroup,
  savedGroupOf,
  writeInitialDirectories,
} from '@bellwether/cluster/internal';
import {
  findDirectoryOwner,
  openNewestSnapshot,
  readIdentity,
  RealFileSystem,
} from '@bellwether/storage';
import { firstZxidOf } from '@bellwether/zookeeper-files';
import { DataError } from '../../common/data-error.ts';
import type { Progress } from '../../common/progress.ts';
import {
  isOfCatalogue,
  restoreCatalogue,
  unmarked,
  withCatalogue,
} from '../../node/groups/catalogue-format.ts';
import { SERVER_GROUP_LIMITS } from '../../node/limits.ts';
import { coordinatorOf, emptyTree } from '../backup/loaded-backup.ts';
import type { ImportedTree } from './import.ts';
import { checkIsFree, initialTree, type InitialTree } from './initial-directory.ts';

export interface WantedGroup {
  readonly name: string;
  /** Undefined for the first free one. */
  readonly portOffset: number | undefined;
  readonly clusterId: string;
}

type NewGroup = SavedGroup & { readonly portOffset: number };

/** The content of a directory that `import` wrote, and that no node has started on. */
interface EarlierImport {
  readonly newestGroup: number;
  readonly groups: readonly SavedGroup[];
  /** Without the catalogue. Its digest covers the whole directory. */
  readonly defaultGroup: InitialTree;
}

const fileSystem = new RealFileSystem();

/** Returns the group as it would be added. @throws DataError; StorageError */
export function checkGroupFits(directory: string, wanted: WantedGroup): NewGroup {
  return planGroup(directory, wanted, readEarlierImport(directory, wanted.clusterId));
}

/**
 * Adds a group to an earlier import, or creates a directory whose default group is empty.
 *
 * @throws DataError; StorageError; ClusterError; the system's error
 */
export async function writeImportedGroup(
  directory: string,
  wanted: WantedGroup,
  tree: ImportedTree,
  progress: Progress,
): Promise<NewGroup> {
  const { clusterId } = wanted;
  const unlock = hasData(directory) ? fileSystem.lock(directory) : undefined;
  try {
    if (unlock === undefined) checkIsFree(directory);
    const earlier = unlock && readEarlierImport(directory, clusterId);
    const group = planGroup(directory, wanted, earlier);
    const { id } = group;
    const defaultGroup = earlier?.defaultGroup ?? emptyDefaultGroup(progress);
    const groups = [
      listing(defaultGroup, [...(earlier?.groups ?? []), group], id),
      { ...initialTree(tree, progress), id },
    ];
    const cluster = { clusterId, origin: 'import', groups } as const;
    if (earlier === undefined) await writeInitialDirectories([directory], cluster);
    else await addInitialGroup(directory, id, cluster);
    return group;
  } finally {
    unlock?.();
  }
}

function planGroup(
  directory: string,
  { name, portOffset }: WantedGroup,
  earlier: EarlierImport | undefined,
): NewGroup {
  const { groups = [], newestGroup = 0 } = earlier ?? {};
  if (groups.some((group) => group.name === name)) {
    throw new DataError(`${directory} already has group ${name}: use another name or directory`);
  }
  if (groups.length >= GROUP_LIMITS.groupsMax) {
    throw new DataError(`a cluster has at most ${GROUP_LIMITS.groupsMax} groups`);
  }
  const holders = new Map(groups.map((group) => [group.portOffset, group.name]));
  if (portOffset !== undefined && holders.has(portOffset)) {
    const holder = `group ${holders.get(portOffset)} has port offset ${portOffset}`;
    throw new DataError(`${holder}: choose another --port-offset`);
  }
  let free: number = SERVER_GROUP_LIMITS.portStep;
  while (holders.has(free)) free += SERVER_GROUP_LIMITS.portStep;
  return { id: newestGroup + 1, name, portOffset: portOffset ?? free };
}

function emptyDefaultGroup(progress: Progress): InitialTree {
  const coordinator = coordinatorOf(emptyTree(), firstZxidOf(1));
  return initialTree({ coordinator, timeMs: 0 }, progress);
}

/** The default group with a catalogue of these groups. */
function listing(
  tree: InitialTree,
  groups: readonly SavedGroup[],
  newestGroup: number,
): InitialGroup {
  const chunks = withCatalogue(initialCatalogue({ newestGroup, groups }), tree.chunks);
  const digest = tree.digest + JSON.stringify(groups.map(savedGroupOf));
  return { ...tree, chunks: { [Symbol.iterator]: () => chunks }, digest };
}

const hasData = (directory: string): boolean =>
  statSync(directory, { throwIfNoEntry: false })?.isDirectory() === true &&
  findDirectoryOwner(fileSystem, directory) !== undefined;

/** Returns undefined for a new or empty directory. */
function readEarlierImport(directory: string, clusterId: string): EarlierImport | undefined {
  if (!hasData(directory)) {
    checkIsFree(directory);
    return undefined;
  }
  const base = baseOfUnusedImport(directory, clusterId);
  const reader = openNewestSnapshot(fileSystem, directory, clusterId)!;
  try {
    const { index, term } = reader.metadata;
    const { timeMs } = decodePreamble(reader.readChunk());
    const pieces: Uint8Array[] = [];
    let chunk = reader.readChunk();
    for (; chunk && isOfCatalogue(chunk); chunk = reader.readChunk()) pieces.push(unmarked(chunk));
    const catalogue = new Catalogue();
    restoreCatalogue(catalogue, pieces);
    // An interrupted run may have listed its group without writing it.
    const groups = [...catalogue.groups.values()]
      .filter(({ id }) => existsSync(join(directory, GROUPS_FOLDER, String(id))))
      .map(savedGroupOf);
    const chunks = treeChunks(directory, clusterId);
    const defaultGroup = { index, term, timeMs, chunks, digest: base };
    return { newestGroup: catalogue.newest, groups, defaultGroup };
  } finally {
    reader.close();
  }
}

function baseOfUnusedImport(directory: string, clusterId: string): string {
  const owner = findDirectoryOwner(fileSystem, directory)!;
  const identity = readIdentity(fileSystem, directory);
  if (owner.nodeId !== 0 || owner.logDirectory !== directory) {
    const advice = 'to import into its cluster, use --server instead of --to';
    throw new DataError(`a node has already started on ${directory}: ${advice}`);
  }
  if (identity?.origin !== 'import' || identity.base === undefined) {
    throw new DataError(`${directory} has data that is not an import: name a new directory`);
  }
  if (owner.clusterId === clusterId) return identity.base;
  const id = JSON.stringify(owner.clusterId);
  throw new DataError(`${directory} was imported for cluster ${id}: add --cluster-id ${id}`);
}

function* treeChunks(directory: string, clusterId: string): Generator<Uint8Array> {
  const reader = openNewestSnapshot(fileSystem, directory, clusterId)!;
  try {
    // The first chunk belongs to the cluster runtime.
    reader.readChunk();
    for (let chunk = reader.readChunk(); chunk !== undefined; chunk = reader.readChunk()) {
      if (!isOfCatalogue(chunk)) yield chunk;
    }
  } finally {
    reader.close();
  }
}
