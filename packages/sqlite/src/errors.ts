/** SQLite's extended result code, such as SQLITE_CONSTRAINT_UNIQUE, or one of this package's. */
export type SqlErrorCode =
  | `SQLITE_${string}`
  /** The SQL could give different results on different replicas, or leaves the database. */
  | 'SQL_REFUSED'
  /** An argument is not valid: the parameters, or several statements in place of one. */
  | 'SQL_BAD_ARGUMENT'
  /** A statement, its parameters, a batch or a result exceeds its limit. */
  | 'SQL_TOO_LARGE'
  /** A statement took longer than `statementTimeoutMs`. */
  | 'SQL_TIMED_OUT'
  /** A transaction used `db` instead of `tx`, or `tx` after its end; a named one is asynchronous. */
  | 'TRANSACTION_MISUSED'
  /** A transaction exceeded `transactionTimeoutMs`, or by default was idle or held up others. */
  | 'TRANSACTION_TIMED_OUT'
  /** A transaction lost the write lock, and what it had read has changed. It may be run again. */
  | 'TRANSACTION_CONFLICT'
  /** A migration differs from the one that was applied with its number. */
  | 'MIGRATION_CHANGED'
  /** An earlier migration has not been applied. */
  | 'MIGRATION_OUT_OF_ORDER'
  /** Neither node:sqlite nor better-sqlite3 can be used. */
  | 'DRIVER_MISSING';

const MARK = Symbol.for('bellwether.SqlError');

/** A call failed, and changed nothing. */
export class SqlError extends Error {
  readonly code: SqlErrorCode;
  /** In a batch, script or migration, the position of the statement that failed, from 0. */
  declare statementIndex?: number;

  constructor(code: SqlErrorCode, message: string, options?: { readonly cause?: unknown }) {
    super(message, options);
    this.name = 'SqlError';
    this.code = code;
    Object.defineProperty(this, MARK, { value: true });
  }
}

/**
 * Type guard for caught errors. Unlike `instanceof`, it also recognizes errors from another copy of
 * this package.
 *
 * @param codes the codes to match; if empty, any SqlError matches. A primary code of SQLite, such
 *   as SQLITE_CONSTRAINT, also matches its extended codes
 */
export function isSqlError(error: unknown, ...codes: readonly SqlErrorCode[]): error is SqlError {
  if (typeof error !== 'object' || error === null || !(MARK in error)) return false;
  const actual = (error as unknown as SqlError).code;
  return codes.length === 0 || codes.some((code) => `${actual}_`.startsWith(`${code}_`));
}

/** The parameters of a statement or a batch do not fit a log entry. */
export class ParametersTooLarge extends SqlError {}
