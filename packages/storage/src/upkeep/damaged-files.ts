import { linkSync, writeFileSync } from 'node:fs';
import { lstat, readdir, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { SnapshotMetadata } from '@bellwether/raft';
import type { FileSystem } from '../file-system.ts';
import { DAMAGED_BYTES_MAX, DAMAGED_FOLDERS_MAX, STORAGE_LIMITS } from '../limits.ts';
import { PRIVATE_FILE } from '../private-modes.ts';
import { asideDirectory, DAMAGED_FOLDER } from '../set-aside.ts';
import { SnapshotStore } from '../snapshot-store.ts';
import type { SnapshotWriter } from '../snapshot-writer.ts';

const NOTE = 'note.txt';
const STAMP = /^\d{8}T\d{6}Z$/;

export interface DamagedFilesOptions {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly logDirectory?: string | undefined;
  readonly clusterId: string;
  /** Returns ms since 1970. */
  readonly wallMs: () => number;
}

/** Keeps the evidence of a running node's repairs in `damaged/<time>/`. Methods throw system errors. */
export class DamagedFiles {
  readonly #options: DamagedFilesOptions;
  /** Longest first, because one may lie within the other. */
  readonly #roots: readonly string[];

  constructor(options: DamagedFilesOptions) {
    const { directory, logDirectory = directory } = options;
    this.#options = options;
    this.#roots = [...new Set([directory, logDirectory])].sort((a, b) => b.length - a.length);
  }

  /**
   * Keeps a file as a hard link, which takes neither time nor space, and works for a file that
   * cannot be read. A file that an earlier start has kept gets no second folder.
   *
   * @returns the folder
   */
  keepFile(path: string, note: string): string {
    const root = this.#roots.find((each) => path.startsWith(`${each}/`)) ?? dirname(path);
    const earlier = this.#folderWith(root, path);
    if (earlier !== undefined) return earlier;
    const folder = this.#newFolder(root, note);
    const kept = folder + path.slice(root.length);
    this.#options.fileSystem.makeDirectory(dirname(kept));
    linkSync(path, kept);
    return folder;
  }

  /** Begins a snapshot that is only evidence. @param group undefined for the default group */
  keepState(
    metadata: SnapshotMetadata,
    group: number | undefined,
    note: string,
  ): { readonly folder: string; readonly writer: SnapshotWriter } {
    const { fileSystem, clusterId } = this.#options;
    const folder = this.#newFolder(this.#options.directory, note);
    const directory = group === undefined ? folder : `${folder}/groups/${group}`;
    fileSystem.makeDirectory(directory);
    const store = new SnapshotStore(
      { fileSystem, directory, clusterId, limits: STORAGE_LIMITS },
      [],
    );
    return { folder, writer: store.begin(metadata) };
  }

  /** Removes the oldest folders beyond the limits, never the newest. Does not reject. */
  async prune(): Promise<void> {
    for (const root of this.#roots) await pruneIn(`${root}/${DAMAGED_FOLDER}`).catch(() => {});
  }

  #folderWith(root: string, path: string): string | undefined {
    const { fileSystem } = this.#options;
    const id = fileSystem.identify(path);
    if (id === undefined) throw new Error('it no longer exists');
    return fileSystem
      .list(`${root}/${DAMAGED_FOLDER}`)
      .map((name) => `${root}/${DAMAGED_FOLDER}/${name}`)
      .find((folder) => fileSystem.identify(folder + path.slice(root.length)) === id);
  }

  #newFolder(root: string, note: string): string {
    const { fileSystem, wallMs } = this.#options;
    const folder = asideDirectory(fileSystem, root, wallMs());
    writeFileSync(`${folder}/${NOTE}`, `${note}\n`, PRIVATE_FILE);
    return folder;
  }
}

async function pruneIn(directory: string): Promise<void> {
  const names = (await readdir(directory)).filter((name) => STAMP.test(name));
  let bytes = 0;
  for (const [newer, name] of names.sort().reverse().entries()) {
    const folder = `${directory}/${name}`;
    bytes += await bytesIn(folder);
    const isKept = newer === 0 || (newer < DAMAGED_FOLDERS_MAX && bytes <= DAMAGED_BYTES_MAX);
    if (!isKept) await rm(folder, { recursive: true, force: true });
  }
}

async function bytesIn(folder: string): Promise<number> {
  let bytes = 0;
  for (const name of await readdir(folder, { recursive: true })) {
    bytes += (await lstat(`${folder}/${name}`)).size;
  }
  return bytes;
}
