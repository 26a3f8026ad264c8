import * as fs from 'node:fs';
import { posix } from 'node:path';
import { resolve } from 'node:path';
import { codeOf, FolderError, unlessGone } from '../errors.ts';
import { mountGeneration } from '../linux/files.ts';
import { pace } from '../pace.ts';
import { bytesOfText, nameOf, native, parentOf, PathMap, rootOf, textOfBytes } from '../paths.ts';
import type { Entry } from '../state/entry.ts';
import { COMPANION, exclusionsOf } from './exclusions.ts';
import { canSetOwners } from './files.ts';
import { readMounts, realPathAvoiding, Volumes } from './volumes.ts';
import { Watch, type WatchListener } from './watch.ts';

export interface FolderPlace {
  /** The same on all replicas. */
  readonly name: string;
  readonly path: string;
}

export interface LocalOptions {
  readonly folders: readonly FolderPlace[];
  readonly exclude: readonly string[];
  /** Bellwether's own directories, which are left out if they lie in a folder. Their mounts may hang. */
  readonly ownDirectories: readonly string[];
  /** For tests; see `Watch`. */
  readonly eventsMax?: number | undefined;
}

/** What this replica last saw of a name on its disk. */
export interface Known {
  readonly ino: number;
  /** Negated if the file could have changed without a new time, and NaN if it is not known. */
  ctimeMs: number;
  /** The stored entry that it equalled then, if that is known. */
  entry: Entry | undefined;
}

const { O_RDONLY, O_NOFOLLOW, O_NONBLOCK, O_DIRECTORY } = fs.constants;

const isWithin = (path: string, top: string): boolean => path === top || path.startsWith(`${top}/`);

/** The program's folders on this machine. No method follows a link out of them. */
export class LocalFolders {
  readonly watch: Watch;
  readonly volumes = new Volumes();
  readonly known = new PathMap<Known>();
  /** The real path of each folder, by its name. */
  readonly roots: ReadonlyMap<string, string>;
  readonly exclude: readonly string[];
  /** What is mounted read-only inside a folder, as a ConfigMap is, belongs to this machine. */
  readOnly: ReadonlySet<string> = new Set();
  readonly #exclusions: RegExp;
  readonly #own: readonly string[];
  readonly #byInode = new Map<number, string>();
  #mounts: string | undefined;
  #mountGeneration = 0;

  /** Creates the folders that are missing. @throws FolderError; system errors */
  constructor({ folders, exclude, ownDirectories, eventsMax }: LocalOptions) {
    const real = (path: string): string => {
      fs.mkdirSync(path, { recursive: true });
      return fs.realpathSync.native(path, 'latin1');
    };
    this.roots = new Map(folders.map(({ name, path }) => [bytesOfText(name), real(path)]));
    this.exclude = exclude;
    this.#exclusions = exclusionsOf(exclude);
    const mounts = readMounts().map(({ place }) => place);
    const avoided = new Set(mounts.filter((it) => !this.#isAbove(it)));
    this.#own = ownDirectories.flatMap(
      (path) => this.pathOf(realPathAvoiding(bytesOfText(resolve(path)), avoided)) ?? [],
    );
    this.watch = new Watch(eventsMax);
    this.checkMounts('standby');
    this.volumes.check();
  }

  /** Passes on the events of names that are replicated. */
  listen(listener: WatchListener | undefined): void {
    this.watch.listener = listener && {
      onOverflow: () => listener.onOverflow(),
      onEvent: (path, type) => void (this.isExcluded(path) || listener.onEvent(path, type)),
      // An excluded name is not known.
      onAccess: (path, type) => this.known.get(path) && listener.onAccess?.(path, type),
    };
  }

  /**
   * A directory's watch misses the writes through any other name of a file.
   *
   * @param statOf is asked after a new name would have caused an event
   * @throws FolderError
   */
  watchFile(path: string, statOf: () => fs.Stats): void {
    const place = this.placeOf(path);
    this.watch.addLinks(path, place);
    if (statOf().nlink > 1) this.watch.addFile(path, place);
  }

  /**
   * A mount causes no event, and the watch stays on the directory that it hides.
   *
   * @param role only a standby accepts new volumes. A program may mount and unmount its own, and
   *   must not continue on another one
   */
  checkMounts(role: 'active' | 'standby'): void {
    const generation = mountGeneration();
    if (role === 'active' && generation === this.#mountGeneration) return;
    const isInside = (place: string): boolean => {
      const path = this.pathOf(place);
      return path !== undefined && !this.#isLeftOut(path);
    };
    const mounts = readMounts().filter(({ place }) => this.#isAbove(place) || isInside(place));
    const readOnly = mounts.filter((it) => it.isReadOnly && !this.#isAbove(it.place));
    this.readOnly = new Set(readOnly.map(({ place }) => this.pathOf(place)!));
    const volumes = mounts.filter((it) => !readOnly.includes(it)).map(({ place }) => place);
    this.volumes.update(volumes, role === 'standby');
    const lines = mounts.map(({ line }) => line).join();
    if (lines !== (this.#mounts ?? lines)) this.watch.overflow();
    this.#mounts = lines;
    this.#mountGeneration = generation;
  }

  /** True for a directory that cannot be removed, because something read-only is mounted below it. */
  leadsToReadOnly(path: string): boolean {
    return this.readOnly.values().some((it) => isWithin(it, path));
  }

  /** True unless the text of this symbolic link names a place in the folders. */
  pointsOutside(path: string, target: string): boolean {
    return this.pathOf(posix.resolve(this.placeOf(parentOf(path)), target)) === undefined;
  }

  placeOf(path: string): string {
    const root = rootOf(path);
    return this.roots.get(root)! + path.slice(root.length);
  }

  /** Undefined for a real path outside the folders. */
  pathOf(place: string): string | undefined {
    for (const [name, root] of this.roots)
      if (place === root || place.startsWith(`${root}/`)) return name + place.slice(root.length);
    return undefined;
  }

  /** For messages. */
  describe(path: string): string {
    return textOfBytes(this.placeOf(path));
  }

  isExcluded(path: string): boolean {
    for (const it of this.readOnly) if (isWithin(path, it)) return true;
    return this.#isLeftOut(path);
  }

  /** A database and its journal are only useful together. */
  #isLeftOut(path: string): boolean {
    if (this.#own.some((it) => isWithin(path, it))) return true;
    const isMatch = this.#exclusions.test(path);
    const database = path.replace(COMPANION, '');
    if (database === path) return isMatch;
    return this.#exclusions.test(database) || (isMatch && !this.#exists(database));
  }

  stat(path: string): fs.Stats | undefined {
    return unlessGone(() => fs.lstatSync(native(this.placeOf(path)), { throwIfNoEntry: false }));
  }

  /** True for another user's file that this one can neither read nor write, and so is not the program's. */
  isLocked(path: string, { uid }: fs.Stats): boolean {
    if (uid === process.geteuid?.() || canSetOwners()) return false;
    const isDenied = (mode: number): boolean => {
      try {
        fs.accessSync(native(this.placeOf(path)), mode);
        return false;
      } catch (error) {
        return codeOf(error) === 'EACCES';
      }
    };
    return (
      !this.stat(path)?.isSymbolicLink() &&
      isDenied(fs.constants.R_OK) &&
      isDenied(fs.constants.W_OK)
    );
  }

  /** The paths in a directory, without the excluded ones. */
  async list(path: string): Promise<string[]> {
    const place = native(this.placeOf(path));
    const paths: string[] = [];
    for (const name of unlessGone(() => fs.readdirSync(place, 'latin1')) ?? []) {
      // Unlike a concatenation, the result of `join` does not keep its parts in memory.
      const child = [path, name].join('/');
      if (!this.isExcluded(child)) paths.push(child);
      await pace();
    }
    return paths;
  }

  /** False if a link has taken the place of this directory, or of one above it. */
  isReal(path: string): boolean {
    const place = this.placeOf(path);
    return unlessGone(() => fs.realpathSync.native(native(place), 'latin1')) === place;
  }

  readLink(path: string): string | undefined {
    const place = native(this.placeOf(path));
    try {
      return fs.readlinkSync(place, 'latin1');
    } catch (error) {
      if (this.stat(path)?.isSymbolicLink()) throw error;
      return undefined;
    }
  }

  /** Undefined if it is gone, or if a link has taken the place of it or of a directory above it. */
  open(path: string, flags = O_RDONLY): number | undefined {
    const place = this.placeOf(path);
    const descriptor = unlessGone(() =>
      fs.openSync(native(place), flags | O_NOFOLLOW | O_NONBLOCK),
    );
    if (descriptor === undefined) return undefined;
    if (fs.readlinkSync(`/proc/self/fd/${descriptor}`, 'latin1') === place) return descriptor;
    fs.closeSync(descriptor);
    return undefined;
  }

  /**
   * Passes a name for `path` that stays in its directory, whatever happens to the names above it. A
   * read-only directory is writable meanwhile.
   *
   * @throws FolderError if that directory is missing
   */
  inParent<T>(path: string, use: (place: string | Buffer) => T): T {
    const parent = this.open(parentOf(path), O_RDONLY | O_DIRECTORY);
    if (parent === undefined) throw new FolderError(`${this.describe(parentOf(path))} is gone`);
    const { mode, uid } = fs.fstatSync(parent);
    const isReadOnly = (mode & 0o200) === 0 && uid === process.geteuid?.();
    try {
      if (isReadOnly) fs.fchmodSync(parent, mode | 0o200);
      return use(native(`/proc/self/fd/${parent}/${nameOf(path)}`));
    } finally {
      if (isReadOnly) fs.fchmodSync(parent, mode);
      fs.closeSync(parent);
    }
  }

  /** The first known name of a file. Its number may since have been given to another. */
  pathOfInode(ino: number): string | undefined {
    const path = this.#byInode.get(ino);
    return path !== undefined && this.known.get(path)?.ino === ino ? path : undefined;
  }

  remember(path: string, known: Known, role: 'file' | 'other'): void {
    this.#release(path);
    this.known.set(path, known);
    if (role === 'file') this.#byInode.set(known.ino, path);
  }

  /** Only this name. What is below it is forgotten first. */
  forget(path: string): void {
    this.#release(path);
    this.known.set(path, undefined);
    this.watch.remove(path);
  }

  /** True for a folder itself too. */
  #isAbove(place: string): boolean {
    return this.roots.values().some((root) => isWithin(root, place));
  }

  #exists(path: string): boolean {
    return fs.existsSync(native(this.placeOf(path)));
  }

  #release(path: string): void {
    const ino = this.known.get(path)?.ino;
    if (ino !== undefined && this.#byInode.get(ino) === path) this.#byInode.delete(ino);
  }
}
