/*
 * The files of durable state machines, in a node's data directory:
 *
 *     durable-state/default/              the state of a Cluster
 *     durable-state/<group>/              the state of a named group, by its number
 *     durable-state/<name>.restoring      that state is incomplete, and is never opened
 */
import { existsSync } from 'node:fs';
import { mkdir, open, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { realTime } from '@bellwether/basics';
import { asideDirectory, PRIVATE_DIRECTORY, PRIVATE_FILE } from '@bellwether/storage';
import { RealFileSystem, type GroupId } from '@bellwether/storage';

export const STATE_FOLDER = 'durable-state';

const RESTORING = '.restoring';

/** The directory of one durable state machine. Methods reject with system errors. */
export class StateDirectory {
  readonly path: string;
  readonly #dataDirectory: string;

  /** @param group undefined for the default group */
  constructor(dataDirectory: string, group: GroupId | undefined) {
    this.#dataDirectory = dataDirectory;
    this.path = join(dataDirectory, STATE_FOLDER, String(group ?? 'default'));
  }

  /** True if a restore has begun and not ended. */
  get isIncomplete(): boolean {
    return existsSync(this.path + RESTORING);
  }

  async create(): Promise<void> {
    if (existsSync(this.path)) return;
    await mkdir(this.path, { ...PRIVATE_DIRECTORY, recursive: true });
    await flushDirectory(dirname(this.path));
    await flushDirectory(this.#dataDirectory);
  }

  /** Empties the directory, which is incomplete until `complete`. */
  async clear(): Promise<void> {
    await this.create();
    await writeFile(this.path + RESTORING, '', PRIVATE_FILE);
    await flushDirectory(dirname(this.path));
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
    const aside = asideDirectory(new RealFileSystem(), this.#dataDirectory, realTime.wallMs());
    const target = join(aside, STATE_FOLDER, basename(this.path));
    await mkdir(dirname(target), { ...PRIVATE_DIRECTORY, recursive: true });
    await rename(this.path, target);
    await flushDirectory(dirname(target));
    await this.create();
    return target;
  }
}

/** Removes the states of all groups up to `newest`, except for `kept`. */
export async function eraseGroupStates(
  dataDirectory: string,
  kept: readonly GroupId[],
  newest: GroupId,
): Promise<void> {
  const folder = join(dataDirectory, STATE_FOLDER);
  if (!existsSync(folder)) return;
  const keptGroups = new Set(kept);
  for (const name of await readdir(folder)) {
    const group = Number.parseInt(name, 10);
    if (group <= newest && !keptGroups.has(group)) await remove(join(folder, name));
  }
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
