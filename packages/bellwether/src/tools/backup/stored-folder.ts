/* Finds the folder of `bellwether run --data` in a replica's state directory. It may be running. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { ifReadable, StateDirectory } from '@bellwether/cluster/internal';
import { LogHistory, type LogHistoryOptions } from '@bellwether/storage';
import { DataError } from '../../common/data-error.ts';
import { shellWord } from '../../common/printed-commands.ts';
import { OWN_SUBDIRECTORY } from '../migrate/sources.ts';
import { type DurableHistory, openDurableHistory } from './durable-history.ts';
import { loadFolder } from './folder.ts';
import { findGroup, storedNode } from './stored-history.ts';

export const FOLDER_PAGE = 'docs/operating/folder-backups.md';

/** Undefined if the replica has no folder. @throws DataError; StorageError */
export async function folderIn(path: string): Promise<LogHistoryOptions | undefined> {
  const place = storedNode(path);
  const { FOLDER_GROUP } = await loadFolder();
  const record = findGroup(new LogHistory(place), FOLDER_GROUP);
  return record?.kind === 'folder' ? { ...place, group: record.id } : undefined;
}

/** @throws DataError; StorageError */
export async function storedFolder(path: string): Promise<LogHistoryOptions> {
  // That is where the replicas are, if `path` is the StateDirectory of a systemd unit.
  const place = (await onlyFolderBelow(join(path, OWN_SUBDIRECTORY))) ?? (await folderIn(path));
  if (place !== undefined) return place;
  throw new DataError(`${path} has no folder: only "bellwether run --data" keeps one`);
}

/** Searches the subdirectories of `home`. @throws DataError if several have a folder */
export async function onlyFolderBelow(home: string): Promise<LogHistoryOptions | undefined> {
  const places: LogHistoryOptions[] = [];
  for (const name of ifReadable(() => readdirSync(home).sort()) ?? []) {
    const place = await folderIn(join(home, name)).catch(() => undefined);
    if (place !== undefined) places.push(place);
  }
  if (places.length <= 1) return places[0];
  const choice = places.map(({ directory }) => `--from ${shellWord(directory)}`).join(' or ');
  throw new DataError(`several replicas keep their state in ${home}: choose one with ${choice}`);
}

/** @throws as `openDurableHistory` */
export async function openFolderHistory(
  place: LogHistoryOptions,
  backups: string | undefined,
): Promise<DurableHistory> {
  const { appliedIndexOf } = await loadFolder();
  const { path } = new StateDirectory(place.directory, place.group);
  // The log records a commit only with the next write.
  const index = ifReadable(() => appliedIndexOf(path));
  return await openDurableHistory(
    { ...place, applied: { index: index ?? 0 } },
    { backups, presentIndex: index, page: FOLDER_PAGE },
  );
}
