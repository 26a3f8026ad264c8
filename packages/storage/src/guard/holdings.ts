import { basename, dirname } from 'node:path';
import { isMissing } from '../errors.ts';
import type { File, FileId, FileSystem } from '../file-system.ts';
import { isSnapshotName, sequenceOfName } from '../format.ts';
import { DISK_FILE, IDENTITY_FILE, PEER_DISKS_FILE } from '../identity-file.ts';
import { ELSEWHERE_NAMES } from '../log-place.ts';
import { HeldFile } from './held-file.ts';

const GROUP_DIRECTORY = /\/groups\/\d+$/;

interface Lock {
  readonly unlock: () => void;
  /** Undefined on a file system whose locks are not files. */
  readonly id: FileId | undefined;
}

export const lockPathOf = (directory: string): string => `${directory}/lock`;

/** The locks of a node, and the files below them that its next start needs. */
export class Holdings {
  readonly #fileSystem: FileSystem;
  readonly #companions: ReadonlySet<string>;
  readonly #ofOthers: readonly string[];
  readonly #locks = new Map<string, Lock>();
  /** By directory and name. */
  readonly #files = new Map<string, Map<string, HeldFile>>();

  /** @param companions names of small files that others may write beside the log */
  constructor(fileSystem: FileSystem, companions: readonly string[]) {
    this.#fileSystem = fileSystem;
    this.#ofOthers = companions;
    this.#companions = new Set([IDENTITY_FILE, DISK_FILE, PEER_DISKS_FILE, ...companions]);
  }

  get files(): HeldFile[] {
    return [...this.#files.values()].flatMap((files) => [...files.values()]);
  }

  get lockedDirectories(): string[] {
    return [...this.#locks.keys()];
  }

  at(path: string): HeldFile | undefined {
    return this.#files.get(dirname(path))?.get(basename(path));
  }

  namesIn(directory: string): Iterable<string> {
    return this.#files.get(directory)?.keys() ?? [];
  }

  /** Replaces a lock that this node had there. */
  lock(directory: string): void {
    const unlock = this.#fileSystem.lock(directory);
    this.#locks.get(directory)?.unlock();
    this.#locks.set(directory, { unlock, id: this.#fileSystem.identify(lockPathOf(directory)) });
  }

  unlock(directory: string): void {
    const lock = this.#locks.get(directory);
    this.#locks.delete(directory);
    for (const [folder, files] of this.#files) {
      if (this.#isGuarded(folder)) continue;
      for (const file of files.values()) file.release();
      this.#files.delete(folder);
    }
    lock?.unlock();
  }

  /** Holds the files of a directory when it is first listed. */
  adopt(directory: string, names: readonly string[]): void {
    if (this.#files.has(directory) || !this.#isGuarded(directory)) return;
    this.#files.set(directory, new Map());
    for (const name of names) this.holdExisting(`${directory}/${name}`);
  }

  /** Holds the companions that others have created since their directory was listed. */
  adoptCompanions(): void {
    for (const directory of this.#locks.keys()) {
      if (!this.#files.has(directory)) continue;
      const paths = this.#ofOthers.map((name) => `${directory}/${name}`);
      for (const path of paths) {
        const hasAppeared = this.at(path) === undefined && this.isLost({ path, id: undefined });
        if (hasAppeared) this.holdExisting(path);
      }
    }
  }

  /** Does nothing for a file that is missing, or that no start needs. */
  holdExisting(path: string): void {
    const id = this.isNeeded(path) ? this.#fileSystem.identify(path) : undefined;
    if (id === undefined) return;
    try {
      this.hold(path, id, this.#fileSystem.open(path, 'read'));
    } catch (error) {
      if (!isMissing(error) && !this.isCompanion(path)) throw error;
      this.release(path);
    }
  }

  hold(path: string, id: FileId, file: File): void {
    this.release(path);
    const files = this.#files.get(dirname(path)) ?? new Map<string, HeldFile>();
    this.#files.set(dirname(path), files.set(basename(path), new HeldFile(path, id, file)));
  }

  release(path: string): void {
    this.at(path)?.release();
    this.#files.get(dirname(path))?.delete(basename(path));
  }

  isNeeded(path: string): boolean {
    const name = basename(path);
    const isOfLog =
      sequenceOfName(name) !== undefined || isSnapshotName(name) || ELSEWHERE_NAMES.includes(name);
    return (isOfLog || this.isCompanion(path)) && this.#isGuarded(dirname(path));
  }

  isCompanion(path: string): boolean {
    return this.#companions.has(basename(path));
  }

  /** True if the file's name is gone, or belongs to another file. */
  isLost({ path, id }: Pick<HeldFile, 'path'> & Pick<Lock, 'id'>): boolean {
    try {
      return this.#fileSystem.identify(path) !== id;
    } catch (error) {
      // A failed look-up, as without permission, says nothing about the file.
      if ((error as NodeJS.ErrnoException).code === undefined) throw error;
      return false;
    }
  }

  lostFiles(): HeldFile[] {
    return this.files.filter((file) => this.isLost(file));
  }

  /** The directories whose lock file is lost. */
  lostLocks(): string[] {
    return [...this.#locks]
      .filter(([directory, { id }]) => this.isLost({ path: lockPathOf(directory), id }))
      .map(([directory]) => directory);
  }

  #isGuarded(directory: string): boolean {
    if (this.#locks.has(directory)) return true;
    return GROUP_DIRECTORY.test(directory) && this.#locks.has(dirname(directory));
  }
}
