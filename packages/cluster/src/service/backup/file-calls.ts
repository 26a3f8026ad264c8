/* The code that touches a backup makes its calls through this, so that a MountProcess can make them. */
import fs, { type Stats } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { UNFLUSHABLE } from '@bellwether/storage';

type OfPath = 'stat' | 'statfs' | 'access' | 'readdir' | 'readlink' | 'realpath.native';
type Change = 'mkdir' | 'mkdtemp' | 'rm' | 'rename' | 'link' | 'chown' | 'chmod';
type OfFile =
  'open' | 'read' | 'write' | 'writeFile' | 'ftruncate' | 'fdatasync' | 'fsync' | 'close';
export type CallName = OfPath | Change | OfFile;

export interface FileCalls {
  /**
   * Calls a function of `node:fs`, and resolves with the values that its callback gets.
   *
   * @throws ClusterError BACKUP_FAILED; system errors
   */
  call(name: CallName, ...args: readonly unknown[]): Promise<readonly unknown[]>;
  /**
   * Starts the one worker thread of the process that makes the calls, for work on the private `file`.
   * Resolves with undefined if that process is this one.
   */
  startThread?(source: string, data: unknown, file: string): Promise<AskThread | undefined>;
}

/** Posts a message, and resolves with the thread's next one. @throws as `FileCalls.call` */
export type AskThread = (message: unknown) => Promise<unknown>;

const READ_BYTES = 256 * 1024;

/** Calls in this process: for its own disks, and for commands, which serve no client. */
export const OWN_CALLS: FileCalls = {
  call: (name, ...args) =>
    new Promise((onValues, onError) => {
      const onDone = (error: Error | null, ...values: unknown[]) =>
        error ? onError(error) : onValues(values);
      const call = name === 'realpath.native' ? fs.realpath.native : fs[name];
      Reflect.apply(call, fs, [...args, onDone]);
    }),
};

/** Calls in this process that let no timer or signal handler run. */
export const BLOCKING_CALLS: FileCalls = {
  async call(name, ...args) {
    const value: unknown = Reflect.apply(fs[`${name}Sync` as 'readSync'], fs, args);
    return name === 'read' ? [value, args[1]] : [value];
  },
};

export const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? '';

/** False after a system error. @throws ClusterError BACKUP_FAILED */
export async function succeeds(calls: Promise<unknown>): Promise<boolean> {
  try {
    await calls;
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    return false;
  }
}

/** The methods of `Stats` do not reach another process. */
export type Facts = Pick<Stats, 'dev' | 'mode' | 'uid' | 'gid' | 'size' | 'mtimeMs'>;

const typeOf = ({ mode }: Facts): number => mode & fs.constants.S_IFMT;
export const isRegular = (facts: Facts): boolean => typeOf(facts) === fs.constants.S_IFREG;

/** True for a pipe or a device. */
export function isSequential(facts: Facts | undefined): boolean {
  const { S_IFIFO, S_IFCHR, S_IFSOCK } = fs.constants;
  return facts !== undefined && [S_IFIFO, S_IFCHR, S_IFSOCK].includes(typeOf(facts));
}

/** Undefined if the path does not exist. */
export async function factsOf(files: FileCalls, path: string): Promise<Facts | undefined> {
  try {
    return (await files.call('stat', path))[0] as Facts;
  } catch (error) {
    if (!['ENOENT', 'ENOTDIR'].includes(codeOf(error))) throw error;
    return undefined;
  }
}

export const mayWrite = (files: FileCalls, path: string): Promise<boolean> =>
  succeeds(files.call('access', path, fs.constants.W_OK));

/** Resolves all symbolic links in a path whose end need not exist. */
export async function targetOf(files: FileCalls, path: string): Promise<string> {
  try {
    return (await files.call('realpath.native', path))[0] as string;
  } catch (error) {
    if (codeOf(error) !== 'ENOENT' || dirname(path) === path) throw error;
  }
  const parent = await targetOf(files, dirname(path));
  const last = join(parent, basename(path));
  const link = files.call('readlink', last);
  return (await succeeds(link))
    ? targetOf(files, resolve(parent, (await link)[0] as string))
    : last;
}

/** Returns false if this user may not give a file the owner and group of `model`. */
export async function giveOwner(files: FileCalls, model: Facts, path: string): Promise<boolean> {
  const present = await factsOf(files, path);
  if (present?.uid === model.uid && present.gid === model.gid) return true;
  return await succeeds(files.call('chown', path, model.uid, model.gid));
}

export async function* chunksOf(
  files: FileCalls,
  file: string,
  size = READ_BYTES,
): AsyncGenerator<Uint8Array> {
  const [fd] = await files.call('open', file, 'r');
  try {
    for (;;) {
      const reply = await files.call('read', fd, Buffer.alloc(size), 0, size, null);
      const [length, bytes] = reply as [number, Uint8Array];
      if (length === 0) return;
      yield bytes.subarray(0, length);
    }
  } finally {
    await files.call('close', fd).catch(() => undefined);
  }
}

/** The first bytes of a file, or fewer if it is shorter. */
export async function headOf(files: FileCalls, file: string, bytes: number): Promise<Buffer> {
  const [fd] = await files.call('open', file, 'r');
  try {
    const [length, head] = await files.call('read', fd, Buffer.alloc(bytes), 0, bytes, null);
    return Buffer.from((head as Uint8Array).subarray(0, length as number));
  } finally {
    await files.call('close', fd);
  }
}

/** Windows and some network file systems cannot flush a directory. */
export async function flushDirectory(files: FileCalls, directory: string): Promise<void> {
  if (process.platform === 'win32') return;
  try {
    const [fd] = await files.call('open', directory, 'r');
    await files.call('fsync', fd).finally(() => files.call('close', fd));
  } catch (error) {
    if (!UNFLUSHABLE.has(codeOf(error))) throw error;
  }
}
