import { rmSync } from 'node:fs';
import { ClusterError } from '@bellwether/cluster/internal';
import { StorageError } from '@bellwether/storage';
import { ZookeeperFileError } from '@bellwether/zookeeper-files';
import { DataError } from '../common/data-error.ts';
import { describeFileError } from '../common/file-errors.ts';
import { UserError } from '../common/user-error.ts';

/** What a person can do something about becomes a UserError; all else is thrown on. */
export async function explainingFiles<T>(work: () => Promise<T>): Promise<T> {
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

/** A signal ends the command as always, after what `work` has begun at `paths` is removed. */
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
