/* Moves a standalone database into an application, and notices one that would be left behind. */
import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { ClusterError } from '@bellwether/cluster';
import {
  findStoredReplicas,
  ifReadable,
  lockHolder,
  machineReplayer,
  stateBytesOf,
  StateDirectory,
  Survivors,
  writeNewFile,
} from '@bellwether/cluster/internal';
import { DATABASE_FILE, DatabaseMachine } from '../machine/database-machine.ts';
import type { OpenState } from '../machine/open-state.ts';
import { readCurrent, type Replica, untimed, type Log } from '../replica.ts';
import type { Transactions } from '../types.ts';

/** A replica that shares its `dataDir` has a folder that is named after a port. */
const PORT_FOLDER = /^\d{4,5}$/;

/** The directories of a standalone database's replicas in a `dataDir`. */
export function standaloneReplicasIn(dataDir: string): readonly string[] {
  return (ifReadable(() => findStoredReplicas(dataDir)) ?? [])
    .map(({ path }) => path)
    .filter((path) => existsSync(join(new StateDirectory(path, undefined).path, DATABASE_FILE)));
}

/**
 * Writes the database of a stopped `dataDir` to `copy`, with the writes that are only in its log.
 *
 * @throws unless the directory is certain to have every acknowledged write
 */
export async function copyStopped(
  dataDir: string,
  copy: string,
  transactions: Transactions,
): Promise<void> {
  const options = { target: dirname(copy), prefersState: true };
  const survivors = new Survivors(standaloneReplicasIn(dataDir), 'cluster', (group) =>
    machineReplayer(group, new DatabaseMachine(transactions), options),
  );
  const { isComplete, voters, votersRead } = survivors.report.groups[0]!;
  if (!isComplete) {
    throw new Error(
      `it has the complete logs of ${votersRead.length} of ${voters.length} voters, so it may lack ` +
        'the latest writes. Start the standalone database, and import a file from db.backup()',
    );
  }
  for await (const part of survivors.image('omitted').parts) {
    await writeNewFile(copy, stateBytesOf(part));
  }
}

/**
 * Call it before an application creates a database without `importFrom`.
 *
 * @param directory that of the application's replica
 * @throws ClusterError BAD_OPTIONS
 */
export function checkNoneLeftBehind(directory: string): void {
  const found = findLeftBehind(directory);
  if (found !== undefined) throw leftBehind(found);
}

/** The same for a database that exists, because another replica or an earlier start created it. */
export async function checkNotReplaced(
  replica: Replica,
  signal: AbortSignal | undefined,
  log: Log,
): Promise<void> {
  const found = findLeftBehind(resolve(replica.machine.directory, '..', '..'));
  if (found === undefined) return;
  const look = ({ control, isEmpty }: OpenState) => ({ control, isEmpty });
  const { control, isEmpty } = await readCurrent(replica, look, untimed(signal));
  if (control.import !== undefined) return;
  if (isEmpty) throw leftBehind(found);
  log(`${found} holds a standalone database, which was not imported into this one`, 'warn');
}

/** Searches the application's `dataDir` and its folders for a database that is not open here. */
function findLeftBehind(directory: string): string | undefined {
  const dataDir = PORT_FOLDER.test(basename(directory)) ? dirname(directory) : directory;
  const folders = (ifReadable(() => readdirSync(dataDir)) ?? []).filter((it) => !/^\d+$/.test(it));
  return [dataDir, ...folders.map((name) => join(dataDir, name))].find((path) => {
    const replicas = standaloneReplicasIn(path);
    return replicas.length > 0 && replicas.every((it) => lockHolder(it) !== process.pid);
  });
}

function leftBehind(path: string): ClusterError {
  return new ClusterError(
    'BAD_OPTIONS',
    `${path} holds a standalone database, and the application's would start empty. To keep its ` +
      `data, stop it and add importFrom: ${JSON.stringify(path)}. If it has been imported, ` +
      'move its files out; "bellwether inspect" tells them apart. To use both, open it first',
  );
}
