/* Reopens the log files of this process, after a program such as logrotate has moved them. */
import { closeSync, fstatSync, openSync, readlinkSync, statSync } from 'node:fs';
import { inspect } from 'node:util';

/** Returns false if its file cannot be reopened, which it reports itself. */
type Listener = () => boolean | void;

/**
 * @param failures for each standard stream that stays on its previous file, the system's error
 * @param isComplete true if all files have been reopened, those of the listeners too
 */
type Reporter = (failures: readonly unknown[], isComplete: boolean) => void;

const listeners = new Set<Listener>();
const reporters = new Set<Reporter>();

/**
 * The listener reopens a further file, synchronously.
 *
 * @returns a function that removes the listener
 */
export function onReopenLogs(listener: Listener): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/**
 * Calls `reporter` after all listeners, so that whoever reads its report finds the new files.
 *
 * @returns a function that removes it
 */
export function afterReopenLogs(reporter: Reporter): () => void {
  reporters.add(reporter);
  return () => void reporters.delete(reporter);
}

/** True if `path` still leads to the file that is open as `fd`. */
export function isStillAt(path: string, fd: number): boolean {
  const named = statSync(path, { bigint: true, throwIfNoEntry: false });
  const open = fstatSync(fd, { bigint: true });
  return named?.ino === open.ino && named.dev === open.dev;
}

/**
 * Remembers the files to which standard output and standard error are redirected. Call it before
 * they can be moved.
 *
 * @returns a function that reopens them, and then calls the listeners and the reporters
 */
export function prepareReopening(): () => void {
  const outputs = (['stdout', 'stderr'] as const).flatMap((name, at) => {
    const path = pathOf(at + 1);
    return path === undefined ? [] : [{ name, path }];
  });
  // Node.js prints this to the original descriptor.
  process.on('uncaughtExceptionMonitor', (error) => {
    if (process.stderr.fd !== 2) process.stderr.write(`${inspect(error)}\n`);
  });
  return () => {
    const failures: unknown[] = [];
    for (const { name, path } of outputs) {
      try {
        reopen(process[name], path);
      } catch (error) {
        failures.push(error);
      }
    }
    const results = Array.from(listeners, (listener) => listener());
    const isComplete = failures.length === 0 && !results.includes(false);
    for (const reporter of reporters) reporter(failures, isComplete);
  };
}

/** Undefined unless it is a regular file, and on systems other than Linux. */
function pathOf(fd: number): string | undefined {
  try {
    const path = readlinkSync(`/proc/self/fd/${fd}`);
    return fstatSync(fd).isFile() && !path.endsWith(' (deleted)') ? path : undefined;
  } catch {
    return undefined;
  }
}

/**
 * A standard stream on a file writes synchronously to its `fd`. Descriptors 1 and 2 stay open:
 * Node.js has no dup2, and another thread could get a closed one for a data file.
 */
function reopen(stream: { fd: number }, path: string): void {
  const previous = stream.fd;
  if (isStillAt(path, previous)) return;
  stream.fd = openSync(path, 'a', fstatSync(previous).mode & 0o777);
  if (previous > 2) closeSync(previous);
}
