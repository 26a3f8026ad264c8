import { realTime } from '@bellwether/basics';
import { OWN_CALLS } from '@bellwether/cluster/internal';
import { UPKEEP_LIMITS } from './limits.ts';

/**
 * Flushes files while SQLite writes them, and after `work` has succeeded. SQLite's one flush at the
 * end would occupy the disk for long enough to delay those of the log.
 *
 * @param paths they need not exist. The process loses its locks on them, so never a shared database
 * @throws the error of any flush, because the system may not report it again
 */
export async function whileFlushing(
  paths: readonly string[],
  work: () => Promise<void>,
  files = OWN_CALLS,
): Promise<void> {
  let flushing: Promise<void> | undefined;
  const timer = realTime.setInterval(() => {
    if (flushing !== undefined) return;
    flushing = flush(paths, files);
    flushing.then(
      () => (flushing = undefined),
      () => undefined,
    );
  }, UPKEEP_LIMITS.flushGapMs);
  try {
    await work();
  } finally {
    realTime.clearTimeout(timer);
    await Promise.allSettled([flushing]);
  }
  await flushing;
  await flush(paths, files);
}

/** Uses descriptors of its own, so that a failure is also reported to the files' other users. */
export async function flush(paths: readonly string[], files = OWN_CALLS): Promise<void> {
  for (const path of paths) {
    try {
      const [fd] = await files.call('open', path, 'r+');
      await files.call('fdatasync', fd).finally(() => files.call('close', fd));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }
}
