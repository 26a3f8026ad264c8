/** Reads and applies the SQL files that Drizzle Kit and Prisma Migrate write. */
import { createHash } from 'node:crypto';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { kindOf } from '@bellwether/basics';
import { isSqlError } from '../errors.ts';
import {
  applyingScript,
  isInHistory,
  recordingScript,
  type TrackedMigration,
} from '../migration-history.ts';
import { failureOf, hashOf } from '../sql/migrations.ts';
import { badArgument } from '../sql/parameters.ts';
import { type Executor, forMigrations, withMethod } from './common.ts';

export function pathOf(folder: string | URL): string {
  if (typeof folder === 'string') return resolve(folder);
  if ('href' in Object(folder)) return fileURLToPath(folder);
  throw badArgument(`the folder of migrations is ${kindOf(folder)}: pass a path or a file URL`);
}

export const checksumOf = (sql: string): string => createHash('sha256').update(sql).digest('hex');

/** Each migration is one write together with its record, so there is no lock to be left behind. */
export async function applyMissing(
  executor: Executor,
  migrations: readonly TrackedMigration[],
): Promise<void> {
  const database = withMethod(forMigrations(executor), 'exec');
  const read = (sql: string) => database.execute({ sql });
  for (const [at, migration] of migrations.entries()) {
    if (await isInHistory(read, migration)) continue;
    // The `migrations` option may have applied it without recording it in the ORM's table.
    const { rows } = await database.execute({
      sql: 'SELECT 1 FROM _bellwether_migrations WHERE name = ? AND hash = ?',
      params: [migration.name, hashOf(migration)],
    });
    try {
      if (rows.length === 0 && migration.fault !== undefined) throw badArgument(migration.fault);
      await database.exec(
        rows.length > 0 ? recordingScript(migration.history) : applyingScript(migration),
      );
    } catch (error) {
      if (isSqlError(error) && (await isInHistory(read, migration))) continue;
      throw failureOf({ number: at + 1, name: migration.name }, error);
    }
  }
}
