import type { Logger, RelationalSchemaConfig, SQL, TablesRelationalConfig } from 'drizzle-orm';
import type { SQLiteAsyncDialect } from 'drizzle-orm/sqlite-core';
import { SQLiteProxyTransaction, SQLiteRemoteSession } from 'drizzle-orm/sqlite-proxy';
import { toRunResult } from '../sql/rows.ts';
import type { ResultSet, Row } from '../types.ts';
import { type Executor, objectsOf, statementOf, withMethod } from './common.ts';
import { Calls } from './drizzle-calls.ts';

/** What Drizzle's proxy session expects for a method. It hands a reply to `run` to the user. */
function replyTo(method: string, result: ResultSet): { rows: unknown[] } {
  if (method === 'run') return toRunResult(result);
  // For `get`, "rows" is the first row, or undefined.
  const reply = { result, rows: method === 'get' ? result.rows[0]! : result.rows };
  return reply;
}

const objectsIn = (reply: unknown): Row[] => objectsOf((reply as { result: ResultSet }).result);

interface Settings {
  readonly dialect: SQLiteAsyncDialect;
  readonly logger: Logger | undefined;
  readonly schema: RelationalSchemaConfig<TablesRelationalConfig> | undefined;
}

type Transaction = SQLiteProxyTransaction<Record<string, unknown>, TablesRelationalConfig>;

/**
 * Drizzle's session for remote databases, with two changes: each transaction has its own session,
 * and raw queries return objects, as with Drizzle's other SQLite drivers.
 */
export class Session extends SQLiteRemoteSession<Record<string, unknown>, TablesRelationalConfig> {
  readonly database: Executor;
  readonly #settings: Settings;

  constructor(database: Executor, settings: Settings) {
    const { dialect, logger } = settings;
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
    this.#settings = settings;
  }

  /** In a transaction's session, this is a savepoint. */
  override async transaction<T>(callback: (tx: Transaction) => T | Promise<T>): Promise<T> {
    return withMethod(this.database, 'transaction').transaction(async (tx) => {
      const calls = new Calls();
      const result = await callback(transactionOn(tx, this.#settings, calls));
      await calls.finish();
      return result;
    });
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

const METHODS = ['run', 'all', 'get', 'values'] as const;
type Methods = Record<(typeof METHODS)[number], (argument: unknown) => unknown>;

/** Every call starts at once, as with a synchronous driver, and is added to `calls`. */
function transactionOn(executor: Executor, settings: Settings, calls: Calls): Transaction {
  function watched<Target>(target: Target, start: (result: never) => Promise<unknown>): Target {
    const methods = target as Methods;
    for (const name of METHODS) {
      const original = methods[name];
      const what = name === 'run' ? undefined : `the result of ${name}()`;
      methods[name] = (argument) =>
        calls.add(start(original.call(target, argument) as never), what);
    }
    return target;
  }
  const session = new Session(executor, settings);
  const prepare = session.prepareQuery.bind(session);
  session.prepareQuery = (...args) => watched(prepare(...args), (it: Promise<unknown>) => it);
  const tx: Transaction = new SQLiteProxyTransaction(
    'async',
    settings.dialect,
    session,
    settings.schema,
  );
  tx.transaction = (callback) => calls.add(session.transaction(callback), 'a nested transaction');
  return watched(tx, (raw: { execute(): Promise<unknown> }) => raw.execute());
}
