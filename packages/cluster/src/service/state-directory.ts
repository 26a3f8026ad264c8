/*
 * The files of durable state machines, in a node's data directory:
 *
 *     durable-state/default/              the state of a Cluster
 *     durable-state/<group>/              the state of a named group, by its number
 *     durable-state/<name>.restoring      that state is incomplete, and is never opened
 */
import { existsSync, opendirSync } from 'node:fs';
import { mkdir, open, readdir, rename, rm, rmdir, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { realTime } from '@bellwether/basics';
import { asideDirectory, PRIVATE_DIRECTORY, PRIVATE_FILE } from '@bellwether/storage';
import { lockHolder, RealFileSystem, type FileId, type GroupId } from '@bellwether/storage';
import { COMPARISON_FILE } from './comparison-file.ts';

export const STATE_FOLDER = 'durable-state';

const RESTORING = '.restoring';

const fileSystem = new RealFileSystem();

/** The directory of one durable state machine. Methods reject with system errors. */
export class StateDirectory {
  readonly path: string;
  readonly #dataDirectory: string;
  #opened: { readonly id: FileId | undefined; readonly hasFiles: boolean } | undefined;
  #onKept: ((path: string) => void) | undefined;

  /** @param group undefined for the default group */
  constructor(dataDirectory: string, group: GroupId | undefined) {
    this.#dataDirectory = dataDirectory;
    this.path = join(dataDirectory, STATE_FOLDER, String(group ?? 'default'));
  }

  /** True if a restore has begun and not ended. */
  get isIncomplete(): boolean {
    return existsSync(this.path + RESTORING);
  }

  /** Reads one name, however many there are. */
  get hasFiles(): boolean {
    if (!existsSync(this.path)) return false;
    const entries = opendirSync(this.path, { bufferSize: 1 });
    try {
      return entries.readSync() !== null;
    } finally {
      entries.closeSync();
    }
  }

  onOpened(): void {
    this.#opened = { id: fileSystem.identify(this.path), hasFiles: this.hasFiles };
  }

  /** True if the directory was removed, replaced or emptied since `onOpened`. */
  isLost(): boolean {
    if (fileSystem.identify(this.path) !== this.#opened?.id) return true;
    return this.#opened?.hasFiles === true && !this.hasFiles;
  }

  /** The log locks its directory again only if no other node has files there. */
  checkNotTaken(): void {
    if (lockHolder(this.#dataDirectory) === process.pid) return;
    throw new Error(`this node does not hold the lock of ${this.#dataDirectory}`);
  }

  async create(): Promise<void> {
    if (existsSync(this.path)) return;
    await mkdir(this.path, { ...PRIVATE_DIRECTORY, recursive: true });
    await flushDirectory(dirname(this.path));
    await flushDirectory(this.#dataDirectory);
  }

  /** Makes the next `clear` set the files aside. */
  keepAtNextClear(onKept: (path: string) => void): void {
    this.#onKept = onKept;
  }

  /** Empties the directory, which is incomplete until `complete`. */
  async clear(): Promise<void> {
    await this.create();
    await writeFile(this.path + RESTORING, '', PRIVATE_FILE);
    await flushDirectory(dirname(this.path));
    if (this.#onKept !== undefined) this.#onKept(await this.setAside());
    this.#onKept = undefined;
    await remove(this.path);
    await this.create();
  }

  async flushFiles(): Promise<void> {
    for (const entry of await readdir(this.path, { recursive: true, withFileTypes: true })) {
      const path = join(entry.parentPath, entry.name);
      if (entry.isDirectory()) await flushDirectory(path);
      else if (entry.isFile()) await flush(path, 'r+');
    }
    await flushDirectory(this.path);
  }

  async complete(): Promise<void> {
    await remove(this.path + RESTORING);
    await flushDirectory(dirname(this.path));
  }

  /** Moves the state to `damaged/<time>/`, and returns its new path. */
  async setAside(): Promise<string> {
    const aside = asideDirectory(fileSystem, this.#dataDirectory, realTime.wallMs());
    const target = join(aside, STATE_FOLDER, basename(this.path));
    await mkdir(dirname(target), { ...PRIVATE_DIRECTORY, recursive: true });
    await rename(this.path, target);
    await flushDirectory(dirname(target));
    await this.create();
    return target;
  }

  /** Undoes `setAside`, and discards what was written since. */
  async takeBack(kept: string): Promise<void> {
    await remove(this.path);
    await rename(kept, this.path);
    await flushDirectory(dirname(this.path));
    // Another group may have files in the same folder.
    await rmdir(dirname(kept))
      .then(() => rmdir(dirname(dirname(kept))))
      .catch(() => undefined);
  }
}

/** Removes the states of all groups up to `newest`, except for `kept`. */
export async function eraseGroupStates(
  dataDirectory: string,
  kept: readonly GroupId[],
  newest: GroupId,
): Promise<void> {
  const keptGroups = new Set(kept);
  const eraseIn = async (folder: string, groupOf: (name: string) => number): Promise<void> => {
    for (const name of existsSync(folder) ? await readdir(folder) : []) {
      const group = groupOf(name);
      if (group <= newest && !keptGroups.has(group)) await remove(join(folder, name));
    }
  };
  await eraseIn(join(dataDirectory, STATE_FOLDER), (name) => Number.parseInt(name, 10));
  await eraseIn(dataDirectory, (name) => Number(COMPARISON_FILE.exec(name)?.[1]));
}

const remove = (path: string): Promise<void> => rm(path, { recursive: true, force: true });

/** Does not block the event loop. Does nothing on Windows, which cannot open a directory. */
export async function flushDirectory(path: string): Promise<void> {
  if (process.platform !== 'win32') await flush(path, 'r');
}

async function flush(path: string, flags: string): Promise<void> {
  const file = await open(path, flags);
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}
