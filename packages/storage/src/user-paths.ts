/*
 * Helpers for paths from the user, which may be links, pipes, mount points, or files prepared for
 * another user.
 */
import { chmodSync, chownSync, existsSync, fstatSync, lstatSync, readlinkSync } from 'node:fs';
import { realpathSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';

/** The file name that stands for standard input or output. */
export const STANDARD_STREAM = '-';

/** The mode bits that give other users no access. */
export const OWNER_AND_GROUP = 0o770;

/** True if a path, such as `/dev/stdout`, refers to the file that this process has open as `fd`. */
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

/** True if a path is a pipe or a device, which can only be read or written sequentially. */
export function isStream(path: string): boolean {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats !== undefined && (stats.isFIFO() || stats.isCharacterDevice() || stats.isSocket());
}

/**
 * Resolves all symbolic links in a path whose end need not exist. A rename onto the result keeps
 * the links.
 *
 * @throws system errors, such as ELOOP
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

/** Gives `path` the owner and group of `model`. Returns false if this user may not. */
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
 * Renames `from` over the existing `file`, keeping its owner and the mode bits in `mask`. Returns
 * false for a file that must be written in place: a mount point, or another user's.
 */
function renameOver(from: string, file: string, mask: number): boolean {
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
 * Writes a small file through any links, atomically if possible.
 *
 * @param mode for a new file; an existing one also keeps its group's access
 * @throws system errors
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
