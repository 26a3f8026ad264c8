/* The archive of a server or an application. Its trees are snapshots in ZooKeeper's format. */
import { statSync } from 'node:fs';
import { resolve, sep } from 'node:path';
import {
  checkKind,
  decodeArchive,
  groupLabel,
  type GroupKind,
  type Image,
  kindOfGroup,
  type Manifest,
  type MissingGroup,
  type Part,
  saveArchive,
  startsArchive,
  type Written,
} from '@bellwether/cluster/internal';
import { STANDARD_STREAM } from '@bellwether/storage';
import { DataError } from '../../common/data-error.ts';
import { describeFileError } from '../../common/file-errors.ts';
import type { Progress } from '../../common/progress.ts';
import { serverIdOf } from '../../common/server-id.ts';
import { streamPath } from './backup-file.ts';
import { BackupReader, type BackupSummary } from './backup-reader.ts';
import { type InputFile, kindOfInput, unpacked } from './file-content.ts';

/** One tree in a whole-cluster backup. */
export interface GroupSummary extends BackupSummary {
  /** Null for the default group. */
  readonly name: string | null;
  /** The servers that hold it; null for all. */
  readonly nodes: readonly number[] | null;
  /** The offset of its port from each node's client port. */
  readonly portOffset: number;
}

/** A database or a state machine in an application's backup. */
interface StateSummary {
  readonly name: string;
  readonly kind: GroupKind;
  readonly index: number;
  readonly bytes: number;
}

type PartSummary = GroupSummary | StateSummary;

export interface ClusterSummary {
  readonly clusterId: string;
  readonly createdMs: number;
  /** The default group first. */
  readonly groups: readonly GroupSummary[];
  /** Present for an application. */
  readonly states?: readonly StateSummary[];
  /** Absent unless groups could not be read. */
  readonly missing?: readonly MissingGroup[];
}

export interface SavedCluster extends ClusterSummary, Written {
  readonly file: string;
  readonly bytes: number;
}

/** `20261226T193000Z` */
export const timeStamp = (): string => new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '');

/**
 * Resolves the output path. For a directory, or a path that ends with a slash, it adds a
 * timestamped name.
 */
export function clusterBackupPath(wanted: string): string {
  const stream = streamPath(wanted);
  if (stream !== undefined) return stream;
  const there = statSync(wanted, { throwIfNoEntry: false });
  const isDirectory = there?.isDirectory() ?? (wanted.endsWith('/') || wanted.endsWith(sep));
  return isDirectory ? resolve(wanted, `cluster-${timeStamp()}.backup`) : resolve(wanted);
}

/**
 * Verifies each tree while writing, and the whole file before renaming it into place.
 *
 * @throws DataError; ClusterError; ZookeeperFileError; the image's errors
 */
export async function saveClusterBackup(
  image: Image,
  file: string,
  progress?: Progress,
): Promise<SavedCluster> {
  const groups: PartSummary[] = [];
  try {
    const { bytes, kept } = await saveArchive(checked(image, groups, progress), file);
    return { file, bytes, ...clusterSummaryOf(image.manifest, groups), ...(kept && { kept }) };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    const name = file === STANDARD_STREAM ? 'standard output' : file;
    throw new DataError(`${name} cannot be written: ${describeFileError(error)}`);
  }
}

/** Reads the whole backup. @throws DataError; ClusterError; ZookeeperFileError */
export async function verifyClusterBackup(image: Image): Promise<ClusterSummary> {
  const groups: PartSummary[] = [];
  for await (const { chunks } of checked(image, groups).parts) {
    for await (const chunk of chunks) void chunk;
  }
  return clusterSummaryOf(image.manifest, groups);
}

function clusterSummaryOf(manifest: Manifest, parts: readonly PartSummary[]): ClusterSummary {
  const { clusterId, createdMs, missing } = manifest;
  const groups = parts.filter((it) => 'zxid' in it);
  const states = manifest.kind === 'app' && { states: parts.filter((it) => 'kind' in it) };
  return { clusterId, createdMs, groups, ...states, ...(missing && { missing }) };
}

/** Whether a file is a whole-cluster backup, compressed or not. */
export async function isClusterBackup(file: InputFile): Promise<boolean> {
  if (kindOfInput(file) !== 'gzip') return kindOfInput(file) === 'cluster';
  for await (const chunk of unpacked(file, () => undefined)) {
    return startsArchive(chunk);
  }
  return false;
}

/**
 * Opens the backup of a server or of an embedded cluster. @throws ClusterError; ZookeeperFileError
 */
export function openAnyBackup(file: InputFile, progress: Progress): Promise<Image> {
  progress.begin(`reading ${file.path}`, file.bytes);
  return decodeArchive(
    file.path,
    unpacked(file, (bytes) => progress.add(bytes)),
  );
}

/** @throws ClusterError, also for the backup of an embedded cluster; ZookeeperFileError */
export async function openClusterBackup(file: InputFile, progress: Progress): Promise<Image> {
  const image = await openAnyBackup(file, progress);
  checkKind(file.path, image.manifest.kind, 'server');
  return image;
}

function groupSummaryOf(
  { groups }: Manifest,
  name: string | null,
  tree: BackupSummary,
): GroupSummary {
  const { nodes, portOffset = 0 } = groups.find((group) => group.name === name) ?? {};
  return { name, nodes: nodes?.map(serverIdOf) ?? null, portOffset, ...tree };
}

/** The same image. Each tree is added to `summaries` once its checksums are verified. */
export function checked(
  { manifest, parts }: Image,
  summaries: PartSummary[],
  progress?: Progress,
): Image {
  async function* chunksOf({ group, bytes, chunks }: Part): AsyncGenerator<Uint8Array> {
    progress?.begin(`writing ${groupLabel(group)}`, bytes ?? 0);
    const reader = new BackupReader(`the tree of ${groupLabel(group)}`);
    for await (const chunk of chunks) {
      reader.feed(chunk);
      progress?.add(chunk.length);
      yield chunk;
    }
    summaries.push(groupSummaryOf(manifest, group, reader.end()));
  }
  async function* stateOf({ group, index, chunks }: Part, kind: GroupKind) {
    progress?.begin(`writing ${groupLabel(group)}`, 0);
    let bytes = 0;
    for await (const chunk of chunks) {
      bytes += chunk.length;
      progress?.add(chunk.length);
      yield chunk;
    }
    summaries.push({ name: group!, kind, index, bytes });
  }
  async function* each(): AsyncGenerator<Part> {
    for await (const part of parts) {
      const kind = kindOfGroup(manifest, part.group);
      yield { ...part, chunks: kind === undefined ? chunksOf(part) : stateOf(part, kind) };
    }
  }
  return { manifest, parts: each() };
}
