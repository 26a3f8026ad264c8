/**
 * # The lock file
 *
 * `lock` in the directory names its holder: `<pid> <started> <boot> <descriptor> <thread>`.
 * `started` is the process's start time in clock ticks since boot, and `boot` is the kernel's boot
 * id (both from /proc, or `-`). Process ids are reused, in containers at every start, so the id
 * alone would mistake a dead holder for a live one.
 *
 * The lock is taken by linking a complete file into place, which fails if the name exists. A dead
 * process's lock is taken over: it is renamed away first, and put back if it turns out to have
 * changed hands meanwhile. A zombie counts as dead, because a container's supervisor may never reap
 * it. Without a boot id, a lock file that is older than the boot is stale.
 *
 * A worker thread may be terminated while its process lives. So the holder keeps the file open as
 * `descriptor`, which Node.js closes after the thread's last write, and a lock whose descriptor is
 * closed is stale. Other processes can see that only through /proc. `thread` distinguishes a holder
 * from the previous one, whose descriptor may have had the same number. Older releases write and
 * read only the first three fields.
 *
 * The lock guards against mistakes on one machine. Two machines, or two containers with separate
 * pid namespaces, that mount the same directory each consider the other dead.
 */
import {
  closeSync,
  fstatSync,
  linkSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { uptime } from 'node:os';
import { threadId } from 'node:worker_threads';
import { lockedError } from './errors.ts';
import { idOfPath } from './file-ids.ts';
import { PRIVATE_FILE } from './private-modes.ts';

/** The system calls that the lock needs. Injected in tests. */
export interface ProcessTable {
  readonly ownPid: number;
  readonly bootId: string;
  /** Boot time, in ms since 1970. */
  bootedMs?(): number;
  /** Start time of a live process, or '-' if unknown. Undefined for a dead process or a zombie. */
  startedAt(pid: number): string | undefined;
  /** True if a live process no longer has `path` open as `descriptor`; false if unknown. */
  hasClosed(pid: number, descriptor: number, path: string): boolean;
}

export const SYSTEM_PROCESSES: ProcessTable = {
  ownPid: process.pid,
  bootId: readOr('/proc/sys/kernel/random/boot_id', '-').trim(),
  bootedMs: () => Date.now() - uptime() * 1_000,
  startedAt,
  hasClosed,
};

const ATTEMPTS_MAX = 10;
/** Uptime and file times may be rounded to seconds. */
const BOOT_SLACK_MS = 3_000;
/** Positions of fields in /proc/PID/stat, after the name. */
const [STATE, THREADS, START] = [0, 17, 19];
/** States of a zombie, and of a process that is being removed. */
const ENDED: ReadonlySet<string> = new Set(['Z', 'X', 'x']);

/** Takes `<directory>/lock` for this thread, and returns the release function. Throws `locked`. */
export function lockDirectory(directory: string, processes = SYSTEM_PROCESSES): () => void {
  return lockFile(`${directory}/lock`, processes);
}

/** Like `lockDirectory`, for a lock file with another name. */
export function lockFile(path: string, processes = SYSTEM_PROCESSES): () => void {
  const { ownPid, bootId } = processes;
  const own = `${path}.${ownPid}.${threadId}.own`;
  const descriptor = openSync(own, 'w', PRIVATE_FILE.mode);
  try {
    const started = processes.startedAt(ownPid) ?? '-';
    writeFileSync(descriptor, `${ownPid} ${started} ${bootId} ${descriptor} ${threadId}\n`);
    putInPlace(own, path, processes);
  } catch (error) {
    closeSync(descriptor);
    throw error;
  } finally {
    rmSync(own, { force: true });
  }
  const id = idOfPath(path);
  let isHeld = true;
  return () => {
    if (!isHeld) return;
    isHeld = false;
    try {
      // The file may have been deleted, and the lock taken again.
      if (idOfPath(path) === id) rmSync(path, { force: true });
    } catch {
      // As on a disk that has turned read-only. Closing the descriptor makes the file stale.
    }
    closeSync(descriptor);
  };
}

/** The id of the process that holds the lock, if any. Writes nothing. */
export function lockHolder(directory: string, processes = SYSTEM_PROCESSES): number | undefined {
  const path = `${directory}/lock`;
  const holder = readHolder(path);
  return isInForce(holder, path, processes) ? Number.parseInt(holder, 10) : undefined;
}

const isInForce = (holder: string, path: string, processes: ProcessTable): boolean =>
  holder !== '' && isAlive(holder, path, processes) && !isBeforeBoot(path, processes);

function putInPlace(own: string, path: string, processes: ProcessTable): void {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
    if (linkedAs(own, path)) return;
    const holder = readHolder(path);
    if (isInForce(holder, path, processes)) {
      const [pid] = holder.split(' ');
      const hint = Number(pid) === processes.ownPid ? ' (another node in this process)' : '';
      throw lockedError(path, `process ${pid}${hint}`);
    }
    removeStale(path, holder, processes.ownPid);
  }
  throw lockedError(path, 'processes that keep taking it');
}

function linkedAs(own: string, path: string): boolean {
  try {
    linkSync(own, path);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  }
}

/** Removes the dead holder's file, unless it has been replaced meanwhile. */
function removeStale(path: string, holder: string, ownPid: number): void {
  const stale = `${path}.${ownPid}.${threadId}.stale`;
  try {
    renameSync(path, stale);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return;
    throw error;
  }
  if (readOr(stale, '') !== holder) linkedAs(stale, path);
  rmSync(stale, { force: true });
}

function isAlive(holder: string, path: string, processes: ProcessTable): boolean {
  const [pid, started, boot, descriptor] = holder.trim().split(' ');
  if (boot !== processes.bootId) return false;
  const now = processes.startedAt(Number(pid));
  if (now === undefined || (now !== started && now !== '-' && started !== '-')) return false;
  return descriptor === undefined || !processes.hasClosed(Number(pid), Number(descriptor), path);
}

function hasClosed(pid: number, descriptor: number, path: string): boolean {
  const descriptors = `/proc/${pid}/fd`;
  const options = { bigint: true, throwIfNoEntry: false } as const;
  try {
    const isOwn = pid === process.pid;
    const open = isOwn
      ? fstatSync(descriptor, { bigint: true })
      : statSync(`${descriptors}/${descriptor}`, options);
    const file = statSync(path, options);
    if (open !== undefined) return open.ino !== file?.ino || open.dev !== file.dev;
    // A process that is being killed lists no descriptors, while its threads may still write.
    return readdirSync(descriptors).length > 0;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EBADF';
  }
}

/** A lock that this user may not read is not stale. @throws system errors */
function readHolder(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return '';
    throw error;
  }
}

function isBeforeBoot(path: string, processes: ProcessTable): boolean {
  if (processes.bootId !== '-') return false;
  const writtenMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Infinity;
  return writtenMs < (processes.bootedMs?.() ?? -Infinity) - BOOT_SLACK_MS;
}

function startedAt(pid: number): string | undefined {
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') return undefined;
  }
  return startIn(readOr(`/proc/${pid}/stat`, ''));
}

/**
 * Parses the start time from a process's `stat` file (proc(5)), or '-' if there is none. Returns
 * undefined for a zombie. A killed process looks like one as soon as its first thread is gone,
 * while another may still be writing to disk, so it counts only when that is its last thread.
 */
export function startIn(stat: string): string | undefined {
  // The name in parentheses may contain any character.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const hasEnded = ENDED.has(fields[STATE] ?? '') && Number(fields[THREADS]) <= 1;
  return hasEnded ? undefined : (fields[START] ?? '-');
}

function readOr(path: string, otherwise: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return otherwise;
  }
}
