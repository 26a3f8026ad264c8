/* A path that the user names may be a link, a pipe, a mount point, or prepared for another user. */
import { chmodSync, chownSync, existsSync, fstatSync, lstatSync, readlinkSync } from 'node:fs';
import { realpathSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';

/** In place of a file: standard input or output. */
export const STANDARD_STREAM = '-';

/** The bits of a mode that give other users no access. */
export const OWNER_AND_GROUP = 0o770;

/** Whether a path, such as `/dev/stdout`, leads to what this process has open as `fd`. */
export function isOpenAs(path: string, fd: 0 | 1 | 2): boolean {
  try {
    const [named, open] = [statSync(path, { bigint: true }), fstatSync(fd, { bigint: true })];
    return named.ino !== 0n && named.ino === open.ino && named.dev === open.dev;
  } catch {
    return false;
  }
}

export const isStandardOutput = (path: string): boolean =>
  path === STANDARD_STREAM || isOpenAs(path, 1);

/** Whether a path is a pipe or a device, which is read or written once, in order. */
export function isStream(path: string): boolean {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats !== undefined && (stats.isFIFO() || stats.isCharacterDevice() || stats.isSocket());
}

/**
 * The absolute path that is left after following all links; its end need not exist. A rename onto
 * it keeps the links.
 *
 * @throws the system's error, such as ELOOP
 */
export function followLinks(path: string): string {
  try {
    return realpathSync.native(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || dirname(path) === path) throw error;
  }
  const parent = followLinks(dirname(path));
  const last = join(parent, basename(path));
  const isLink = lstatSync(last, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  return isLink ? followLinks(resolve(parent, readlinkSync(last))) : last;
}

/** Gives `path` the owner and group of `model`; false if this user may not. */
export function copyOwner(model: string, path: string): boolean {
  const [{ uid, gid }, present] = [statSync(model), statSync(path)];
  try {
    if (present.uid !== uid || present.gid !== gid) chownSync(path, uid, gid);
    return true;
  } catch {
    return false;
  }
}

/**
 * Renames `from` over the existing `file`, and keeps its owner and the bits of its mode in `mask`.
 * Returns false for a file that has to be written into: a mount point, or another user's.
 */
export function renameOver(from: string, file: string, mask: number): boolean {
  if (!copyOwner(file, from)) return false;
  try {
    chmodSync(from, statSync(file).mode & mask);
    renameSync(from, file);
    return true;
  } catch {
    return false;
  }
}

/**
 * Writes a small file through any links. Where possible, a reader finds the old content or the new.
 *
 * @param mode of a new file; an existing one keeps its group's access too
 * @throws the system's error
 */
export function writeUserFile(path: string, text: string, mode: number): void {
  if (isStream(path)) return writeFileSync(path, text);
  const file = followLinks(path);
  const part = `${file}.${process.pid}.new`;
  try {
    writeFileSync(part, text, { mode, flag: 'wx' });
    if (!existsSync(file)) renameSync(part, file);
    else if (!renameOver(part, file, mode | OWNER_AND_GROUP)) writeFileSync(file, text);
  } finally {
    rmSync(part, { force: true });
  }
}
