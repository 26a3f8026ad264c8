import { existsSync, readFileSync, renameSync } from 'node:fs';
import { open, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { findDirectoryOwner, NEW_LOG, RealFileSystem } from '@bellwether/storage';
import { ClusterError } from '../../shared/errors.ts';
import { isClusterName, isNodeId } from './announcement.ts';
import type { ReplicaRecord } from './environment.ts';

/*
 * `replica.json` holds the id that a replica chose, and its cluster:
 * `{ "version": 1, "name", "id", "cluster": { "id", "replaces" }, "start" }`.
 */
export const REPLICA_FILE = 'replica.json';
const VERSION = 1;
export const NODE_FILE = /^((log|snapshot)-\d+\.|log-elsewhere)/;

export type NamedRecord = ReplicaRecord & { readonly name: string };

export const dataDirFailure = (message: string, cause?: unknown): ClusterError =>
  new ClusterError('DATA_DIR_FAILED', message, { cause });

/** Converts a system error. */
export function unusableDirectory(dataDir: string, cause: unknown): ClusterError {
  if (cause instanceof ClusterError) return cause;
  const message = `the data directory ${dataDir} can't be used: ${(cause as Error).message}`;
  return dataDirFailure(message, cause);
}

/**
 * Returns the directory's record, or undefined if it is empty or restored.
 *
 * @throws ClusterError DATA_DIR_FAILED; system errors
 */
export async function readReplicaFile(
  dataDir: string,
  name: string,
): Promise<ReplicaRecord | undefined> {
  const names = await readdir(dataDir);
  if (!names.includes(REPLICA_FILE)) {
    if (isRestored(names) || !names.some((it) => NODE_FILE.test(it))) return undefined;
    throw dataDirFailure(
      `${dataDir} has a log but no ${REPLICA_FILE}: it was written by a node with a fixed id, or ` +
        'the file was deleted. Open it with its `id` and `peers`, or convert it with ' +
        `recoverCluster or recoverDatabase and the clusterId ${JSON.stringify(`${name}.restored`)}`,
    );
  }
  const { name: owner, ...record } = readNamedRecord(dataDir);
  if (owner === name) return record;
  throw dataDirFailure(
    `${dataDir} belongs to ${JSON.stringify(owner)}, not to ${JSON.stringify(name)}`,
  );
}

/** @throws ClusterError DATA_DIR_FAILED; system errors */
export function readNamedRecord(dataDir: string): NamedRecord {
  const path = join(dataDir, REPLICA_FILE);
  const { version, name, id, cluster, start } = fieldsOf(readFileSync(path, 'utf8'));
  if (typeof version === 'number' && version > VERSION) {
    throw dataDirFailure(`${path} has format version ${version}, which needs a newer release`);
  }
  const isStart = start === 'founds' || start === 'joins';
  if (typeof name !== 'string' || !isNodeId(id) || !isClusterName(cluster) || !isStart) {
    throw dataDirFailure(`${path} is damaged. Empty the directory to join as a new member`);
  }
  return { name, id, cluster, start };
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
  throw dataDirFailure(`${found}, which is not one of ${JSON.stringify(name)}: ${remedy}`);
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
    throw dataDirFailure(`cannot write ${path}: ${(cause as Error).message}`, cause);
  }
}
