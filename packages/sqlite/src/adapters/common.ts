import type { Queries, ResultSet, Row, SqlInput, Statement } from '../types.ts';

/** A database, its `stale` view or the result of its `with`. */
export type Executor = Pick<Queries, 'execute' | 'executeBatch'>;

/** The database checks the parameters' types. */
export function statementOf(sql: string, params: readonly unknown[]): Statement {
  return { sql, params: params as readonly SqlInput[] };
}

/** Of columns with the same name the last one is kept, as in other SQLite drivers. */
export function objectsOf({ columns, rows }: ResultSet): Row[] {
  return rows.map((row) => Object.fromEntries(columns.map((name, i) => [name, row[i] ?? null])));
}

/** @param batch how the query builder's user writes a batch */
export function noInteractiveTransactions(batch: string): Error {
  return refusal(
    `interactive transactions are not supported: use ${batch} for atomic writes, or a named ` +
      'transaction (the `transactions` option of openDatabase) to read and then write',
  );
}

export function refusal(message: string): Error {
  return new Error(message);
}
