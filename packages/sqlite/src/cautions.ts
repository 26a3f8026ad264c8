/*
 * Warnings about statements whose result differs from that with SQLite's usual drivers. They come
 * from the replica that takes the call, and never affect the result.
 */
import { isSqlError } from './errors.ts';
import { SqlCache } from './sql/cache.ts';
import { classify } from './sql/classify.ts';
import type { BoundStatement } from './sql/command-codec.ts';
import { valuesFor } from './sql/parameters.ts';
import { quotientsIn } from './sql/quotients.ts';
import type { Reader } from './sql/reader.ts';
import { keyAt, tokensOf } from './sql/tokens.ts';
import type { Outcome } from './sql/writer.ts';
import { type Log, shownSql } from './timing.ts';
import type { SqlParameters } from './types.ts';

const MAY_HAVE_FAIL = /\bfail\b/i;

const quotients = new SqlCache(quotientsIn);

/** Whether it has OR FAIL, and may change rows before the one that fails. */
function keepsRowsInSqlite(sql: string): boolean {
  if (!MAY_HAVE_FAIL.test(sql)) return false;
  const tokens = [...tokensOf(sql)];
  const at = tokens.findIndex(({ key }, it) => key === 'or' && keyAt(tokens, it + 1) === 'fail');
  if (at < 0) return false;
  const isOneRow = keyAt(tokens, at - 1) === 'insert' && classify(sql).listedRows === 1;
  return !isOneRow || tokens.some(({ key }) => key === 'select');
}

/** Each kind is logged once for a database. */
export class Cautions {
  readonly #log: Log;
  readonly #reader: () => Reader | undefined;
  #hasToldOfDivision = false;
  #hasToldOfFail = false;

  constructor(log: Log, reader: () => Reader | undefined) {
    this.#log = log;
    this.#reader = reader;
  }

  /** @throws SqlError if the parameters are invalid, as the query would */
  onQuery(sql: string, params: SqlParameters | undefined): void {
    if (!this.#mayDivide(sql)) return;
    this.onStatement({ sql, values: valuesFor(classify(sql).placeholders, params) });
  }

  #mayDivide(sql: string): boolean {
    return !this.#hasToldOfDivision && sql.includes('/') && quotients.get(sql).length > 0;
  }

  onStatement({ sql, values }: BoundStatement): void {
    if (!this.#mayDivide(sql)) return;
    const dropsFraction = quotients
      .get(sql)
      .some(
        ({ parameters, columns }) =>
          parameters.every((at) => Number.isSafeInteger(values[at])) &&
          columns.every((name) => this.#isInteger(name)),
      );
    if (!dropsFraction) return;
    this.#hasToldOfDivision = true;
    this.#log(
      'a whole number is bound as an INTEGER, so 45 / ? with 60 is 0, and not 0.75. Write ' +
        `CAST(? AS REAL) to keep the fraction, or CAST(? AS INTEGER) to drop it, in: ${shownSql(sql)}`,
      'warn',
    );
  }

  onWrite(statements: readonly BoundStatement[], writing: Promise<Outcome>): void {
    for (const statement of statements) this.onStatement(statement);
    const sql = statements.length === 1 ? statements[0]!.sql : '';
    if (this.#hasToldOfFail || !MAY_HAVE_FAIL.test(sql)) return;
    const onError = (error: unknown): void => this.onFailed(sql, error);
    writing.then((outcome) => (outcome.ok ? undefined : onError(outcome.error)), onError);
  }

  /** For a statement that has failed by itself, and not as part of a batch. */
  onFailed(sql: string, error: unknown): void {
    if (this.#hasToldOfFail || !isSqlError(error)) return;
    if (!error.code.startsWith('SQLITE_CONSTRAINT') || !keepsRowsInSqlite(sql)) return;
    this.#hasToldOfFail = true;
    this.#log(
      'a statement with OR FAIL has failed and changed nothing, whereas SQLite keeps the rows ' +
        `before the failure. Use OR IGNORE, or one statement for each row, in: ${shownSql(sql)}`,
      'warn',
    );
  }

  #isInteger(column: string): boolean {
    try {
      return this.#reader()?.integerColumns.has(column) === true;
    } catch {
      // The file cannot be read, which the node finds out itself.
      return false;
    }
  }
}
