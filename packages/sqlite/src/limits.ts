import { strict as assert } from 'node:assert';

const KIB = 1024;
const MIB = 1024 * KIB;

/** Limits that decide a command's result are part of the log's format: all replicas must agree. */
export const SQL_LIMITS = {
  /** The text of one statement, in UTF-8. */
  statementBytesMax: 1 * MIB,
  /** A whole write, with its parameters or arguments. It fits the cluster's 4 MiB command. */
  commandBytesMax: 4 * MIB - KIB,
  /** SQLite's own limits for one statement. */
  parametersMax: 32_766,
  columnsMax: 2000,
  batchStatementsMax: 10_000,
  /** The result of one call, which is held in memory. */
  resultRowsMax: 100_000,
  resultBytesMax: 64 * MIB,
  randomBlobBytesMax: 16 * MIB,
  /** Each cache of statements holds this many, and this many characters of SQL. */
  cachedStatementsMax: 500,
  cachedCharsMax: 1 * MIB,
  /** One comparison of replicas hashes this many values or bytes, and this much of one value. */
  checkValuesMax: 2000,
  checkBytesMax: 256 * KIB,
  checkValueBytesMax: 64 * KIB,
  /** The page cache of each connection. */
  pageCacheBytes: 16 * MIB,
  /** How long a connection waits for a lock, which only another program would hold. */
  busyTimeoutMs: 5000,
} as const;

assert(SQL_LIMITS.statementBytesMax < SQL_LIMITS.commandBytesMax, 'a statement fits a write');
assert(SQL_LIMITS.randomBlobBytesMax < SQL_LIMITS.resultBytesMax, 'a random blob fits a result');
