import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  Catalogue,
  checkIsNotInnerFolder,
  COMMAND_HEADER_BYTES,
  type GroupRecord,
  historyTag,
  StateDirectory,
} from '@bellwether/cluster/internal';
import {
  findDirectoryOwner,
  type HistoryBase,
  LogHistory,
  type LogHistoryOptions,
  RealFileSystem,
} from '@bellwether/storage';
import { DataError } from '../../common/data-error.ts';
import type { Progress } from '../../common/progress.ts';
import { applyMarked, isOfCatalogue, unmarked } from '../../node/groups/catalogue-format.ts';
import { TreeHistory } from '../../zookeeper/history/tree-history.ts';
import { findOwnSource } from '../migrate/sources.ts';
import { DATABASE_FILE } from './sqlite.ts';

/**
 * The history in a data directory, whose node may be running.
 *
 * @param groupName the default group when undefined
 * @throws DataError; StorageError
 */
export function storedHistory(
  path: string,
  groupName: string | undefined,
  progress: Progress,
): { readonly history: TreeHistory; readonly tag: string | undefined } {
  const place = storedNode(path);
  const { directory } = place;
  if (existsSync(join(new StateDirectory(directory, undefined).path, DATABASE_FILE))) {
    throw new DataError(`${directory} holds a database: add --database`);
  }
  const group =
    groupName === undefined ? undefined : findGroup(new LogHistory(place), groupName)?.id;
  if (groupName !== undefined && group === undefined) {
    throw new DataError(`${directory} has no group ${JSON.stringify(groupName)}`);
  }
  const log = new LogHistory({ ...place, group });
  progress.begin('replaying the history', log.bytes);
  const history = new TreeHistory({ log, onSlice: (_tree, bytes) => progress.add(bytes) });
  return { history, tag: historyTag({ dataDir: directory, groupId: group }) };
}

/** @throws DataError */
export function storedNode(path: string): LogHistoryOptions {
  const fileSystem = new RealFileSystem();
  const directory = findOwnSource(path).name;
  checkIsNotInnerFolder(directory);
  const owner = findDirectoryOwner(fileSystem, directory);
  if (owner === undefined) throw new DataError(`${directory}: no Bellwether log found`);
  return { fileSystem, directory, clusterId: owner.clusterId };
}

/** The last group of that name, even if it has been removed. */
export function findGroup(log: LogHistory, name: string): GroupRecord | undefined {
  for (const base of log.bases.toReversed()) {
    const catalogue = catalogueAt(log, base);
    let record = catalogue.groups.get(name);
    for (const entries of log.entriesAfter(base)) {
      for (const { kind, data } of entries) {
        const payload = data.subarray(COMMAND_HEADER_BYTES);
        if (kind !== 'command' || !isOfCatalogue(payload)) continue;
        applyMarked(catalogue, payload);
        record = catalogue.groups.get(name) ?? record;
      }
    }
    if (record !== undefined) return record;
  }
  return undefined;
}

function catalogueAt(log: LogHistory, base: HistoryBase): Catalogue {
  const catalogue = new Catalogue();
  const reader = log.openSnapshot(base);
  const pieces: Uint8Array[] = [];
  try {
    // The first chunk belongs to the cluster runtime.
    reader?.readChunk();
    let chunk = reader?.readChunk();
    for (; chunk && isOfCatalogue(chunk); chunk = reader?.readChunk()) pieces.push(unmarked(chunk));
  } finally {
    reader?.close();
  }
  if (pieces.length === 0) return catalogue;
  const sink = catalogue.restore();
  sink.write(Buffer.concat(pieces));
  sink.end();
  return catalogue;
}
