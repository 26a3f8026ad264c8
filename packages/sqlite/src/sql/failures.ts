/** Separates a statement's own errors, which every replica gets, from failures of this replica. */
import { closeSync, openSync } from 'node:fs';
import { devNull } from 'node:os';
import { StateDamaged } from '@bellwether/cluster';
import { isSqlError, SqlError } from '../errors.ts';

/** Primary result codes from 1, each followed by its extended codes from 1 (sqlite.org/rescode). */
const RESULT_CODES = [
  'ERROR MISSING_COLLSEQ RETRY SNAPSHOT',
  'INTERNAL',
  'PERM',
  'ABORT',
  'BUSY RECOVERY SNAPSHOT TIMEOUT',
  'LOCKED SHAREDCACHE VTAB',
  'NOMEM',
  'READONLY RECOVERY CANTLOCK ROLLBACK DBMOVED CANTINIT DIRECTORY',
  'INTERRUPT',
  'IOERR READ SHORT_READ WRITE FSYNC DIR_FSYNC TRUNCATE FSTAT UNLOCK RDLOCK DELETE BLOCKED NOMEM ' +
    'ACCESS CHECKRESERVEDLOCK LOCK CLOSE DIR_CLOSE SHMOPEN SHMSIZE SHMLOCK SHMMAP SEEK',
  'CORRUPT VTAB SEQUENCE INDEX',
  'NOTFOUND',
  'FULL',
  'CANTOPEN NOTEMPDIR ISDIR FULLPATH',
  'PROTOCOL',
  'EMPTY',
  'SCHEMA',
  'TOOBIG',
  'CONSTRAINT CHECK COMMITHOOK FOREIGNKEY FUNCTION NOTNULL PRIMARYKEY TRIGGER UNIQUE VTAB ROWID ' +
    'PINNED DATATYPE',
  'MISMATCH',
  'MISUSE',
  'NOLFS',
  'AUTH',
  'FORMAT',
  'RANGE',
  'NOTADB',
].map((line) => line.split(' '));

/**
 * The codes that depend only on the statement and the data; any other is local. A statement can
 * cause CORRUPT_VTAB, by deleting a row that a full-text index does not have.
 */
const DETERMINISTIC =
  /^SQLITE_(?:ERROR|CONSTRAINT|LOCKED|(?:ABORT|CORRUPT_VTAB|MISMATCH|RANGE|TOOBIG)$)/;

/** The guards keep AUTOINCREMENT from overflowing, which is the only other cause of FULL. */
const DISK_FULL = /^SQLITE_(?:FULL|IOERR_SHMSIZE)$/;
/** A short read means that a file was truncated. */
const DAMAGED = /^SQLITE_(?:CORRUPT|NOTADB|IOERR_SHORT_READ)/;
export const CANNOT_OPEN = 'SQLITE_CANTOPEN';

/** A statement has not been executed, and must be executed later or elsewhere. */
export class Postponed extends Error {
  /** It would block the event loop, or another program has locked the file. */
  readonly reason: 'costly' | 'locked';

  constructor(reason: Postponed['reason']) {
    super(`the statement was postponed (${reason})`);
    this.reason = reason;
  }
}

/** True if another connection has a lock on the file. */
export const isBusy = (error: unknown): boolean =>
  codeOf(error)?.startsWith('SQLITE_BUSY') === true;

/** Converts a driver's error. Only an SqlError may become the result of a command. */
export function translate(error: unknown): unknown {
  if (isSqlError(error)) return error;
  const code = codeOf(error);
  if (code === undefined) return error;
  const { message } = error as Error;
  if (DETERMINISTIC.test(code)) return new SqlError(code, message);
  const text = `SQLite failed on this replica: ${message} (${code})`;
  if (DAMAGED.test(code)) return new StateDamaged(text, { cause: error });
  const failure = new Error(text, { cause: error });
  if (code.startsWith(CANNOT_OPEN) && lacksDescriptors())
    return Object.assign(failure, { code: 'EMFILE' });
  return Object.assign(failure, { code: DISK_FULL.test(code) ? 'ENOSPC' : code });
}

function codeOf(error: unknown): `SQLITE_${string}` | undefined {
  const { code, errcode } = (error ?? {}) as { code?: unknown; errcode?: unknown };
  if (typeof errcode === 'number') {
    const names = RESULT_CODES[(errcode & 0xff) - 1] ?? [`UNKNOWN_${errcode}`];
    const extended = errcode >> 8 === 0 ? undefined : names[errcode >> 8];
    return extended === undefined ? `SQLITE_${names[0]}` : `SQLITE_${names[0]}_${extended}`;
  }
  const isNamed = typeof code === 'string' && code.startsWith('SQLITE_');
  return isNamed ? (code as `SQLITE_${string}`) : undefined;
}

/** Records which statement of several caused an error, and returns the error. */
export function atStatement(error: unknown, index: number): unknown {
  if (isSqlError(error)) error.statementIndex = index;
  return error;
}

export function refused(what: string, remedy: string): SqlError {
  return new SqlError('SQL_REFUSED', `${what} is refused: ${remedy}`);
}

/** Stands for the error of a statement whose earlier changes SQLite has kept. They are undone. */
export class PartialWrite extends SqlError {
  declare readonly cause: SqlError;

  constructor(cause: SqlError) {
    const remedy = 'use ABORT or IGNORE, or one statement for each row';
    const fault = 'keeping a part of a statement, as FAIL does, is refused, so nothing has changed';
    super('SQL_REFUSED', `${cause.message}; ${fault}: ${remedy}`, { cause });
  }
}

/** The error as every version of the state machine has it. */
export const asApplied = <T>(error: T): T | SqlError =>
  error instanceof PartialWrite ? error.cause : error;

/** More than one, because some may have been closed since the failure. */
const DESCRIPTORS_TRIED = 16;

/** SQLite does not say why it could not open a file. */
function lacksDescriptors(): boolean {
  const opened: number[] = [];
  try {
    while (opened.length < DESCRIPTORS_TRIED) opened.push(openSync(devNull, 'r'));
    return false;
  } catch (error) {
    return /^E[MN]FILE$/.test((error as NodeJS.ErrnoException).code ?? '');
  } finally {
    for (const descriptor of opened) closeSync(descriptor);
  }
}
