/**
 * # The lock file
 *
 * `lock` in the directory names the process that has it open: `<pid> <started> <boot>`, where
 * `started` is the process's start time in clock ticks since boot and `boot` the kernel's boot id
 * (both from /proc, `-` where there is none). Process ids are used again, in containers at every
 * start, so the id alone would take a dead holder for a living one. It is made by linking a
 * complete file into place, which fails when the name exists. The lock of a process that is gone is
 * taken over: it is renamed away first, and put back if it turns out to be somebody else's
 * meanwhile. A zombie counts as gone, because a supervisor in a container may never reap it.
 * Where there is no boot id, a lock file that is older than the boot is stale.
 *
 * It protects against a mistake on one machine. Two machines, or two containers with process ids of
 * their own, that mount the same directory are not told from each other's dead.
 */
import { linkSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { uptime } from 'node:os';
import { lockedError } from './errors.ts';
import { PRIVATE_FILE } from './private-modes.ts';

/** What the lock asks of the system; injected in tests. */
export interface ProcessTable {
  readonly ownPid: number;
  readonly bootId: string;
  /** When the machine was booted, ms since 1970. */
  bootedMs?(): number;
  /**
   * Start time of a living process, '-' if it can't be known; undefined when there is none, or a
   * zombie.
   */
  startedAt(pid: number): string | undefined;
}

export const SYSTEM_PROCESSES: ProcessTable = {
  ownPid: process.pid,
  bootId: readOr('/proc/sys/kernel/random/boot_id', '-').trim(),
  bootedMs: () => Date.now() - uptime() * 1_000,
  startedAt,
};

const ATTEMPTS_MAX = 10;
/** Uptime and the times of files may be rounded to seconds. */
const BOOT_SLACK_MS = 3_000;
/** Places of fields in /proc/PID/stat, behind the name. */
const [STATE, THREADS, START] = [0, 17, 19];
/** States of a zombie, and of a process that is being removed. */
const ENDED: ReadonlySet<string> = new Set(['Z', 'X', 'x']);

/** Takes the lock file `<directory>/lock`; returns how to release it. Throws `locked`. */
export function lockDirectory(directory: string, processes = SYSTEM_PROCESSES): () => void {
  const path = `${directory}/lock`;
  const { ownPid, bootId } = processes;
  const content = `${ownPid} ${processes.startedAt(ownPid) ?? '-'} ${bootId}\n`;
  const own = `${path}.${ownPid}.own`;
  writeFileSync(own, content, PRIVATE_FILE);
  try {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
      if (linkedAs(own, path)) return () => rmSync(path, { force: true });
      const holder = readHolder(path);
      if (holder !== '' && isAlive(holder, processes) && !isBeforeBoot(path, processes)) {
        throw lockedError(path, `process ${holder.split(' ')[0]}`);
      }
      putAway(path, holder, ownPid);
    }
    throw lockedError(path, 'processes that take it again and again');
  } finally {
    rmSync(own, { force: true });
  }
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

/** Removes the dead holder's file, unless it is another one by now. */
function putAway(path: string, holder: string, ownPid: number): void {
  const stale = `${path}.${ownPid}.stale`;
  try {
    renameSync(path, stale);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return;
    throw error;
  }
  if (readOr(stale, '') !== holder) linkedAs(stale, path);
  rmSync(stale, { force: true });
}

function isAlive(holder: string, processes: ProcessTable): boolean {
  const [pid, started, boot] = holder.trim().split(' ');
  if (boot !== processes.bootId) return false;
  const now = processes.startedAt(Number(pid));
  return now !== undefined && (now === started || now === '-' || started === '-');
}

/** A lock that this user may not read is not a stale one. @throws the system's error */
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
 * The start time in a process's `stat` file (proc(5)), '-' without one; undefined when it has ended
 * and only waits for its parent. One that is killed looks like that as soon as its first thread is
 * gone, while another may still be writing to the disk: it has ended when that is its last thread.
 */
export function startIn(stat: string): string | undefined {
  // The name in parentheses may hold anything.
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
