/*
 * SIGHUP has two meanings. For a process on a terminal, the terminal has closed. For any other, its
 * logs have been rotated. This file imports little, so that it is loaded early in a start.
 */
import { closeSync, constants, openSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { isatty } from 'node:tty';
import { prepareReopening } from './log/reopen.ts';

/** O_ACCMODE and O_WRONLY from open(2). */
const ACCESS_MODE = 3;
const WRITE_ONLY = 1;
/** SIGHUP is signal 1, the lowest bit of a mask. */
const HANGUP_MASK = 1;
const TERMINAL_CHECK_MS = 1_000;

const listeners = new Set<() => void>();
let isHandled = false;

/**
 * From now on, SIGHUP reopens the logs, unless it reports a closed terminal. That ends the process
 * as usual, or calls the listeners of `onTerminalClosed`. Idempotent.
 */
export function handleHangups(): void {
  if (isHandled) return;
  isHandled = true;
  let hasClosed = false;
  const onHangup = (): void => {
    // It may arrive twice, from the shell and from the kernel.
    if (hasClosed) return;
    if (!isFromTerminal()) return reopenLogs();
    hasClosed = true;
    if (listeners.size === 0) process.off('SIGHUP', onHangup).kill(process.pid, 'SIGHUP');
    for (const listener of listeners) listener();
  };
  process.on('SIGHUP', onHangup);
  const reopenLogs = prepareReopening();
  const isFromTerminal = watchTerminal();
}

/** @returns a function that removes the listener */
export function onTerminalClosed(listener: () => void): () => void {
  handleHangups();
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/**
 * A terminal is already gone when its SIGHUP arrives. One that has been gone for a whole interval
 * has sent none, as after `disown` or an init script, and later signals are not from it.
 */
function watchTerminal(): () => boolean {
  if (process.platform === 'win32') return () => true;
  if (!hasTerminal() || isUnderNohup()) return () => false;
  let misses = 0;
  const timer = setInterval(() => {
    misses = hasTerminal() ? 0 : misses + 1;
    if (misses === 2) clearInterval(timer);
  }, TERMINAL_CHECK_MS).unref();
  return () => misses < 2;
}

/** A process keeps its controlling terminal when all its streams are redirected. */
function hasTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', constants.O_RDONLY | constants.O_NONBLOCK));
    return true;
  } catch {
    return [0, 1, 2].some(isatty);
  }
}

/**
 * Detects whether this process runs under nohup, directly or through a script. nohup ignores
 * SIGHUP, but Node.js resets all signals at startup, so this uses other evidence: the shell's `_`
 * variable, the write-only standard input that nohup installs, and a parent that ignores SIGHUP.
 */
function isUnderNohup(): boolean {
  if (basename(process.env['_'] ?? '') === 'nohup') return true;
  const inputFlags = valueIn('/proc/self/fdinfo/0', /^flags:\s*(\d+)/m, 8);
  if ((inputFlags & ACCESS_MODE) === WRITE_ONLY) return true;
  // The mask has 16 hexadecimal digits, and the last ones are enough.
  const ignoredByParent = valueIn(`/proc/${process.ppid}/status`, /^SigIgn:.*(\w{4})$/m, 16);
  return (ignoredByParent & HANGUP_MASK) !== 0;
}

/** Returns 0 if the file does not exist, as on systems other than Linux. */
function valueIn(file: string, pattern: RegExp, radix: number): number {
  try {
    return parseInt(pattern.exec(readFileSync(file, 'utf8'))?.[1] ?? '0', radix);
  } catch {
    return 0;
  }
}
