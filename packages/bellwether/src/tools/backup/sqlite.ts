import type * as Internal from '@bellwether/sqlite/internal';
import { DataError } from '../../common/data-error.ts';

export const DATABASE_FILE = 'database.sqlite';

/** This Node.js has no SQLite driver. */
export class DriverMissing extends DataError {}

/** Loads SQLite's code, which most commands do not need. @throws DriverMissing */
export async function loadSqlite(): Promise<typeof Internal> {
  const sqlite = await import('@bellwether/sqlite/internal');
  try {
    sqlite.loadDriver();
  } catch (error) {
    throw sqlite.isSqlError(error) ? new DriverMissing(error.message) : error;
  }
  return sqlite;
}
