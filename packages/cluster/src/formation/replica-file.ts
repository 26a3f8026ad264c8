import { existsSync, renameSync } from 'node:fs';
import { mkdir, open, readdir, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import {
  findDirectoryOwner,
  NEW_LOG,
  PRIVATE_DIRECTORY,
  RealFileSystem,
} from '@bellwether/storage';
import { ClusterError } from '../errors.ts';
import { isClusterName, isNodeId } from './announcement.ts';
import type { ReplicaRecord } from './environment.ts';

/*
 * `replica.json` holds the id that a replica chose, and its cluster:
 * `{ "version": 1, "name", "id", "cluster": { "id", "replaces" }, "start" }`.
 */
export const REPLICA_FILE = 'replica.json';
const VERSION = 1;
const NODE_FILE = /^(log|snapshot)-\w+\./;

/** Processes that share a host, and with it `dataDir`, each use the folder of their port. */
export const directoryOfPort = (dataDir: string, port: number): string =>
  join(dataDir, String(port));

/**
 * The ports that have a folder, the most recently written first. After a restart of all processes,
 * those folders hold the voters, whichever ports earlier reloads have left them at.
 */
export async function portsByLastUse(dataDir: string): Promise<readonly number[]> {
  const namesIn = (path: string): Promise<string[]> => readdir(path).catch(() => []);
  const writtenMsOf = async (path: string): Promise<number> =>
    (await stat(path).catch(() => undefined))?.mtimeMs ?? 0;
  const ports = (await namesIn(dataDir)).filter((name) => /^\d{1,5}$/.test(name)).map(Number);
  const uses = await Promise.all(
    ports.map(async (port) => {
      const folder = directoryOfPort(dataDir, port);
      const logs = (await namesIn(folder)).filter((name) => NODE_FILE.test(name));
      const times = await Promise.all(logs.map((name) => writtenMsOf(join(folder, name))));
      return { port, ms: Math.max(0, ...times) };
    }),
  );
  return uses.sort((a, b) => b.ms - a.ms).map(({ port }) => port);
}

const failure = (message: string, cause?: unknown): ClusterError =>
  new ClusterError('DATA_DIR_FAILED', message, { cause });

/**
 * Creates the directory if it is missing, and returns its record, if it has one.
 *
 * @throws ClusterError DATA_DIR_FAILED
 */
export async function readReplicaFile(
  dataDir: string,
  name: string,
): Promise<ReplicaRecord | undefined> {
  const path = join(dataDir, REPLICA_FILE);
  let names: readonly string[];
  let text: string | undefined;
  try {
    await mkdir(dataDir, { recursive: true, ...PRIVATE_DIRECTORY });
    names = await readdir(dataDir);
    text = names.includes(REPLICA_FILE) ? await readFile(path, 'utf8') : undefined;
  } catch (cause) {
    throw failure(`cannot use ${dataDir}: ${(cause as Error).message}`, cause);
  }
  if (text === undefined) {
    if (isRestored(names) || !names.some((it) => NODE_FILE.test(it))) return undefined;
    const cause = 'it was written by a node with a fixed id, or the file was deleted';
    throw failure(`${dataDir} has a log but no ${REPLICA_FILE}: ${cause}. Use another directory`);
  }
  const { version, name: owner, id, cluster, start } = fieldsOf(text);
  if (typeof version === 'number' && version > VERSION) {
    throw failure(`${path} has format version ${version}, which needs a newer release`);
  }
  if (!isNodeId(id) || !isClusterName(cluster) || (start !== 'founds' && start !== 'joins')) {
    throw failure(`${path} is damaged. Empty the directory to join as a new member`);
  }
  if (owner === name) return { id, cluster, start };
  throw failure(`${dataDir} belongs to ${JSON.stringify(owner)}, not to ${JSON.stringify(name)}`);
}

/** True for the output of a restore or a recovery, until a node has started on it. */
const isRestored = (names: readonly string[]): boolean => names.includes(NEW_LOG);

/**
 * Returns the id of the cluster for which the directory was restored, unless it has been used since.
 *
 * @throws ClusterError DATA_DIR_FAILED if that cluster is not one of this application
 */
export function restoredClusterOf(dataDir: string, name: string): string | undefined {
  const fileSystem = new RealFileSystem();
  if (!isRestored(fileSystem.list(dataDir))) return undefined;
  const clusterId = findDirectoryOwner(fileSystem, dataDir)?.clusterId ?? '';
  const id = clusterId.slice(name.length + 1);
  if (clusterId.startsWith(`${name}.`) && id !== '') return id;
  const found = `${dataDir} was restored for the cluster ${JSON.stringify(clusterId)}`;
  const remedy = `restore it again with the cluster id ${JSON.stringify(`${name}.restored`)}`;
  throw failure(`${found}, which is not one of ${JSON.stringify(name)}: ${remedy}`);
}

/** A restore into the directory that processes share would be ignored. @throws ClusterError */
export function checkNotRestored(dataDir: string, own: string): void {
  if (!isRestored(new RealFileSystem().list(dataDir))) return;
  const cause = 'replicas that share a host each use the folder of their port';
  throw failure(`${dataDir} holds restored data, but ${cause}: move the files to ${own}`);
}

function fieldsOf(text: string): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(text.replace(/^\uFEFF/, '')) as object) };
  } catch {
    return {};
  }
}

/**
 * Writes the record atomically.
 *
 * @param mode 'create' fails if another process has written one in the meantime
 * @throws ClusterError DATA_DIR_FAILED
 */
export async function writeReplicaFile(
  dataDir: string,
  name: string,
  { id, cluster, start }: ReplicaRecord,
  mode: 'create' | 'replace',
): Promise<void> {
  const path = join(dataDir, REPLICA_FILE);
  const draft = `${path}.${id}.tmp`;
  try {
    const file = await open(draft, 'w', 0o600);
    try {
      await file.writeFile(`${JSON.stringify({ version: VERSION, name, id, cluster, start })}\n`);
      await file.sync();
    } finally {
      await file.close();
    }
    if (mode === 'create' && existsSync(path)) {
      await rm(draft);
      throw new Error('another replica uses this directory; each needs its own');
    }
    renameSync(draft, path);
    new RealFileSystem().syncDirectory(dataDir);
  } catch (cause) {
    throw failure(`cannot write ${path}: ${(cause as Error).message}`, cause);
  }
}
