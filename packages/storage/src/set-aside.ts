import type { FileSystem } from './file-system.ts';
import { makeDurableDirectory } from './make-directory.ts';

export const DAMAGED_FOLDER = 'damaged';

/** `20261226T193000Z` */
const stampOf = (nowMs: number): string => new Date(nowMs).toISOString().replace(/[-:]|\.\d+/g, '');

/** Makes `<directory>/damaged/<UTC time>`, with a later time if that has files, and returns it. */
export function asideDirectory(fileSystem: FileSystem, directory: string, nowMs: number): string {
  for (let atMs = nowMs; ; atMs += 1000) {
    const path = `${directory}/${DAMAGED_FOLDER}/${stampOf(atMs)}`;
    if (fileSystem.list(path).length > 0) continue;
    makeDurableDirectory(fileSystem, path);
    return path;
  }
}
