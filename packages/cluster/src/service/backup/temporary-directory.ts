/* In a container, the system's temporary directory may be read-only, missing or small. */
import { accessSync, constants, existsSync, statfsSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, resolve } from 'node:path';

/** Returns the system's temporary directory, unless `other` is the better place. */
export function temporaryDirectoryOr(other: string | undefined): string {
  return other === undefined || hasRoomLike(tmpdir(), other) ? tmpdir() : other;
}

/** True if `directory` is writable, with as much free space as `other`, which need not exist. */
export function hasRoomLike(directory: string, other: string): boolean {
  if (!isWritable(directory)) return false;
  let existing = resolve(other);
  while (!existsSync(existing) && existing !== dirname(existing)) existing = dirname(existing);
  if (statSync(directory).dev === statSync(existing).dev) return true;
  return freeBytes(directory) >= freeBytes(existing);
}

export function isWritable(directory: string): boolean {
  try {
    accessSync(directory, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

export function freeBytes(directory: string): number {
  const { bavail, bsize } = statfsSync(directory);
  return bavail * bsize;
}
