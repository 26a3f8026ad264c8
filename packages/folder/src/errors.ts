import { isDiskFull as hasNoRoom, isOutOfDescriptors } from '@bellwether/cluster/internal';

const PATH_BYTES_MAX = 4_096;

/** Something in a folder or on its machine prevents replication. The message has the remedy. */
export class FolderError extends Error {
  override readonly name = 'FolderError';
}

export const codeOf = (error: unknown): string | undefined =>
  (error as NodeJS.ErrnoException | undefined)?.code;

/** An operation that has failed for lack of room or descriptors has had no effect, and may work later. */
export const isShortage: (error: unknown) => boolean = hasNoRoom;

export const isDiskFull = (error: unknown): boolean =>
  isShortage(error) && !isOutOfDescriptors(error);

/** Returns undefined if the file is gone, or it or one of its folders has become something else. */
export function unlessGone<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'ELOOP', 'ENXIO'].includes(codeOf(error) ?? '')) return undefined;
    // No file has such a name, which may be a long one with SQLite's suffix.
    const { path = '' } = error as NodeJS.ErrnoException;
    if (codeOf(error) === 'ENAMETOOLONG' && Buffer.byteLength(path) < PATH_BYTES_MAX)
      return undefined;
    throw error;
  }
}
