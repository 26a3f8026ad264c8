import * as fs from 'node:fs';
import { FolderError } from '../errors.ts';
import { FOLDER_LIMITS } from '../limits.ts';
import { attributesOf, isSettled, kindOf } from '../local/files.ts';
import { HardLinks } from '../local/hard-links.ts';
import { journalModeOf, OF_WAL, withFile } from '../local/sqlite-files.ts';
import { parentOf } from '../paths.ts';
import type { Tree } from '../state/tree.ts';
import type { Reason } from './changes.ts';
import { Contents, type ContentsParts } from './contents.ts';

/** A file or a symbolic link that must be read. */
interface Found {
  readonly path: string;
  readonly ino: number;
  readonly ctimeMs: number;
  readonly isLarge: boolean;
  reason: Reason;
  /** The draft has its contents. */
  isCurrent: boolean;
}

interface Round {
  readonly reasons: ReadonlyMap<string, Reason>;
  readonly found: Map<string, Found>;
  readonly gone: Set<string>;
  /** Those of `reasons` that have been visited with their directory. */
  readonly listed: Set<string>;
}

const NO_ATTRIBUTES = { mode: 0, uid: 0, gid: 0, mtimeUs: 0, size: 0 } as const;

/** Makes the draft equal to the disk at the paths that have changed. */
export class Capture {
  readonly contents: Contents;
  /** The paths of the latest round that had changed without an event. */
  readonly missed: string[] = [];
  readonly #parts: ContentsParts;
  readonly #links: HardLinks;
  /** The directories that have gained or lost a name, and so have a new time. */
  readonly #parents = new Set<string>();

  constructor(parts: ContentsParts, tree: Tree) {
    this.#parts = parts;
    this.contents = new Contents(parts);
    this.#links = new HardLinks(tree);
  }

  /**
   * Reads all changed paths once. After an error, they count as changed again.
   *
   * @param busiest is read last, if it is a log
   * @returns the file that was read last
   */
  async round(busiest: string): Promise<string | undefined> {
    const { changes, local } = this.#parts;
    const round: Round = {
      reasons: changes.take(),
      found: new Map(),
      gone: new Set(),
      listed: new Set(),
    };
    this.missed.length = 0;
    try {
      for (const [path, reason] of round.reasons)
        if (!round.listed.has(path)) await this.#visit(path, reason, round);
      await this.#copyMoved(round.found);
      for (const path of round.gone) await this.#remove(path);
      const last = this.contents.isLog(busiest) ? round.found.get(busiest) : undefined;
      await this.#readAll(round.found, last);
      for (const path of this.#parents) this.#putParent(path);
      this.#parents.clear();
      if (last !== undefined) await this.#read(last);
      return last?.path;
    } catch (error) {
      for (const [path, reason] of round.reasons) changes.add(path, reason);
      for (const { path, reason } of round.found.values()) changes.add(path, reason);
      for (const path of round.gone) changes.add(path, 'scan');
      // Each directory is read again, because this round may have read only part of one.
      local.watch.clear();
      this.contents.doubtAll();
      for (const root of local.roots.keys()) changes.add(root, 'scan');
      throw error;
    }
  }

  async #visit(path: string, reason: Reason, round: Round): Promise<void> {
    const { local, step } = this.#parts;
    await step();
    round.gone.delete(path);
    if (this.#visitDatabaseOf(path, round)) return;
    const stats = local.stat(path);
    const kind = stats && kindOf(stats);
    if (kind === undefined || kind === 'directory') round.found.delete(path);
    const isRoot = parentOf(path) === '';
    if (kind !== undefined && !isRoot && local.isLocked(path, stats!))
      return this.#skip(path, round);
    if (kind === 'directory' && local.isReal(path))
      return this.#visitDirectory(path, stats!, round);
    if (isRoot) throw new FolderError(`${local.describe(path)} is gone: put it back`);
    if (kind === undefined || kind === 'directory') return void round.gone.add(path);
    const { ino, ctimeMs, size } = stats!;
    const known = local.known.get(path);
    const isSameFile = known?.ino === ino;
    const isCurrent =
      isSameFile && (reason === 'wal' || (reason === 'scan' && known.ctimeMs === ctimeMs));
    const isDue = reason === 'wal' || this.contents.isDatabase(path) || round.found.has(path);
    if (isCurrent && !isDue) return;
    const isLarge = size >= FOLDER_LIMITS.largeFileBytes;
    round.found.set(path, { path, ino, ctimeMs, isLarge, reason, isCurrent });
  }

  #skip(top: string, { found }: Round): void {
    const { local, onNotice } = this.#parts;
    for (const path of [...local.known.below(top), top]) {
      found.delete(path);
      this.contents.forget(path);
      local.watch.remove(path);
    }
    onNotice({ type: 'locked', path: local.describe(top) });
  }

  /** True if `path` is the WAL or its index of a database, which is then read in its place. */
  #visitDatabaseOf(path: string, { found }: Round): boolean {
    const { local } = this.#parts;
    const base = path.replace(OF_WAL, '');
    if (base === path) return false;
    if (!this.contents.isDatabase(base)) {
      const file = local.stat(`${base}-wal`)?.isFile() ? local.stat(base) : undefined;
      if (!file?.isFile() || local.isLocked(base, file)) return false;
      if (withFile(local.open(base), journalModeOf) !== 'wal') return false;
    }
    const stats = found.has(base) ? undefined : local.stat(base);
    if (stats === undefined) return true;
    const { ino, ctimeMs } = stats;
    const isCurrent = local.known.get(base)?.ino === ino;
    found.set(base, { path: base, ino, ctimeMs, isLarge: true, reason: 'wal', isCurrent });
    return true;
  }

  async #visitDirectory(path: string, stats: fs.Stats, round: Round): Promise<void> {
    const { local, outbox } = this.#parts;
    if (outbox.get(path)?.kind !== 'directory') await this.#remove(path);
    const ino = parentOf(path) === '' ? local.known.get(path)?.ino : undefined;
    if (ino && ino !== stats.ino)
      this.#parts.onNotice({ type: 'replaced', path: local.describe(path) });
    this.#add(path);
    const isUnwatched = local.watch.add(path, local.placeOf(path));
    outbox.put(path, attributesOf(stats));
    local.remember(path, { ino: stats.ino, ctimeMs: NaN, entry: undefined }, 'other');
    if (!isUnwatched) return;
    // A name that this round has visited already may have changed before the watch began.
    for (const child of new Set([...(await local.list(path)), ...local.known.childrenOf(path)])) {
      const reason = round.reasons.get(child);
      if (reason !== undefined) round.listed.add(child);
      await this.#visit(
        child,
        reason === undefined || reason === 'scan' ? 'scan' : 'rename',
        round,
      );
    }
  }

  /** A file that has been renamed is not sent again. Each is copied before it is overwritten. */
  async #copyMoved(found: ReadonlyMap<string, Found>): Promise<void> {
    const { local, outbox, step } = this.#parts;
    const bySource = new Map<string, Found>();
    for (const it of found.values()) {
      const source = local.pathOfInode(it.ino);
      if (source === undefined || source === it.path) continue;
      const isUnchanged = local.known.get(source)!.ctimeMs === it.ctimeMs;
      if ((isUnchanged || it.isLarge) && local.stat(source)?.ino !== it.ino)
        bySource.set(source, it);
      await step();
    }
    const copy = async (source: string): Promise<void> => {
      const moved = bySource.get(source);
      if (moved === undefined) return;
      bySource.delete(source);
      await copy(moved.path);
      const { path, ino, ctimeMs, reason } = moved;
      await this.#remove(path);
      const known = local.known.get(source);
      if (known?.ino !== ino || outbox.get(source)?.kind !== 'file') return;
      this.#add(path);
      outbox.copy(source, path);
      moved.isCurrent =
        reason === 'scan' && known.ctimeMs === ctimeMs && !this.contents.isDatabase(source);
      await step();
    };
    for (const source of bySource.keys()) await copy(source);
  }

  /** Removes those that it has read. A file that shrinks may make room for one beyond a limit. */
  async #readAll(found: Map<string, Found>, skipped: Found | undefined): Promise<void> {
    let refusal: FolderError | undefined;
    // The list of a large folder is then freed before the long reads.
    for (const isLarge of [false, true]) {
      for (const it of found.values()) {
        if (it === skipped || it.isLarge !== isLarge) continue;
        try {
          await this.#read(it);
          found.delete(it.path);
        } catch (error) {
          if (!(error instanceof FolderError)) throw error;
          refusal ??= error;
        }
      }
    }
    if (refusal !== undefined) throw refusal;
  }

  async #read({ path, ino, ctimeMs, reason, isCurrent }: Found): Promise<void> {
    const { local, outbox, changes, step } = this.#parts;
    // Its database may have been recognized in this round.
    if (OF_WAL.test(path) && this.contents.isDatabase(path.replace(OF_WAL, ''))) return;
    if (outbox.get(path)?.kind === 'directory') await this.#remove(path);
    const found = local.stat(path);
    const descriptor = found?.isFile() ? this.contents.open(path, found.ino) : undefined;
    if (descriptor === undefined) return this.#readLink(path);
    try {
      const stats = fs.fstatSync(descriptor);
      if (!stats.isFile()) return changes.add(path, 'rename');
      if (stats.nlink > 1 && this.#readHardLink(path, stats, reason)) return;
      if (local.known.get(path)?.ino !== stats.ino) this.#onReplaced(path);
      // A file that is not read again must not get a newer time.
      const isTimed = isSettled(stats.ctimeMs) && (!isCurrent || stats.ctimeMs === ctimeMs);
      const known = { ino: stats.ino, ctimeMs: NaN, entry: undefined };
      const isKept = isCurrent && stats.ino === ino && outbox.get(path)?.kind === 'file';
      const [{ writes }, wasLog] = [outbox, this.contents.isDatabase(path)];
      this.#add(path);
      this.#links.set(path, undefined);
      local.remember(path, known, 'file');
      if (reason !== 'wal' || stats.nlink > 1)
        local.watchFile(path, () => fs.fstatSync(descriptor));
      await this.contents.read(path, descriptor, reason, isKept);
      const isLog = this.contents.isLog(path);
      const isOpen = isLog || this.contents.openFiles.isUntimed(path);
      known.ctimeMs = isTimed && !isOpen && reason !== 'wal' ? stats.ctimeMs : -stats.ctimeMs;
      if (reason === 'doubt' && !wasLog && !isOpen && outbox.writes > writes)
        this.missed.push(path);
    } finally {
      fs.closeSync(descriptor);
      await step();
    }
  }

  async #readLink(path: string): Promise<void> {
    const { local, outbox } = this.#parts;
    const stats = local.stat(path);
    const isLink = stats?.isSymbolicLink() === true && local.isReal(parentOf(path));
    const target = isLink ? local.readLink(path) : undefined;
    if (target === undefined) return this.#remove(path);
    this.#onReplaced(path);
    this.#add(path);
    this.#links.set(path, undefined);
    outbox.put(path, attributesOf(stats!, target));
    local.remember(path, { ino: stats!.ino, ctimeMs: NaN, entry: undefined }, 'other');
  }

  /** Returns false unless the file is known by another name, under which it is then read. */
  #readHardLink(path: string, { ino, dev }: fs.Stats, reason: Reason): boolean {
    const { local, outbox, changes } = this.#parts;
    const target = local.pathOfInode(ino);
    const first = target === undefined || target === path ? undefined : local.stat(target);
    if (first?.ino !== ino || first.dev !== dev) return false;
    if (this.#links.targetOf(path) !== target) this.#onReplaced(path);
    this.#add(path);
    outbox.put(path, { kind: 'hardLink', ...NO_ATTRIBUTES, target: target! });
    local.remember(path, { ino, ctimeMs: NaN, entry: undefined }, 'other');
    this.#links.set(path, target);
    if (reason !== 'scan') this.contents.doubt(target!, 0, 'change');
    else changes.add(target!, 'scan');
    return true;
  }

  async #remove(top: string): Promise<void> {
    const { local, outbox, step } = this.#parts;
    if (outbox.get(top) !== undefined) this.#parents.add(parentOf(top));
    for (const path of [...local.known.below(top), top]) {
      this.#onReplaced(path);
      this.#links.set(path, undefined);
      outbox.remove(path);
      local.forget(path);
      await step();
    }
  }

  /** The name no longer stands for the file that it did. */
  #onReplaced(path: string): void {
    const target = this.#links.targetOf(path);
    // It may have been written under this name first.
    if (target !== undefined) this.contents.doubt(target, 0, 'change');
    this.contents.forget(path);
    for (const other of this.#links.to(path)) this.#parts.changes.add(other, 'scan');
  }

  #add(path: string): void {
    if (this.#parts.outbox.get(path) === undefined) this.#parents.add(parentOf(path));
  }

  #putParent(path: string): void {
    const { local, outbox } = this.#parts;
    const stats = outbox.get(path)?.kind === 'directory' ? local.stat(path) : undefined;
    if (stats?.isDirectory()) outbox.put(path, attributesOf(stats));
  }
}
