import { constants } from 'node:os';
import type { LogIndex } from '@bellwether/raft';
import { indexOfSnapshotName } from './format.ts';

/**
 * The codes of operational storage errors. Only `filesLost` is fixed by retrying in the same
 * process. The message gives the remedy.
 */
export type StorageErrorCode =
  /** Another process has the directory open. */
  | 'locked'
  /** The files belong to another cluster. */
  | 'wrongCluster'
  /** The files belong to another node of the cluster. */
  | 'wrongNode'
  /** Written by a newer version of the software. */
  | 'newerFormat'
  /** A segment is damaged in a part that was durable: a hole, not a torn tail. */
  | 'corruptSegment'
  /** A required segment is missing. */
  | 'missingSegment'
  /** The log is in a different directory than configured, or in two. Nothing was changed. */
  | 'misplacedLog'
  /** The entries between the snapshot and the first segment are missing. */
  | 'missingEntries'
  /** A snapshot file is damaged. */
  | 'corruptSnapshot'
  /** The disk cannot read part of a file. */
  | 'unreadable'
  /** A write or flush failed. Unacknowledged data may or may not be on disk. */
  | 'ioFailed'
  /** Files were deleted, moved or replaced while in use, and are not written back yet. */
  | 'filesLost'
  /** The store was closed. */
  | 'closed';

/**
 * An operational error, with its kind (`code`), location (`file`, `offset`) and remedy (`message`).
 */
export class StorageError extends Error {
  override readonly name = 'StorageError';
  readonly code: StorageErrorCode;
  readonly file: string;
  /** Byte offset in `file`; 0 if the error concerns the whole file. */
  readonly offset: number;

  constructor(
    code: StorageErrorCode,
    file: string,
    offset: number,
    message: string,
    cause?: unknown,
  ) {
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
    this.file = file;
    this.offset = offset;
  }
}

const DAMAGE: ReadonlySet<StorageErrorCode> = new Set([
  'corruptSegment',
  'corruptSnapshot',
  'unreadable',
]);

/** True if a read found that a file no longer holds what was written to it. */
export const isFileDamage = (error: unknown): error is StorageError =>
  error instanceof StorageError && DAMAGE.has(error.code);

/** True for the system error of a path that leads nowhere. */
export function isMissing(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'ENOENT' || code === 'ENOTDIR';
}

/** True if the error, or one of its causes, is `filesLost`. */
export const isFileLoss = (error: unknown): boolean =>
  error instanceof StorageError && (error.code === 'filesLost' || isFileLoss(error.cause));

/** True if the error, or one of its causes, says that no file descriptor is free. */
export function isOutOfDescriptors(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const { code } = error as NodeJS.ErrnoException;
  return code === 'EMFILE' || code === 'ENFILE' || isOutOfDescriptors(error.cause);
}

/**
 * True if the error, or one of its causes, is due to lack of space or quota. A directory whose lost
 * files are not back yet has no room for new ones either, nor has a process without descriptors.
 */
export function isDiskFull(error: unknown): error is Error {
  if (!(error instanceof Error)) return false;
  const { code, errno } = error as NodeJS.ErrnoException;
  // libuv has no name for EDQUOT.
  const isQuota = code === 'EDQUOT' || (errno !== undefined && -errno === constants.errno.EDQUOT);
  if (isOutOfDescriptors(error)) return true;
  return code === 'ENOSPC' || isQuota || isFileLoss(error) || isDiskFull(error.cause);
}

const REBUILD =
  'Nothing was changed. If other nodes have the data, move this directory away and start this node ' +
  'with an empty one: it copies from them. If none has, run `bellwether recover` on this directory, ' +
  'or restore a backup. Do not delete single files. See docs/operating/recovery.md.';

export function lockedError(file: string, holder: string): StorageError {
  return new StorageError(
    'locked',
    file,
    0,
    `${file} is held by ${holder}: two nodes must not use one directory. Stop the other one, ` +
      'or give this node its own directory.',
  );
}

export function wrongClusterError(file: string, found: string, expected: string): StorageError {
  return new StorageError(
    'wrongCluster',
    file,
    0,
    `${file} belongs to cluster "${found}", this node is configured for "${expected}". ` +
      'Correct the cluster id or the directory in the configuration.',
  );
}

export function wrongNodeError(file: string, found: number, expected: number): StorageError {
  return new StorageError(
    'wrongNode',
    file,
    0,
    `${file} belongs to node ${found}, this is node ${expected}. A node must never run on ` +
      "another node's log. Correct the node id or the directory in the configuration.",
  );
}

export function newerFormatError(file: string, offset: number, what: string): StorageError {
  return new StorageError(
    'newerFormat',
    file,
    offset,
    `${file}: ${what} at offset ${offset} was written by a newer version. Start that version again.`,
  );
}

/** @param lostFrom the first entry that is lost on this node, if known */
export function corruptSegmentError(
  file: string,
  offset: number,
  what: string,
  lostFrom: LogIndex | undefined,
): StorageError {
  return new StorageError(
    'corruptSegment',
    file,
    offset,
    `${file} is damaged at offset ${offset}: ${what}. ${lostText(lostFrom)} ${REBUILD}`,
  );
}

export function missingSegmentError(file: string, lostFrom: LogIndex | undefined): StorageError {
  return new StorageError(
    'missingSegment',
    file,
    0,
    `${file} is missing. ${lostText(lostFrom)} ${REBUILD}`,
  );
}

function lostText(lostFrom: LogIndex | undefined): string {
  const which = lostFrom === undefined ? 'the entries' : `entry ${lostFrom} and those`;
  const where = lostFrom === undefined ? 'in it' : 'after it';
  return `Lost on this node, though acknowledged: ${which} ${where}, and votes since.`;
}

/** The log is in `former`, which is not the configured directory. */
export function logElsewhereError(
  { directory, logDirectory }: { readonly directory: string; readonly logDirectory: string },
  former: string,
): StorageError {
  const marker = directory === logDirectory ? ` ${directory}/log-elsewhere*` : '';
  return new StorageError(
    'misplacedLog',
    logDirectory,
    0,
    `the log of ${directory} is in ${former}, not in ${logDirectory}: correct dataLogDir. To move it, make sure ` +
      `that ${logDirectory} has no files log-*.seg, and run: cp ${former}/log-*.seg ${logDirectory}/ && sync && ` +
      `rm ${former}/log-*.seg${marker}`,
  );
}

export function logMissingError(logDirectory: string, former: string): StorageError {
  return new StorageError(
    'misplacedLog',
    logDirectory,
    0,
    `there is no log in ${logDirectory}, but this node had one in ${former}. Is its disk mounted? ` +
      `If it was moved, move the files log-*.seg to ${logDirectory} too. If it is lost: ${REBUILD}`,
  );
}

export function twoLogsError(directory: string, logDirectory: string): StorageError {
  return new StorageError(
    'misplacedLog',
    logDirectory,
    0,
    `both ${directory} and ${logDirectory} hold a log. The node has used the one in ${directory}: if the ` +
      `other is not needed, move ${logDirectory}/log-*.seg away, and start the node again: it moves its log there.`,
  );
}

export function missingEntriesError(file: string, from: number, to: number): StorageError {
  return new StorageError(
    'missingEntries',
    file,
    0,
    `${file}: the log's entries ${from} to ${to} are in no segment and no snapshot covers them. ` +
      REBUILD,
  );
}

export function corruptSnapshotError(file: string, offset: number, what: string): StorageError {
  const name = file.slice(file.lastIndexOf('/') + 1);
  const index = indexOfSnapshotName(name);
  const upTo = index === undefined ? 'its index' : `entry ${index}`;
  return new StorageError(
    'corruptSnapshot',
    file,
    offset,
    `${file} is damaged at offset ${offset}: ${what}. Lost on this node: the state up to ${upTo}. ` +
      REBUILD,
  );
}

/** Adds the location to a system error from a read. Returns other errors unchanged. */
export function readError(file: string, offset: number, cause: unknown): unknown {
  if (!(cause instanceof Error) || !('code' in cause)) return cause;
  return new StorageError(
    'unreadable',
    file,
    offset,
    `${file} cannot be read at offset ${offset}: ${cause.message}. The data there was acknowledged and ` +
      `is lost on this node, unless the disk can be made to read it. ${REBUILD}`,
    cause,
  );
}

export function ioFailedError(file: string, doing: string, cause: unknown): StorageError {
  const why = cause instanceof Error ? cause.message : String(cause);
  return new StorageError(
    'ioFailed',
    file,
    0,
    `${doing} ${file} failed: ${why}. This node stops, since after a failed write ` +
      'the disk and the memory may differ. Fix the disk, then restart the node.',
    cause,
  );
}

export function newLogError(cause: StorageError): StorageError {
  const { file } = cause;
  const message = `the new file ${file} cannot be read back. Fix the disk, then restart the node.`;
  return new StorageError('ioFailed', file, 0, message, cause);
}

export function filesLostError(file: string): StorageError {
  const message = `${file} cannot be written yet: files of this node were deleted or moved.`;
  return new StorageError('filesLost', file, 0, message);
}

export function foreignFileError(file: string): StorageError {
  const remedy = 'stop the process that did, and move its files away';
  return new StorageError('filesLost', file, 0, `this node did not write ${file}: ${remedy}.`);
}

export function closedError(file: string): StorageError {
  return new StorageError('closed', file, 0, `${file}: the log was closed.`);
}

/** The message without its advice, for a caller that repairs the damage. */
export const findingOf = ({ message }: StorageError): string => message.replace(REBUILD, '').trim();
