import type { SnapshotMetadata } from '@bellwether/raft';
import { clusterIdOfSnapshot } from '../directory-owner.ts';
import { StorageError } from '../errors.ts';
import type { FileSystem } from '../file-system.ts';
import { isSnapshotName } from '../format.ts';
import { SnapshotReader } from '../snapshot-reader.ts';

/** A snapshot file in which every chunk matches its checksum. */
export interface IntactSnapshot extends SnapshotMetadata {
  readonly path: string;
  readonly clusterId: string;
  chunks(): Generator<Uint8Array>;
}

/**
 * The newest intact snapshot of a directory. `onDamage` is called for each newer one.
 *
 * @throws StorageError newerFormat; the system's error for a file that cannot be opened
 */
export function newestIntactSnapshot(
  fileSystem: FileSystem,
  directory: string,
  onDamage: (description: string) => void,
): IntactSnapshot | undefined {
  for (const name of fileSystem.list(directory).filter(isSnapshotName).reverse()) {
    const path = `${directory}/${name}`;
    try {
      return verified(fileSystem, path);
    } catch (error) {
      if (!(error instanceof StorageError) || error.code === 'newerFormat') throw error;
      onDamage(`${path} is damaged at offset ${error.offset}`);
    }
  }
  return undefined;
}

function verified(fileSystem: FileSystem, path: string): IntactSnapshot {
  const clusterId = clusterIdOfSnapshot(fileSystem, path);
  const open = (): SnapshotReader => SnapshotReader.open(fileSystem, path, clusterId);
  const reader = open();
  for (const chunk of chunksOf(reader)) void chunk;
  return { ...reader.metadata, path, clusterId, chunks: () => chunksOf(open()) };
}

function* chunksOf(reader: SnapshotReader): Generator<Uint8Array> {
  try {
    for (let chunk = reader.readChunk(); chunk !== undefined; chunk = reader.readChunk()) {
      yield chunk;
    }
  } finally {
    reader.close();
  }
}
