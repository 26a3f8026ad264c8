/** A Prisma driver adapter. The `bellwether` package re-exports it as `bellwether/sqlite/prisma`. */
import { problemInOptions } from '@bellwether/basics';
import type { Executor, NamedMigration } from './adapters/common.ts';
import { applyMissing } from './adapters/migration-files.ts';
import { createAdapter, type PrismaAdapter } from './adapters/prisma-adapter.ts';
import { readFolders } from './adapters/prisma-migrations.ts';
import { badArgument } from './sql/parameters.ts';

export interface PrismaOptions {
  /** How a DateTime is stored. Default: as in the existing rows, or else 'iso8601'. */
  readonly timestampFormat?: 'iso8601' | 'unixepoch-ms' | undefined;
}

/**
 * Returns the adapter for `new PrismaClient({ adapter })`. `$disconnect` leaves the database open.
 *
 * @param database a database, its `stale` view or the result of its `with`
 * @example
 * ```ts
 * import { openDatabase } from 'bellwether/sqlite';
 * import { adapter, migrate } from 'bellwether/sqlite/prisma';
 *
 * const db = await openDatabase({ dataDir: 'data' });
 * await migrate(db, 'prisma/migrations');
 * const options = { adapter: adapter(db) }; // for new PrismaClient(options)
 * ```
 */
export function adapter(database: Executor, options: PrismaOptions = {}): PrismaAdapter {
  const problem = problemInOptions(options, { timestampFormat: ['iso8601', 'unixepoch-ms'] });
  if (problem !== undefined) throw badArgument(problem);
  return createAdapter(database, options.timestampFormat);
}

/**
 * Does the work of `prisma migrate deploy`. Each migration is atomic and runs once, however many
 * replicas call this together.
 *
 * @param folder usually 'prisma/migrations'
 */
export async function migrate(database: Executor, folder: string | URL): Promise<void> {
  await applyMissing(database, readFolders(folder));
}

/**
 * Reads the output of `prisma migrate dev`, for the `migrations` option of `openDatabase`. The
 * migrations in Prisma's table count as applied, and the others are added to it.
 */
export function readMigrations(folder: string | URL): NamedMigration[] {
  return readFolders(folder);
}
