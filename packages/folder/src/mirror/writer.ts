import * as fs from 'node:fs';
import { FolderError, unlessGone } from '../errors.ts';
import { FOLDER_LIMITS } from '../limits.ts';
import {
  applyAttributes,
  canSetOwners,
  ifPermitted,
  kindOf,
  mtimeUsOf,
  secondsOf,
} from '../local/files.ts';
import { HardLinks } from '../local/hard-links.ts';
import type { LocalFolders } from '../local/local-folders.ts';
import { hasConnection, journalModeOf, OF_WAL, withFile } from '../local/sqlite-files.ts';
import type { OnNotice } from '../notices.ts';
import { pace } from '../pace.ts';
import { native, parentOf } from '../paths.ts';
import type { Entry } from '../state/entry.ts';
import type { Store } from '../state/store.ts';
import { isEqual, update } from './file-copy.ts';
import type { SetAside } from './set-aside.ts';

export interface WriterParts {
  readonly local: LocalFolders;
  readonly aside: SetAside;
  readonly onNotice: OnNotice;
  /** The path must be looked at again. */
  readonly mark: (path: string) => void;
}

const { O_RDONLY, O_RDWR, O_CREAT, O_EXCL, O_DIRECTORY } = fs.constants;

/** Makes one name on disk what the store has published. */
export class Writer {
  /** A change up to this time was made by this replica or its program. */
  ownUntilMs = 0;
  /** The directories whose attributes must be set when their contents are complete. */
  readonly directories = new Set<string>();
  readonly #parts: WriterParts;
  readonly #links = new HardLinks();
  /** Directories that may have been moved here, and whose files would have kept their times. */
  readonly #movedIn = new Set<string>();
  /** The modification times of the inodes to which this replica has added or removed a name. */
  readonly #relinked = new Map<number, number>();

  constructor(parts: WriterParts) {
    this.#parts = parts;
  }

  /** The caller has written the parent, and a hard link's target. */
  async write(store: Store, path: string): Promise<void> {
    const { local } = this.#parts;
    const entry = store.tree.published(path);
    const stats = local.stat(path);
    if (stats === undefined) this.#forget(path);
    this.#links.set(path, entry?.kind === 'hardLink' ? entry.target : undefined);
    if (entry === undefined && stats !== undefined && local.isLocked(path, stats)) return;
    if (entry === undefined && stats?.isFile() && OF_WAL.test(path))
      await this.#cutOffConnections(path.replace(OF_WAL, ''));
    if (entry === undefined) return this.#clear(path, stats && kindOf(stats) && stats);
    if (entry.kind === 'directory') return this.#writeDirectory(store, path, stats);
    if (entry.kind === 'symlink') return this.#writeSymlink(path, entry, stats);
    if (entry.kind === 'hardLink') return this.#writeHardLink(path, entry, stats);
    const unpin = store.pin([entry]);
    await this.#writeFile(store, path, entry, stats).finally(unpin);
  }

  async finishDirectories(store: Store): Promise<void> {
    const { local } = this.#parts;
    for (const path of this.directories) {
      const entry = store.tree.published(path);
      if (entry?.kind === 'directory')
        withFile(local.open(path, O_RDONLY | O_DIRECTORY), (it) => applyAttributes(it, entry));
      this.directories.delete(path);
      await pace();
    }
  }

  async #writeDirectory(store: Store, path: string, found: fs.Stats | undefined): Promise<void> {
    const { local, mark } = this.#parts;
    if (!found?.isDirectory()) {
      if (parentOf(path) !== '') {
        await this.#clear(path, found);
        this.#inParent(path, (place) => fs.mkdirSync(place, 0o700));
      } else if (found === undefined)
        fs.mkdirSync(native(local.placeOf(path)), { recursive: true });
      else throw new FolderError(`${local.describe(path)} is no longer a directory`);
    }
    const stats = local.stat(path)!;
    const isNew =
      found !== undefined && parentOf(path) !== '' && local.known.get(path)?.ino !== stats.ino;
    if (isNew && !this.#isOld(path, stats)) this.#movedIn.add(path);
    this.directories.add(path);
    this.#remember(path, stats, undefined);
    if (!local.watch.add(path, local.placeOf(path))) return;
    try {
      const lists = [
        await local.list(path),
        local.known.childrenOf(path),
        store.tree.childrenOf(path),
      ];
      for (const children of lists) for (const child of children) mark(child);
    } catch (error) {
      local.watch.remove(path);
      throw error;
    }
  }

  async #writeSymlink(path: string, entry: Entry, stats: fs.Stats | undefined): Promise<void> {
    const { local } = this.#parts;
    if (!stats?.isSymbolicLink() || local.readLink(path) !== entry.target) {
      await this.#clear(path, stats);
      this.#inParent(path, (place) => fs.symlinkSync(native(entry.target), place));
    }
    const found = local.stat(path)!;
    if (Math.abs(mtimeUsOf(found) - entry.mtimeUs) > 1 && local.known.get(path)?.entry !== entry) {
      local.inParent(path, (place) => {
        if (canSetOwners()) ifPermitted(() => fs.lchownSync(place, entry.uid, entry.gid));
        ifPermitted(() => fs.lutimesSync(place, found.atime, secondsOf(entry)));
      });
    }
    this.#remember(path, local.stat(path)!, entry);
  }

  async #writeHardLink(path: string, entry: Entry, stats: fs.Stats | undefined): Promise<void> {
    const { local } = this.#parts;
    const first = local.known.get(entry.target);
    if (first?.entry?.kind !== 'file') return this.#clear(path, stats);
    if (stats?.ino !== first.ino) {
      await this.#clear(path, stats);
      this.#relinked.set(first.ino, local.stat(entry.target)?.mtimeMs ?? NaN);
      local.inParent(entry.target, (from) => this.#inParent(path, (to) => fs.linkSync(from, to)));
    }
    const found = local.stat(path)!;
    // A write through this name has caused no event for the first one.
    if (found.ctimeMs !== first.ctimeMs) this.#parts.mark(entry.target);
    this.#remember(path, found, entry);
  }

  async #writeFile(store: Store, path: string, entry: Entry, found: fs.Stats | undefined) {
    const { local, mark } = this.#parts;
    const known = local.known.get(path);
    const isIntact =
      known !== undefined && known.ino === found?.ino && known.ctimeMs === found.ctimeMs;
    if (isIntact && known.entry === entry) return;
    const base = isIntact && known.entry?.kind === 'file' ? known.entry : undefined;
    const isKept = found !== undefined && (await this.#mayKeep(store, path, entry, found));
    if (!isKept) await this.#clear(path, found);
    const file = isKept ? this.#openToWrite(path, found) : this.#create(path);
    let written: Entry | undefined;
    try {
      await update(store, entry, file, isKept ? base : undefined);
      applyAttributes(file, entry);
      local.watchFile(path, () => fs.fstatSync(file));
      written = entry;
    } finally {
      this.#remember(path, fs.fstatSync(file), written);
      fs.closeSync(file);
    }
    for (const other of this.#links.to(path)) mark(other);
  }

  /**
   * A connection that outlives its WAL, as that of a forgotten `sqlite3` shell, would write the old
   * pages into the database when it closes. SQLite does not if that has become another file.
   */
  async #cutOffConnections(database: string): Promise<void> {
    const { local, onNotice, mark } = this.#parts;
    const stats = local.stat(database);
    if (!stats?.isFile() || local.isLocked(database, stats)) return;
    if (withFile(local.open(database), journalModeOf) !== 'wal') return;
    const isOpen = hasConnection(stats);
    if (!isOpen && stats.size > FOLDER_LIMITS.renewedBytesMax) return;
    if (isOpen) onNotice({ type: 'cutOff', path: local.describe(database) });
    await this.#clear(database, stats);
    mark(database);
  }

  /** False if a write would lose somebody's file, or would also change it under another name. */
  async #mayKeep(store: Store, path: string, entry: Entry, stats: fs.Stats): Promise<boolean> {
    const { local } = this.#parts;
    if (!stats.isFile() || local.isLocked(path, stats)) return false;
    const isOfFile = (other: string): boolean => local.stat(other)?.ino === stats.ino;
    const first = stats.nlink > 1 ? local.pathOfInode(stats.ino) : undefined;
    if (first !== undefined && first !== path && isOfFile(first)) return false;
    const isLink = (it: string): boolean =>
      store.tree.published(it)?.target === path && isOfFile(it);
    const isShared = stats.nlink > 1 + this.#links.to(path).filter(isLink).length;
    if (!isShared && this.#isOwn(path, stats)) return true;
    const hasAttributes =
      (stats.mode & 0o7777) === entry.mode && Math.abs(mtimeUsOf(stats) - entry.mtimeUs) <= 1;
    const file =
      isShared && !hasAttributes && this.#isOwn(path, stats) ? undefined : local.open(path);
    if (file === undefined) return false;
    return isEqual(store, entry, file).finally(() => fs.closeSync(file));
  }

  #openToWrite(path: string, { mode }: fs.Stats): number {
    const { local } = this.#parts;
    if ((mode & 0o200) === 0) withFile(local.open(path), (it) => fs.fchmodSync(it, mode | 0o200));
    const file = local.open(path, O_RDWR);
    if (file === undefined) throw new FolderError(`${local.describe(path)} is being changed`);
    return file;
  }

  #create(path: string): number {
    return this.#inParent(path, (place) => fs.openSync(place, O_RDWR | O_CREAT | O_EXCL, 0o600));
  }

  /** Deletes what this replica or its program has written, and sets everything else aside. */
  async #clear(path: string, stats: fs.Stats | undefined, isInForeign = false): Promise<void> {
    const { local, aside, onNotice } = this.#parts;
    if (stats === undefined || local.readOnly.has(path)) return;
    const isOwn = !isInForeign && this.#isOwn(path, stats);
    if (stats.isDirectory()) {
      // The files of a directory that was moved here have kept their times.
      const isMovedIn = isInForeign || (!isOwn && local.known.get(path)?.ino !== stats.ino);
      const names = unlessGone(() => fs.readdirSync(native(local.placeOf(path)), 'latin1')) ?? [];
      for (const child of names.map((name) => `${path}/${name}`))
        await this.#clear(child, local.stat(child), isMovedIn || local.isExcluded(child));
      if (!local.leadsToReadOnly(path)) this.#inParent(path, (place) => fs.rmdirSync(place));
    } else if (isOwn || kindOf(stats) === undefined || isScratch(path, stats)) {
      if (stats.nlink > 1) this.#relinked.set(stats.ino, stats.mtimeMs);
      else this.#relinked.delete(stats.ino);
      this.#inParent(path, (place) => unlessGone(() => fs.unlinkSync(place)));
    } else {
      this.directories.add(parentOf(path));
      onNotice({
        type: 'setAside',
        path: local.describe(path),
        kept: await aside.move(path, stats),
      });
    }
    this.#forget(path);
    await pace();
  }

  /** Times say nothing while the clock has been set back. */
  #isOld(path: string, { ctimeMs }: fs.Stats): boolean {
    const untilMs = this.ownUntilMs;
    if (untilMs > Date.now() + FOLDER_LIMITS.pollMs && untilMs !== Infinity) return false;
    return ctimeMs <= untilMs && !this.#movedIn.has(parentOf(path));
  }

  #isOwn(path: string, stats: fs.Stats): boolean {
    const known = this.#parts.local.known.get(path);
    if (this.#parts.local.isLocked(path, stats)) return false;
    if (this.#isOld(path, stats)) return true;
    if (this.#relinked.get(stats.ino) === stats.mtimeMs) return true;
    if (known?.ino !== stats.ino) return false;
    const { entry } = known;
    // A new owner or a further name changes only the inode's time.
    const isUnwritten =
      entry?.size === stats.size && Math.abs(entry.mtimeUs - mtimeUsOf(stats)) <= 1;
    return known.ctimeMs === stats.ctimeMs || isUnwritten || entry?.kind === 'hardLink';
  }

  #inParent<T>(path: string, use: (place: string | Buffer) => T): T {
    this.directories.add(parentOf(path));
    return this.#parts.local.inParent(path, use);
  }

  #remember(path: string, stats: fs.Stats, entry: Entry | undefined): void {
    const role = stats.isFile() && entry?.kind !== 'hardLink' ? 'file' : 'other';
    this.#parts.local.remember(path, { ino: stats.ino, ctimeMs: stats.ctimeMs, entry }, role);
  }

  #forget(top: string): void {
    const { local, mark } = this.#parts;
    if (local.known.get(top) === undefined) return;
    for (const path of [...local.known.below(top), top]) {
      local.forget(path);
      if (path !== top) mark(path);
      for (const other of this.#links.to(path)) mark(other);
    }
  }
}

/** What is left when somebody has only read a database. */
export const isScratch = (path: string, { size }: fs.Stats): boolean =>
  (path.endsWith('-wal') && size === 0) || (path.endsWith('-shm') && size % 32_768 === 0);
