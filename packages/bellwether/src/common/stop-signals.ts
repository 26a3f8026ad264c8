import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { exitWithoutTerminal } from '@bellwether/cluster/internal';

/**
 * The part of the flags of open(2) that says how a file was opened, and its value for writing only.
 */
const ACCESS_MODE = 3;
const WRITE_ONLY = 1;
/** SIGHUP is signal 1, the lowest bit of a mask. */
const HANGUP_MASK = 1;

/**
 * Calls `onSignal` for each signal that asks a process to end: SIGINT, SIGTERM, and SIGHUP, which
 * comes when the terminal goes. That one may come twice, from the shell and from the kernel, and
 * counts once. A process that was started with nohup takes no notice of it.
 *
 * @returns ends that
 */
export function onStopSignals(onSignal: (signal: NodeJS.Signals) => void): () => void {
  let staysOnHangup = outlivesTerminal();
  const onHangup = (signal: NodeJS.Signals): void => {
    if (staysOnHangup) return;
    staysOnHangup = true;
    onSignal(signal);
  };
  process.on('SIGINT', onSignal).on('SIGTERM', onSignal).on('SIGHUP', onHangup);
  return () =>
    void process.off('SIGINT', onSignal).off('SIGTERM', onSignal).off('SIGHUP', onHangup);
}

/**
 * A terminal or a reader of the log that is gone is no reason for a server to end: what it says
 * then is lost.
 */
export function outliveReaders(): void {
  exitWithoutTerminal();
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
}

/**
 * Whether this process was started with nohup, or by a script that was. nohup has SIGHUP ignored,
 * but Node.js sets all signals back when it starts. So it is told by what else there is: the shell
 * names the program that it started, nohup puts something unreadable in the place of a terminal,
 * and a script ignores SIGHUP too.
 */
function outlivesTerminal(): boolean {
  if (basename(process.env['_'] ?? '') === 'nohup') return true;
  const inputFlags = valueIn('/proc/self/fdinfo/0', /^flags:\s*(\d+)/m, 8);
  if ((inputFlags & ACCESS_MODE) === WRITE_ONLY) return true;
  // The mask has 16 hexadecimal digits, and the last ones are enough.
  const ignoredByParent = valueIn(`/proc/${process.ppid}/status`, /^SigIgn:.*(\w{4})$/m, 16);
  return (ignoredByParent & HANGUP_MASK) !== 0;
}

/** 0 where there is no such file, as on systems other than Linux. */
function valueIn(file: string, pattern: RegExp, radix: number): number {
  try {
    return parseInt(pattern.exec(readFileSync(file, 'utf8'))?.[1] ?? '0', radix);
  } catch {
    return 0;
  }
}
