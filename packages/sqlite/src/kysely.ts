/** A Kysely dialect. The `bellwether` package re-exports it as `bellwether/sqlite/kysely`. */
import type { Compilable, CompiledQuery, Dialect, Kysely, QueryResult } from 'kysely';
import { type Executor, type NamedMigration, refusal, statementOf } from './adapters/common.ts';
import type { BatchedQuery } from './adapters/kysely-connection.ts';
import { createDialect, usesOurDialect } from './adapters/kysely-dialect.ts';
import { historyEntry, recordSql } from './adapters/kysely-migrations.ts';
import type { TrackedMigration } from './migration-history.ts';
import type { ResultSet } from './types.ts';

/**
 * Returns the dialect for `new Kysely({ dialect })`. Kysely's `destroy` leaves the database open.
 *
 * @param database a database, its `stale` view or the result of its `with`
 * @example
 * ```ts
 * import { openDatabase } from 'bellwether/sqlite';
 * import { dialect } from 'bellwether/sqlite/kysely';
 * import { Kysely } from 'kysely';
 *
 * const db = await openDatabase({ dataDir: 'data' });
 * const kysely = new Kysely({ dialect: dialect(db) });
 * ```
 */
export function dialect(database: Executor): Dialect {
  return createDialect(database);
}

/** One result for each query of a batch, with that query's type of rows. */
export type BatchResults<Q extends readonly (Compilable | CompiledQuery)[]> = {
  -readonly [I in keyof Q]: Q[I] extends Compilable<infer R> | CompiledQuery<infer R>
    ? QueryResult<R>
    : never;
};

/**
 * Executes the queries atomically. If one fails, none has any effect. Kysely's plugins and logger
 * see each query.
 */
export async function batch<DB, const Q extends readonly (Compilable | CompiledQuery)[]>(
  kysely: Pick<Kysely<DB>, 'introspection' | 'executeQuery'>,
  queries: Q,
): Promise<BatchResults<Q>> {
  if (!usesOurDialect(kysely)) {
    throw refusal('batch needs a Kysely instance with the dialect of bellwether/sqlite/kysely');
  }
  const compiled = queries.map((query) => ('compile' in query ? query.compile() : query));
  const statements = compiled.map(({ sql, parameters }) => statementOf(sql, parameters));
  let results: Promise<ResultSet[]> | undefined;
  const batched = compiled.map((query, i): BatchedQuery => ({
    ...query,
    resultFromBatch: async (database) =>
      (await (results ??= database.executeBatch(statements)))[i]!,
  }));
  return (await Promise.all(batched.map((query) => kysely.executeQuery(query)))) as BatchResults<Q>;
}

/** A migration as Kysely's Migrator takes it. `down` is not used. */
export interface KyselyMigration {
  up(kysely: Kysely<unknown>): Promise<void>;
}

/**
 * Turns Kysely's migrations into the `migrations` option of `openDatabase`, ordered by name. Each
 * `up` runs without a database: it may change the schema and write rows, but not read. Those in the
 * Migrator's table count as applied, and the others are added to it.
 *
 * @param migrations by name, as from `FileMigrationProvider.getMigrations`
 */
export async function compileMigrations(
  migrations: Readonly<Record<string, KyselyMigration>>,
  options: { readonly migrationTableName?: string | undefined } = {},
): Promise<NamedMigration[]> {
  const { migrationTableName = 'kysely_migration' } = options;
  const compiled: TrackedMigration[] = [];
  for (const name of Object.keys(migrations).sort()) {
    const sql = await recordSql(name, (kysely) => migrations[name]!.up(kysely));
    compiled.push({ name, sql, history: historyEntry(migrationTableName, name) });
  }
  return compiled;
}
