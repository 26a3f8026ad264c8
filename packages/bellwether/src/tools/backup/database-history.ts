/* Finds the history of a database in one replica's data directory. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ifReadable, StateDirectory } from '@bellwether/cluster/internal';
import { DataError } from '../../common/data-error.ts';
import { type DurableHistory, openDurableHistory } from './durable-history.ts';
import { DATABASE_FILE, loadSqlite } from './sqlite.ts';
import { storedGroup } from './stored-group.ts';

/** @throws as `openDurableHistory` */
export async function openDatabaseHistory(
  path: string,
  name: string | undefined,
  backups: string | undefined,
): Promise<DurableHistory> {
  const place = storedGroup(path, name);
  const { directory, group } = place;
  const state = new StateDirectory(directory, group);
  const file = join(state.path, DATABASE_FILE);
  if (!existsSync(file) && (group === undefined || state.hasFiles)) {
    throw new DataError(`${directory} has no database${name ? ` ${JSON.stringify(name)}` : ''}`);
  }
  const { appliedIndexOf } = await loadSqlite();
  // The log records a commit only with the next write. Opening a closed database would add files.
  const index = existsSync(`${file}-shm`) ? ifReadable(() => appliedIndexOf(file)) : undefined;
  return await openDurableHistory(
    { ...place, applied: { index: index ?? 0 } },
    { backups, presentIndex: index, page: 'docs/operating/sqlite.md' },
  );
}
