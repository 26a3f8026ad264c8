/*
 * SQLite moves statement journals, sorts and intermediate tables to temporary files when they
 * outgrow its cache. `temp_store = MEMORY` would avoid the files, but one large write could then
 * exhaust the memory of every replica, again at each start.
 *
 * Their directory is one setting for all connections and threads of a driver, including the
 * program's own. So it is changed only if SQLite's choice is unusable, or has less free space than
 * the database's disk. SQLite deletes each file as soon as it has opened it.
 */
import { tmpdir } from 'node:os';
import { dirname, resolve } from 'node:path';
import { hasRoomLike, isWritable } from '@bellwether/cluster/internal';
import { openConnection, type Connection } from '../sql/connection.ts';

/** Writes more than the cache holds. */
const SPILL = 'PRAGMA temp.cache_size = 1; CREATE TEMP TABLE spill AS SELECT zeroblob(65536)';

/** Ends each path that is set here, so that any thread can tell it from the program's own. */
const MARK = '/.';

/** One element for each open database of this thread. */
const directories: string[] = [];

/**
 * Ensures that SQLite can write temporary files while a database is open.
 *
 * @returns a function to call once, after the database is closed
 */
export function provideTemporaryFiles(stateDirectory: string): () => void {
  // The state's own directory is removed during a repair, while other databases go on.
  const directory = dirname(resolve(stateDirectory));
  withSetting((connection, current) => {
    const isChosen = current !== '' || Boolean(process.env['SQLITE_TMPDIR']);
    const mayStay = !current.endsWith(MARK) && (isChosen || systemHasRoomLike(directory));
    if (!mayStay || !canSpill(connection)) setDirectory(connection, directory);
  });
  directories.push(directory);
  return () => {
    directories.splice(directories.indexOf(directory), 1);
    // The last setting stays for other threads. SQLite ignores it once the directory is gone.
    const next = directories.findLast(isWritable);
    if (next === undefined) return;
    withSetting((connection, current) => {
      if (current === directory + MARK) setDirectory(connection, next);
    });
  };
}

/** Uses a connection of its own, because a change drops the connection's temporary triggers. */
function withSetting(work: (connection: Connection, current: string) => void): void {
  const connection = openConnection(':memory:');
  try {
    work(connection, String(connection.query('PRAGMA temp_store_directory')[0]?.[0] ?? ''));
  } finally {
    connection.close();
  }
}

function setDirectory(connection: Connection, directory: string): void {
  connection.exec(`PRAGMA temp_store_directory = '${directory.replaceAll("'", "''")}${MARK}'`);
}

function canSpill(connection: Connection): boolean {
  try {
    connection.exec(SPILL);
    return true;
  } catch {
    return false;
  }
}

/** The directory that SQLite chooses by itself, other than its last resort, the working directory. */
export function systemTemporaryDirectory(): string | undefined {
  const { SQLITE_TMPDIR = '', TMPDIR = '' } = process.env;
  const unix = [SQLITE_TMPDIR, TMPDIR, '/var/tmp', '/usr/tmp', '/tmp'];
  return (process.platform === 'win32' ? [tmpdir()] : unix).find(isWritable);
}

function systemHasRoomLike(directory: string): boolean {
  const system = systemTemporaryDirectory();
  return system !== undefined && hasRoomLike(system, directory);
}
