/* Finds a database or state machine in a replica's data directory. The replica may be running. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  APPLICATION_FILE,
  Catalogue,
  EmbeddedReplayer,
  type GroupRecord,
  snapshotChunks,
} from '@bellwether/cluster/internal';
import { LogHistory, type LogHistoryOptions } from '@bellwether/storage';
import { DataError } from '../../common/data-error.ts';
import { findGroup, storedNode } from './stored-history.ts';

/** @param name undefined for a standalone one. @throws DataError; StorageError */
export function storedGroup(path: string, name: string | undefined): LogHistoryOptions {
  const place = storedNode(path);
  const { directory } = place;
  if (!existsSync(join(directory, 'groups'))) {
    if (name === undefined) return place;
    throw new DataError(`${directory} has no named databases or groups: leave out the name`);
  }
  if (name === undefined)
    throw new DataError(`${directory} has named databases or groups: use --database NAME`);
  const find = existsSync(join(directory, APPLICATION_FILE)) ? findGroup : findGroupOfHost;
  const group = find(new LogHistory(place), name)?.id;
  if (group !== undefined) return { ...place, group };
  throw new DataError(`${directory} has no database or group ${JSON.stringify(name)}`);
}

function findGroupOfHost(log: LogHistory, name: string): GroupRecord | undefined {
  const base = log.bases.at(-1);
  if (base === undefined) return undefined;
  const catalogue = new Catalogue();
  const replayer = new EmbeddedReplayer(null, catalogue);
  if (base.file !== undefined) replayer.restore(snapshotChunks(log, base), base.index);
  for (const entries of log.entriesAfter(base)) for (const entry of entries) replayer.apply(entry);
  return catalogue.groups.get(name);
}
