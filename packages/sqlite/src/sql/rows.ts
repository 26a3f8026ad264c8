/** Keeps a statement's rows within the limits, and gives them the shapes of the API. */
import { inspect } from 'node:util';
import { SqlError } from '../errors.ts';
import { MEMORY_LIMITS, SQL_LIMITS } from '../limits.ts';
import { memoryBytesMax } from '../memory.ts';
import type { ResultSet, Row, RunResult, SqlValue } from '../types.ts';
import { type NativeStatement, readRows } from './driver.ts';
import { fromNative, untilNul } from './values.ts';

/** The size that counts for every value, in addition to its contents. */
const VALUE_BYTES = 16;

/** Counts the rows of one call, which may come from several statements. */
export class ResultBudget {
  /** The columns in which the current statement has returned a REAL that looks like an integer. */
  wholeReals: Set<number> | undefined;
  readonly #isLocal: boolean;
  #rows = 0;
  #bytes = 0;

  /** @param scope 'local' for a query that only this replica answers */
  constructor(scope: 'replicated' | 'local' = 'replicated') {
    this.#isLocal = scope === 'local';
  }

  /** Converts a driver's row in place, and throws if it exceeds a limit. */
  convert(row: SqlValue[]): SqlValue[] {
    for (let at = 0; at < row.length; at++) {
      if (Number.isInteger(row[at])) (this.wholeReals ??= new Set()).add(at);
      const value = (row[at] = fromNative(row[at] as SqlValue));
      // All versions must agree on whether a write exceeds the limit, and the first ones stop at a NUL.
      const counted = this.#isLocal ? value : untilNul(value);
      const hasLength =
        typeof counted === 'string' || (typeof counted === 'object' && counted !== null);
      this.#bytes += hasLength ? VALUE_BYTES + counted.length : VALUE_BYTES;
    }
    const { resultRowsMax, resultBytesMax } = SQL_LIMITS;
    if (++this.#rows <= resultRowsMax && this.#bytes <= resultBytesMax) return row;
    if (!this.#isLocal) {
      throw tooLarge(
        this.#rows > resultRowsMax ? `${resultRowsMax} rows` : `${resultBytesMax} bytes`,
      );
    }
    const bytes = MEMORY_LIMITS.rowBytes * this.#rows + MEMORY_LIMITS.resultCopies * this.#bytes;
    if (bytes <= memoryBytesMax()) return row;
    throw tooLarge(`the ${this.#rows - 1} rows for which this process has memory`);
  }
}

function tooLarge(limit: string): SqlError {
  const message = `the result has more than ${limit}: read it in pages, with WHERE and LIMIT`;
  return new SqlError('SQL_TOO_LARGE', message);
}

/** Valid only after the statement has run, because SQLite then notices a new schema. */
export const columnsOf = (statement: NativeStatement): readonly string[] =>
  Object.freeze(statement.columns().map(({ name }) => name));

/** By the cached names of the columns, so that both expire together. */
const declaredTypes = new WeakMap<readonly string[], readonly string[]>();

/** Runs a statement that returns rows. */
export function readResult(
  statement: NativeStatement,
  args: readonly unknown[],
  budget: ResultBudget,
  cache: { columns: readonly string[] | undefined },
): ResultSet {
  const rows = readRows(statement, args, budget);
  const columns = (cache.columns ??= columnsOf(statement));
  let types = declaredTypes.get(columns);
  if (types === undefined) {
    types = Object.freeze(statement.columns().map(({ type }) => type ?? ''));
    declaredTypes.set(columns, types);
  }
  const { wholeReals } = budget;
  budget.wholeReals = undefined;
  if (wholeReals) types = types.map((type, at) => type || (wholeReals.has(at) ? 'REAL' : ''));
  return { changes: 0, lastInsertRowid: 0, columns, types, rows };
}

/** Of two columns with the same name, the last one wins. */
export function toRow(columns: readonly string[], values: readonly SqlValue[]): Row {
  const row: Row = {};
  for (let at = 0; at < values.length; at++) {
    const name = columns[at]!;
    const value = values[at] as SqlValue;
    if (name !== '__proto__') row[name] = value;
    else Object.defineProperty(row, name, { ...ORDINARY_PROPERTY, value });
  }
  return row;
}

const ORDINARY_PROPERTY = { enumerable: true, writable: true, configurable: true };

export function toRunResult({ changes, lastInsertRowid, columns, rows }: ResultSet): RunResult {
  return { changes, lastInsertRowid, rows: rows.map((values) => toRow(columns, values)) };
}

/** Makes a result's `lastInsertRowid` call `read`, so that a transaction knows whether it is used. */
export function withLazyRowid<Result extends ResultSet | RunResult>(
  result: Result,
  read: () => Result['lastInsertRowid'],
): Result {
  Object.defineProperty(result, 'lastInsertRowid', { get: read, set: assignRowid });
  return Object.defineProperty(result, inspect.custom, { value: plainCopy });
}

function assignRowid(this: object, value: unknown): void {
  Object.defineProperty(this, 'lastInsertRowid', { ...ORDINARY_PROPERTY, value });
}

function plainCopy(this: object): object {
  return { ...this };
}
