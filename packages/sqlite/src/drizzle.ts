/** A Drizzle driver. The `bellwether` package re-exports it as `bellwether/sqlite/drizzle`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  createTableRelationsHelpers,
  DefaultLogger,
  type DrizzleConfig,
  extractTablesRelationalConfig,
} from 'drizzle-orm';
import { type BaseSQLiteDatabase, SQLiteAsyncDialect } from 'drizzle-orm/sqlite-core';
import { SqliteRemoteDatabase } from 'drizzle-orm/sqlite-proxy';
import { type Executor, type NamedMigration, refusal } from './adapters/common.ts';
import { Session } from './adapters/drizzle-session.ts';
import type { RunResult } from './types.ts';

type Schema = Record<string, unknown>;

/** Drizzle's asynchronous SQLite database, with `batch`. Its `transaction` always rejects. */
export type DrizzleDatabase<S extends Schema = Record<string, never>> = BaseSQLiteDatabase<
  'async',
  RunResult,
  S
> &
  Pick<SqliteRemoteDatabase<S>, 'batch'>;

/**
 * Returns a Drizzle database. Drizzle wraps the error of a single query: the SqlError is its
 * `cause`.
 *
 * @param database a database, its `stale` view or the result of its `with`
 * @param config without `cache`, which would miss the writes of other replicas
 */
export function drizzle<S extends Schema = Record<string, never>>(
  database: Executor,
  config: Omit<DrizzleConfig<S>, 'cache'> = {},
): DrizzleDatabase<S> {
  if ((config as DrizzleConfig<S>).cache !== undefined) {
    throw refusal("Drizzle's `cache` option is not supported: use drizzle(database.stale) instead");
  }
  const dialect = new SQLiteAsyncDialect(config.casing && { casing: config.casing });
  const logger = config.logger === true ? new DefaultLogger() : config.logger || undefined;
  const session = new Session(database, dialect, logger);
  const schema = config.schema && relationsOf(config.schema);
  // The proxy's types do not know our result of `run`.
  const created: unknown = new SqliteRemoteDatabase('async', dialect, session, schema as never);
  return created as DrizzleDatabase<S>;
}

function relationsOf(fullSchema: Schema) {
  const { tables, tableNamesMap } = extractTablesRelationalConfig(
    fullSchema,
    createTableRelationsHelpers,
  );
  return { fullSchema, schema: tables, tableNamesMap };
}

/**
 * Reads the output of `drizzle-kit generate`, for the `migrations` option of `openDatabase`.
 *
 * @param folder the `out` folder of drizzle.config.ts
 */
export function readMigrations(folder: string | URL): NamedMigration[] {
  const path = typeof folder === 'string' ? folder : fileURLToPath(folder);
  const read = (name: string): string => readFileSync(join(path, name), 'utf8');
  const { entries } = JSON.parse(read('meta/_journal.json')) as { entries: { tag: string }[] };
  return entries.map(({ tag }) => ({ name: tag, sql: read(`${tag}.sql`) }));
}
