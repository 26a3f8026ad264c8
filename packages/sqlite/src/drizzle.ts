/** A Drizzle driver. The `bellwether` package re-exports it as `bellwether/sqlite/drizzle`. */
import {
  createTableRelationsHelpers,
  DefaultLogger,
  type DrizzleConfig,
  extractTablesRelationalConfig,
} from 'drizzle-orm';
import { type BaseSQLiteDatabase, SQLiteAsyncDialect } from 'drizzle-orm/sqlite-core';
import { SqliteRemoteDatabase } from 'drizzle-orm/sqlite-proxy';
import { type Executor, type NamedMigration, refusal } from './adapters/common.ts';
import { warnIfUnused } from './adapters/drizzle-calls.ts';
import { Session } from './adapters/drizzle-session.ts';
import { readJournal } from './adapters/drizzle-migrations.ts';
import { applyMissing } from './adapters/migration-files.ts';
import type { RunResult } from './types.ts';

type Schema = Record<string, unknown>;

/** Drizzle's asynchronous SQLite database, with `batch`. */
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
 * @example
 * ```ts
 * import { openDatabase } from 'bellwether/sqlite';
 * import { drizzle, migrate } from 'bellwether/sqlite/drizzle';
 *
 * const orm = drizzle(await openDatabase({ dataDir: 'data' }));
 * await migrate(orm, { migrationsFolder: 'drizzle' });
 * ```
 */
export function drizzle<S extends Schema = Record<string, never>>(
  database: Executor,
  config: Omit<DrizzleConfig<S>, 'cache'> = {},
): DrizzleDatabase<S> {
  if ((config as DrizzleConfig<S>).cache !== undefined) {
    throw refusal("Drizzle's `cache` option is not supported: use drizzle(database.stale) instead");
  }
  const dialect = new Dialect(config.casing && { casing: config.casing });
  const logger = config.logger === true ? new DefaultLogger() : config.logger || undefined;
  const schema = config.schema && relationsOf(config.schema);
  const session = new Session(database, { dialect, logger, schema });
  // The proxy's types do not know our result of `run`.
  const created: unknown = new SqliteRemoteDatabase('async', dialect, session, schema);
  const orm = created as DrizzleDatabase<S>;
  const run = orm.run.bind(orm);
  orm.run = (query) => warnIfUnused(run(query));
  return orm;
}

/**
 * Applies the migrations that Drizzle's table lacks. Each is atomic and runs once, however many
 * replicas call this together.
 */
export async function migrate<S extends Schema>(
  orm: DrizzleDatabase<S>,
  config: {
    readonly migrationsFolder: string | URL;
    readonly migrationsTable?: string | undefined;
  },
): Promise<void> {
  const { session } = Object(orm) as { session?: unknown };
  if (!(session instanceof Session))
    throw refusal('migrate needs the result of drizzle() of bellwether/sqlite/drizzle');
  await applyMissing(
    session.database,
    readJournal(config?.migrationsFolder, config?.migrationsTable),
  );
}

/** Drizzle's own migrators decide what is missing before they lock, and some are not awaited. */
class Dialect extends SQLiteAsyncDialect {
  override migrate(): never {
    throw refusal(
      'this migrator belongs to another driver: use and await migrate() of bellwether/sqlite/drizzle',
    );
  }
}

function relationsOf(fullSchema: Schema) {
  const { tables, tableNamesMap } = extractTablesRelationalConfig(
    fullSchema,
    createTableRelationsHelpers,
  );
  return { fullSchema, schema: tables, tableNamesMap };
}

/**
 * Reads the output of `drizzle-kit generate`, for the `migrations` option of `openDatabase`. The
 * migrations in Drizzle's table count as applied, and the others are added to it.
 *
 * @param folder the `out` folder of drizzle.config.ts
 */
export function readMigrations(
  folder: string | URL,
  options: { readonly migrationsTable?: string | undefined } = {},
): NamedMigration[] {
  return readJournal(folder, options.migrationsTable);
}
