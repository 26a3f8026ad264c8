import { rmSync } from 'node:fs';
import { ClusterError } from '@bellwether/cluster/internal';
import { StorageError } from '@bellwether/storage';
import { ZookeeperFileError } from '@bellwether/zookeeper-files';
import { DataError } from '../common/data-error.ts';
import { describeFileError } from '../common/file-errors.ts';
import { UserError } from '../common/user-error.ts';

/** Converts errors that the user can fix into UserErrors, and rethrows all others. */
export async function withFileErrors<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    const isKnown = [DataError, ZookeeperFileError, StorageError, ClusterError].some(
      (each) => error instanceof each,
    );
    if (isKnown) throw new UserError((error as Error).message);
    const { path, syscall } = error as NodeJS.ErrnoException;
    if (syscall === undefined) throw error;
    throw new UserError(`${path === undefined ? '' : `${path}: `}${describeFileError(error)}`);
  }
}

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** On a signal, removes the unfinished output at `paths` before the process exits. */
export async function removingOnSignal<T>(
  paths: string | readonly string[] | undefined,
  work: () => Promise<T>,
): Promise<T> {
  const onSignal = (signal: NodeJS.Signals): void => {
    for (const path of [paths ?? []].flat()) rmSync(path, { recursive: true, force: true });
    process.kill(process.pid, signal);
  };
  for (const signal of SIGNALS) process.once(signal, onSignal);
  try {
    return await work();
  } finally {
    for (const signal of SIGNALS) process.off(signal, onSignal);
  }
}
