import { whileLocked } from './deferred-log.ts';
import { listRetired } from './history/history-files.ts';
import { DISK_FILE, IDENTITY_FILE, PEER_DISKS_FILE, writeIdentity } from './identity-file.ts';
import type { Identity } from './identity-file.ts';
import { setAside, type AsidePlace } from './set-aside.ts';

const FILES_OF_HISTORY = new Set([DISK_FILE, PEER_DISKS_FILE, IDENTITY_FILE]);

/**
 * Turns the directories of a stopped node without named groups into those of an empty member of
 * another history. The identity changes last, so a crash never pairs it with the old log.
 *
 * @param next undefined for a history without an identity
 * @returns the directory of the old log
 * @throws StorageError `locked`; system errors
 */
export function abandonHistory(
  given: Omit<AsidePlace, 'folder'>,
  next: Identity | undefined,
  nowMs: number,
): string {
  const place = { ...given, folder: '' };
  const { fileSystem, directory, logDirectory = directory } = place;
  return whileLocked(place, () => {
    for (const { path } of listRetired(fileSystem, [directory, logDirectory])) {
      fileSystem.remove(path);
    }
    const aside = setAside(place, nowMs);
    for (const name of fileSystem.list(directory)) {
      if (FILES_OF_HISTORY.has(name)) fileSystem.remove(`${directory}/${name}`);
    }
    fileSystem.syncDirectory(directory);
    if (next !== undefined) writeIdentity(fileSystem, directory, next);
    return aside;
  });
}
