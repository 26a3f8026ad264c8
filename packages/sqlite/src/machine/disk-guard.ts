import { statfsSync } from 'node:fs';
import { realTime } from '@bellwether/basics';
import { SqlError } from '../errors.ts';
import { systemTemporaryDirectory } from '../files/temporary-files.ts';

const CHECK_MS = 100;
/** A statement that is not committed yet must leave this share of the space that was free. */
const FREE_SHARE_MIN = 0.2;

export const diskTooFull = (): SqlError =>
  new SqlError(
    'SQLITE_FULL',
    "the statement was stopped, and changed nothing, because it would fill this replica's disk: " +
      'check its joins, or split it',
  );

/**
 * Calls `onFull` if space runs low before the statement ends. A rehearsal writes temporary files, and
 * to the WAL of `file`, which shares its disk with the log.
 */
export function watchDisks<T>(file: string, statement: Promise<T>, onFull: () => void): Promise<T> {
  let first: number[] | undefined;
  const check = (): void => {
    const free = [file, systemTemporaryDirectory() ?? file].map(freeBytesAt);
    if ((first ??= free).some((bytes, at) => free[at]! < FREE_SHARE_MIN * bytes)) onFull();
  };
  const timer = realTime.setInterval(check, CHECK_MS);
  return statement.finally(() => realTime.clearTimeout(timer));
}

/** NaN for a lost file, which the node notices itself. */
function freeBytesAt(path: string): number {
  try {
    const { bavail, bsize } = statfsSync(path);
    return bavail * bsize;
  } catch {
    return Number.NaN;
  }
}
