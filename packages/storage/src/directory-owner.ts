import type { FileSystem } from './file-system.ts';
import {
  isSnapshotName,
  SEGMENT_HEADER_BYTES,
  segmentName,
  sequenceOfName,
  viewOf,
} from './format.ts';
import { CLUSTER_ID_BYTES_MAX } from './limits.ts';
import { logDirectoryOf } from './log-place.ts';
import { readOwner, type Owner } from './segment-header.ts';
import { CLUSTER_ID_AT } from './snapshot-format.ts';

/** The owner of a data directory, and the location of its log. */
export interface DirectoryOwner extends Owner {
  /** 0 if no node has used it yet. */
  readonly nodeId: number;
  readonly logDirectory: string;
}

/**
 * Reads the owner from the files, for tools without the node's settings. Returns undefined if there
 * is neither a log nor a snapshot.
 *
 * @throws StorageError if the newest segment is damaged
 */
export function findDirectoryOwner(
  fileSystem: FileSystem,
  directory: string,
): DirectoryOwner | undefined {
  const logDirectory = logDirectoryOf({ fileSystem, directory });
  const sequences = fileSystem.list(logDirectory).map(sequenceOfName);
  const sequence = sequences.findLast((found) => found !== undefined);
  if (sequence !== undefined) {
    const path = `${logDirectory}/${segmentName(sequence)}`;
    return {
      ...readOwner(beginningOf(fileSystem, path, SEGMENT_HEADER_BYTES), path),
      logDirectory,
    };
  }
  const name = fileSystem.list(directory).findLast(isSnapshotName);
  if (name === undefined) return undefined;
  const clusterId = clusterIdOfSnapshot(fileSystem, `${directory}/${name}`);
  return { clusterId, nodeId: 0, logDirectory };
}

/** Reads the header without verifying it. The checksum is verified when the snapshot is opened. */
export function clusterIdOfSnapshot(fileSystem: FileSystem, path: string): string {
  const bytes = beginningOf(fileSystem, path, CLUSTER_ID_AT + CLUSTER_ID_BYTES_MAX);
  const length =
    bytes.length < CLUSTER_ID_AT ? 0 : viewOf(bytes).getUint16(CLUSTER_ID_AT - 2, true);
  const id = bytes.subarray(CLUSTER_ID_AT, CLUSTER_ID_AT + length);
  return Buffer.from(id).toString('utf8');
}

function beginningOf(fileSystem: FileSystem, path: string, length: number): Uint8Array {
  const file = fileSystem.open(path, 'read');
  try {
    const bytes = new Uint8Array(length);
    return bytes.subarray(0, file.read(bytes, 0));
  } finally {
    file.close();
  }
}
