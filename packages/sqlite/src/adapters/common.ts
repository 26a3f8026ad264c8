import { SqlError } from '../errors.ts';
import { TIME_LIMITS } from '../limits.ts';
import { toRunResult } from '../sql/rows.ts';
import type { Migration, Queries, ResultSet, Row, SqlInput, Statement } from '../types.ts';

/** A database, its `stale` view or the result of its `with`. */
export type Executor = Pick<Queries, 'execute' | 'executeBatch'>;

export type NamedMigration = Exclude<Migration, string>;

/** The database checks the parameters' types. */
export function statementOf(sql: string, params: readonly unknown[]): Statement {
  return { sql, params: params as readonly SqlInput[] };
}

export const objectsOf = (result: ResultSet): Row[] => toRunResult(result).rows;

export function refusal(message: string): SqlError {
  return new SqlError('SQL_REFUSED', message);
}

/** An executor may be the user's own wrapper, with only the two methods of its type. */
export function withMethod<Name extends keyof Queries>(
  executor: Executor,
  name: Name,
): Executor & Pick<Queries, Name> {
  if (name in executor) return executor as Queries;
  throw refusal(
    `the ORM was given an object without ${name}(): give it the result of openDatabase`,
  );
}

/** Like `openDatabase`, a migrator waits for a majority and for another replica's migrations. */
export function forMigrations(executor: Executor): Executor {
  return (
    (executor as Partial<Queries>).with?.({
      timeoutMs: Infinity,
      statementTimeoutMs: TIME_LIMITS.longMs,
      consistency: 'linearizable',
      isMigration: true,
    }) ?? executor
  );
}
