import { dirname } from 'node:path';
import type { FileSystem } from './file-system.ts';

/**
 * Creates a directory and its missing parents, and makes them durable: a power cut that loses a
 * directory loses all files below it. Existing parents are flushed too, because their creator may
 * not have done so.
 */
export function makeDurableDirectory(fileSystem: FileSystem, path: string): void {
  fileSystem.makeDirectory(path);
  let below = path;
  for (let above = dirname(below); above !== below; above = dirname(below)) {
    fileSystem.syncDirectory(above);
    below = above;
  }
}
