/* Between a file on disk and its attributes in the state. */
import * as fs from 'node:fs';
import { codeOf } from '../errors.ts';
import type { Attributes } from '../state/entry.ts';

const PERMISSIONS = 0o7777;
const SET_ID = 0o6000;

/** Undefined for a socket, a pipe or a device, which are not replicated. */
export const kindOf = (stats: fs.Stats): Attributes['kind'] | undefined =>
  stats.isFile()
    ? 'file'
    : stats.isDirectory()
      ? 'directory'
      : stats.isSymbolicLink()
        ? 'symlink'
        : undefined;

export const mtimeUsOf = ({ mtimeMs }: fs.Stats): number => Math.round(mtimeMs * 1_000);

export function attributesOf(stats: fs.Stats, target = ''): Attributes {
  const { uid, gid } = stats;
  const [kind, mode] = [kindOf(stats)!, stats.mode & PERMISSIONS];
  const size = kind === 'file' ? stats.size : 0;
  return { kind, mode, uid, gid, mtimeUs: mtimeUsOf(stats), size, target };
}

/**
 * As text, because `utimes` takes a negative number for the present. Some releases of Node.js
 * truncate the time to microseconds and others keep nanoseconds. With the added eighth of a
 * microsecond, `mtimeUsOf` reads the same time back from both, in spite of rounding errors.
 */
export function secondsOf({ mtimeUs }: Pick<Attributes, 'mtimeUs'>): string {
  const whole = Math.floor(mtimeUs / 1e6);
  return `${whole + (mtimeUs - whole * 1e6 + 0.125) / 1e6}`;
}

/** Only root can give a file away, and not on every file system. */
export const canSetOwners = (): boolean => process.geteuid?.() === 0;

/** Changes only what differs. */
export function applyAttributes(descriptor: number, wanted: Attributes): void {
  let stats = fs.fstatSync(descriptor);
  if (canSetOwners() && (stats.uid !== wanted.uid || stats.gid !== wanted.gid)) {
    ifPermitted(() => fs.fchownSync(descriptor, wanted.uid, wanted.gid));
    stats = fs.fstatSync(descriptor);
  }
  const isOthers = stats.isFile() && (stats.uid !== wanted.uid || stats.gid !== wanted.gid);
  const mode = isOthers ? wanted.mode & ~SET_ID : wanted.mode;
  if ((stats.mode & PERMISSIONS) !== mode) ifPermitted(() => fs.fchmodSync(descriptor, mode));
  if (Math.abs(mtimeUsOf(stats) - wanted.mtimeUs) > 1)
    ifPermitted(() => fs.futimesSync(descriptor, stats.atime, secondsOf(wanted)));
}

/** The root of a mounted volume, for one, belongs to another user. */
export function ifPermitted(action: () => void): void {
  try {
    action();
  } catch (error) {
    if (!['EPERM', 'EINVAL', 'ENOTSUP'].includes(codeOf(error) ?? '')) throw error;
  }
}

export function writeAll(descriptor: number, bytes: Buffer, position: number): void {
  for (let done = 0; done < bytes.length;)
    done += fs.writeSync(descriptor, bytes, done, bytes.length - done, position + done);
}

/** Returns the part of `into` that the file has filled. */
export function readAt(descriptor: number, into: Buffer, position: number): Buffer {
  let length = 0;
  for (let read = 1; read > 0 && length < into.length; length += read)
    read = fs.readSync(descriptor, into, length, into.length - length, position + length);
  return length === into.length ? into : into.subarray(0, length);
}

/** True if a change from `clockMs` on, by the clock of the files, would get a later time. */
export const hasPassed = (timeMs: number, clockMs: number): boolean =>
  clockMs > timeMs + (timeMs % 1_000 === 0 ? 2_000 : 0);

/**
 * True if any further change would get a later time. Timestamps advance with the kernel's ticks, and
 * on some file systems only every second or two.
 */
export const isSettled = (timeMs: number): boolean =>
  timeMs > 0 && Date.now() - timeMs > (timeMs % 1_000 === 0 ? 2_100 : 25);
