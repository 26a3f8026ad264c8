/* Turns a private copy of a database into a backup. */
import { OWN_CALLS } from '@bellwether/cluster/internal';
import { isSqlError } from '../errors.ts';
import { readDatabase } from '../sql/connection.ts';
import { checkFormat } from '../sql/format.ts';
import { quoteName } from '../sql/values.ts';
import { checkStructure } from './integrity.ts';
import { removeJournals } from './journals.ts';
import { withThread, type ThreadConnection } from './sql-thread.ts';
import { schemaOf, sqlErrorOf } from './stored-schema.ts';
import { vacuumPrivate } from './vacuum.ts';

/** The migration history stays. */
const DETACH = 'DROP TABLE IF EXISTS _bellwether_meta; DROP TABLE IF EXISTS _bellwether_import';

/**
 * Makes the copy one verified, self-contained file that belongs to no cluster.
 *
 * @throws StateDamaged; ClusterError newerFormat
 */
export async function detach(connection: ThreadConnection, file: string): Promise<void> {
  await connection.exec('PRAGMA journal_mode = DELETE');
  // A copy on a mount is that of an open replica, which has checked its format.
  if (connection.files === OWN_CALLS) readDatabase(file, checkFormat);
  await connection.exec(DETACH);
  await checkStructure(connection);
}

/** As `detach`, and removes what is left of deleted rows. */
export async function makeStandalone(file: string, files = OWN_CALLS): Promise<void> {
  const work = async (connection: ThreadConnection): Promise<void> => {
    await detach(connection, file);
    await purge(connection, file);
  };
  try {
    await withThread(file, 'write', work, undefined, files);
  } finally {
    await removeJournals(file, files);
  }
}

/** Removes what is left of deleted rows. Without room for that, a larger backup beats none. */
export async function purge(connection: ThreadConnection, file: string): Promise<void> {
  try {
    for (const { type, name, sql } of await schemaOf(connection)) {
      if (type !== 'virtual table' || !/\busing\W+fts[345]\b/i.test(sql)) continue;
      // A full-text index keeps the words of deleted rows until it is merged.
      const table = quoteName(name);
      await sqlErrorOf(connection.exec(`INSERT INTO ${table} (${table}) VALUES ('optimize')`));
    }
    await vacuumPrivate(connection, file);
  } catch (error) {
    if (!isSqlError(error) && !isOutOfSpace(error)) throw error;
    // This also plays back the journal of an unfinished write.
    await connection.open(file, 'write');
    await checkStructure(connection);
    warnNotPurged(error);
  }
}

export const isOutOfSpace = (error: unknown): boolean =>
  /^(?:ENOSPC|EDQUOT)$/.test(String((error as { code?: unknown }).code));

export function warnNotPurged(cause: unknown): void {
  const text = 'the backup could not be compacted, and may contain deleted rows';
  process.emitWarning(`${text}: ${(cause as Error).message}`, 'DatabaseWarning');
}
