import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { exitWithoutTerminal } from '@bellwether/cluster/internal';

/** O_ACCMODE and O_WRONLY from open(2). */
const ACCESS_MODE = 3;
const WRITE_ONLY = 1;
/** SIGHUP is signal 1, the lowest bit of a mask. */
const HANGUP_MASK = 1;

/**
 * Calls `onSignal` for SIGINT, SIGTERM and SIGHUP. When a terminal closes, SIGHUP may arrive twice,
 * from the shell and from the kernel, but counts once. Under nohup it is ignored.
 *
 * @returns a function that removes the handlers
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

/** Keeps the server running when its terminal or log reader goes away. Later output is lost. */
export function ignoreClosedOutput(): void {
  exitWithoutTerminal();
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
}

/**
 * Detects whether this process runs under nohup, directly or through a script. nohup ignores
 * SIGHUP, but Node.js resets all signals at startup, so this uses other evidence: the shell's `_`
 * variable, the write-only standard input that nohup installs, and a parent that ignores SIGHUP.
 */
function outlivesTerminal(): boolean {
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
