import type { Logger, SQL, TablesRelationalConfig } from 'drizzle-orm';
import type { SQLiteAsyncDialect } from 'drizzle-orm/sqlite-core';
import { SQLiteRemoteSession } from 'drizzle-orm/sqlite-proxy';
import { toRunResult } from '../sql/rows.ts';
import type { ResultSet, Row } from '../types.ts';
import { type Executor, noInteractiveTransactions, objectsOf, statementOf } from './common.ts';

/** What Drizzle's proxy session expects for a method. It hands a reply to `run` to the user. */
function replyTo(method: string, result: ResultSet): { rows: unknown[] } {
  if (method === 'run') return toRunResult(result);
  // For `get`, "rows" is the first row, or undefined.
  const reply = { result, rows: method === 'get' ? result.rows[0]! : result.rows };
  return reply;
}

const objectsIn = (reply: unknown): Row[] => objectsOf((reply as { result: ResultSet }).result);

/**
 * Drizzle's session for remote databases, with two changes: it refuses interactive transactions,
 * and raw queries return objects, as with Drizzle's other SQLite drivers.
 */
export class Session extends SQLiteRemoteSession<Record<string, unknown>, TablesRelationalConfig> {
  readonly database: Executor;

  constructor(database: Executor, dialect: SQLiteAsyncDialect, logger: Logger | undefined) {
    super(
      async (sql, params, method) =>
        replyTo(method, await database.execute(statementOf(sql, params))),
      dialect,
      undefined,
      async (queries) => {
        for (const { sql, params } of queries) logger?.logQuery(sql, params);
        const statements = queries.map(({ sql, params }) => statementOf(sql, params));
        const results = await database.executeBatch(statements);
        return results.map((result, i) => replyTo(queries[i]!.method, result));
      },
      logger && { logger },
    );
    this.database = database;
  }

  override transaction(): Promise<never> {
    return Promise.reject(noInteractiveTransactions('db.batch(queries)'));
  }

  override async all<T>(query: SQL): Promise<T[]> {
    return (await this.run(query)).rows as T[];
  }

  override async get<T>(query: SQL): Promise<T> {
    return (await this.all<T>(query))[0]!;
  }

  override extractRawAllValueFromBatchResult(reply: unknown): unknown {
    return objectsIn(reply);
  }

  override extractRawGetValueFromBatchResult(reply: unknown): unknown {
    return objectsIn(reply)[0];
  }
}
