/* Describes databases, folders and state machines, and changes none of their files. */
import { createReadStream, existsSync, readdirSync, rmSync } from 'node:fs';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type GroupKind,
  isWritable,
  lockHolder,
  type SavedGroup,
  STATE_FOLDER,
  StateDirectory,
} from '@bellwether/cluster/internal';
import type { DatabaseSummary } from '@bellwether/sqlite/internal';
import { DataError } from '../../common/data-error.ts';
import { loadFolder } from '../../tools/backup/folder.ts';
import { DATABASE_FILE, DriverMissing, loadSqlite } from '../../tools/backup/sqlite.ts';
import { removingOnSignal } from '../file-work.ts';

/** A database, a folder or a state machine. */
export interface StoredState extends Partial<DatabaseSummary> {
  /** Null for a standalone database. */
  readonly name: string | null;
  readonly kind: GroupKind;
  /** Of a folder: the name of each `--data`, and the number of their files. */
  readonly folders?: readonly string[];
  readonly files?: number;
  /** Why its contents are not described. */
  readonly note?: string;
}

type Contents = Omit<StoredState, 'name' | 'kind'>;
type Sqlite = Awaited<ReturnType<typeof loadSqlite>>;

/** In SQLite's header, this byte is 1 unless the file uses a WAL. */
const WRITE_VERSION_AT = 18;

const NOT_OPENED = { note: 'no replica has opened it in this directory yet' };

/** The groups of an application in one replica's directory. @throws DataError */
export async function statesOfApp(
  directory: string,
  groups: Iterable<SavedGroup>,
): Promise<readonly StoredState[]> {
  const states: StoredState[] = [];
  for (const { id, name, kind } of groups) {
    if (kind === undefined) continue;
    const read = { sqlite: contentsOfReplica, folder: contentsOfFolder, machine: undefined }[kind];
    states.push({ name, kind, ...(await read?.(directory, id)) });
  }
  return states;
}

/** A standalone database, or those of a host by the numbers of their groups. @throws DataError */
export async function statesOfProgram(directory: string): Promise<readonly StoredState[]> {
  const folder = join(directory, STATE_FOLDER);
  const states: StoredState[] = [];
  for (const entry of existsSync(folder) ? readdirSync(folder) : []) {
    if (!existsSync(join(folder, entry, DATABASE_FILE))) continue;
    const id = Number(entry) || undefined;
    const name = id === undefined ? null : `#${id}`;
    states.push({ name, kind: 'sqlite', ...(await contentsOfReplica(directory, id)) });
  }
  return states;
}

async function contentsOfReplica(directory: string, id: number | undefined): Promise<Contents> {
  const { path, isIncomplete } = new StateDirectory(directory, id);
  const file = join(path, DATABASE_FILE);
  if (isIncomplete || !existsSync(file)) return NOT_OPENED;
  // A file that is being written cannot be copied, but SQLite can read it.
  const isOpen = lockHolder(directory) !== undefined && existsSync(`${file}-shm`);
  return await (isOpen ? contents(file) : contentsOfFile(file));
}

async function contentsOfFolder(directory: string, id: number): Promise<Contents> {
  const { path, isIncomplete, hasFiles } = new StateDirectory(directory, id);
  if (isIncomplete || !hasFiles) return NOT_OPENED;
  const summary = (await loadFolder()).summarizeFolder(path);
  if (summary.folders.length === 0) return { note: 'it has had no checkpoint yet' };
  return { ...summary, note: 'as of its last checkpoint' };
}

/** Reads a copy if SQLite would create or change the files next to it. @throws DataError */
export async function contentsOfFile(file: string): Promise<Contents> {
  const range = { start: WRITE_VERSION_AT, end: WRITE_VERSION_AT };
  const buffer = Buffer.concat(await createReadStream(file, range).toArray());
  if (buffer[0] === 1 && !existsSync(`${file}-journal`)) return await contents(file);
  return await contents(file, (copy, sqlite) => sqlite.copyWithJournals(file, copy));
}

/** @param name for messages */
export function contentsOfBytes(
  name: string,
  bytes: Uint8Array | AsyncIterable<Uint8Array>,
): Promise<Contents> {
  return contents(name, (copy) => writeFile(copy, bytes));
}

async function contents(
  file: string,
  writeCopy?: (copy: string, sqlite: Sqlite) => Promise<void>,
): Promise<Contents> {
  try {
    const sqlite = await loadSqlite();
    if (writeCopy === undefined) return sqlite.summarizeDatabase(file);
    const scratch = await mkdtemp(join(placeForCopy(), 'bellwether-inspect-'));
    const copy = join(scratch, DATABASE_FILE);
    return await removingOnSignal(scratch, () => writeCopy(copy, sqlite))
      .then(() => sqlite.summarizeDatabase(copy))
      .finally(() => rmSync(scratch, { recursive: true, force: true }));
  } catch (error) {
    if (error instanceof DriverMissing) return { note: error.message };
    const { message, syscall } = error as NodeJS.ErrnoException;
    const advice =
      syscall === 'write' || syscall === 'mkdtemp' ? '. Set TMPDIR to a place for a copy' : '';
    throw new DataError(`${file}: ${message}${advice}`);
  }
}

/** In a container, the replica's volume may be the only writable place. */
function placeForCopy(): string {
  return [tmpdir(), process.env['BELLWETHER_DATA_DIR'] ?? ''].find(isWritable) ?? tmpdir();
}
