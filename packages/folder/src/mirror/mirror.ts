import { FolderError, isDiskFull } from '../errors.ts';
import { limitGarbage } from '../garbage.ts';
import { FOLDER_LIMITS } from '../limits.ts';
import type { LocalFolders } from '../local/local-folders.ts';
import type { OnNotice } from '../notices.ts';
import { pace } from '../pace.ts';
import { parentOf, rootOf } from '../paths.ts';
import { type Store, StoreClosed } from '../state/store.ts';
import type { SetAside } from './set-aside.ts';
import { Writer } from './writer.ts';

export interface MirrorParts {
  readonly local: LocalFolders;
  readonly aside: SetAside;
  readonly onNotice: OnNotice;
  /** The folders that are left alone, because they are to replace the cluster's. */
  readonly chosen: readonly string[];
  /** A change up to this time was made by this replica or its program. */
  readonly ownUntilMs: number;
  /** Called before and after each batch, once all folders have been complete. */
  readonly onWriting: () => void;
}

/**
 * Keeps a standby's folders equal to what its store has published, so that a takeover has nothing
 * to copy. It also undoes what anybody else does to them.
 */
export class Mirror {
  /** Why the folders cannot be written at present. */
  problem: string | undefined;
  readonly #parts: MirrorParts;
  readonly #writer: Writer;
  readonly #marked = new Set<string>();
  /** The folders that have been complete. */
  readonly #complete = new Set<string>();
  #store: Store | undefined;
  #running: Promise<unknown> = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;
  #batches = 0;
  #isClosed = false;

  constructor(parts: MirrorParts) {
    this.#parts = parts;
    this.#writer = new Writer({ ...parts, mark: (path) => this.onEvent(path) });
    this.#writer.ownUntilMs = parts.ownUntilMs;
    parts.local.watch.clear();
    parts.local.listen(this);
  }

  /** True if the folders lack at most the latest changes. */
  get isReady(): boolean {
    return this.problem === undefined && this.#roots().every((it) => this.#complete.has(it));
  }

  follow(store: Store): void {
    // Slots mean nothing in another store.
    if (this.#store !== undefined)
      for (const known of this.#parts.local.known.all.values()) known.entry = undefined;
    this.#store = store;
    this.#complete.clear();
    const mark = (paths: Iterable<string>): void => {
      for (const path of paths) this.onEvent(path);
    };
    store.tree.onPublished = mark;
    mark(store.tree.paths());
    this.onOverflow();
  }

  onEvent(path: string): void {
    if (this.#isClosed) return;
    this.#marked.add(path);
    this.#plan(FOLDER_LIMITS.mirrorMs);
  }

  onOverflow(): void {
    this.#parts.local.watch.clear();
    for (const root of this.#parts.local.roots.keys()) this.onEvent(root);
  }

  /** The file differs from this entry, although nothing has announced that. */
  doubt(path: string): void {
    const known = this.#parts.local.known.get(path);
    const isCurrent =
      known?.entry !== undefined && known.entry === this.#store?.tree.published(path);
    if (isCurrent) this.#parts.local.forget(path);
    this.onEvent(path);
  }

  /** Resolves when the folders are what the store has published. @throws if they cannot be */
  async catchUp(): Promise<void> {
    do {
      await this.#write();
      await this.#parts.local.watch.drain();
    } while (this.#marked.size + this.#batches > 0 && !this.#isClosed);
  }

  /** The watch stays, and its next event goes to whoever listens then. */
  stop(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    if (this.#store !== undefined) this.#store.tree.onPublished = () => undefined;
  }

  async close(): Promise<void> {
    this.stop();
    await this.#running;
  }

  #roots(): string[] {
    const { local, chosen } = this.#parts;
    const isPublished = (it: string): boolean => this.#store?.tree.published(it) !== undefined;
    return [...local.roots.keys()].filter((it) => isPublished(it) && !chosen.includes(it));
  }

  #plan(delayMs: number): void {
    if (this.#isClosed) return;
    this.#timer ??= setTimeout(() => void this.#write().catch(() => undefined), delayMs);
  }

  #write(): Promise<void> {
    this.#batches += 1;
    const written = this.#running.then(() => this.#writeMarked());
    this.#running = written.then(
      () => this.#onBatch(undefined, FOLDER_LIMITS.mirrorMs),
      (error: Error) => this.#onBatch(error, 2 * FOLDER_LIMITS.retryMs),
    );
    return written;
  }

  #onBatch(error: Error | undefined, delayMs: number): void {
    this.#batches -= 1;
    const text = isDiskFull(error) ? 'the disk of the folder is full' : error?.message;
    if (!(error instanceof StoreClosed)) this.problem = text;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#marked.size > 0 || error !== undefined) this.#plan(delayMs);
  }

  /** What is marked meanwhile joins the batch only until the folders have been complete. */
  async #writeMarked(): Promise<void> {
    const store = this.#store;
    if (store === undefined || store.isClosed) throw new StoreClosed();
    this.#parts.local.volumes.check();
    this.#checkReadOnly(store);
    const roots = this.#roots();
    const isFirst = roots.some((it) => !this.#complete.has(it));
    const isAll = roots.length === this.#parts.local.roots.size;
    if (isAll && !isFirst) this.#parts.onWriting();
    const done = new Set<string>();
    for (const path of isFirst ? this.#marked : [...this.#marked]) {
      if (this.#isClosed) return;
      if (done.has(path) || !this.#marked.has(path)) continue;
      if (isFirst && done.add(path).size % 1_000 === 0) limitGarbage();
      if (roots.includes(rootOf(path))) await this.#writePath(store, path);
      // A folder that has been adopted meanwhile is left to the next batch.
      else if (!this.#roots().includes(rootOf(path))) this.#marked.delete(path);
      await pace();
    }
    if (store !== this.#store) return;
    await this.#writer.finishDirectories(store);
    this.#parts.aside.endBatch();
    for (const root of roots) this.#complete.add(root);
    if (isAll) this.#parts.onWriting();
  }

  async #writePath(store: Store, path: string): Promise<void> {
    const { local } = this.#parts;
    const [parent, entry] = [parentOf(path), store.tree.published(path)];
    const isFile =
      entry?.kind === 'hardLink' && store.tree.published(entry.target)?.kind === 'file';
    for (const first of [parent, isFile ? entry.target : ''])
      if (this.#marked.has(first) && local.roots.has(rootOf(first)))
        await this.#writePath(store, first);
    this.#marked.delete(path);
    const hasParent = store.tree.published(parent)?.kind === 'directory' && local.known.get(parent);
    if (parent !== '' && (!hasParent || local.isExcluded(path))) return;
    try {
      if (parent !== '' && !local.isReal(parent)) return this.#markAgain(parent, path);
      await this.#writer.write(store, path);
    } catch (error) {
      // The other names come first next time.
      this.#markAgain(parent, path);
      throw error;
    }
  }

  /** A volume that has been made read-only must not pass for this machine's own, with old data. */
  #checkReadOnly({ tree }: Store): void {
    const { local } = this.#parts;
    const path = [...local.readOnly].find((it) => tree.hasChildren(it));
    if (path === undefined) return;
    const remedy = 'mount it writable, or leave it out with --exclude';
    throw new FolderError(
      `${local.describe(path)} is read-only, but the cluster has files in it: ${remedy}`,
    );
  }

  #markAgain(parent: string, path: string): void {
    if (parent !== '') this.#marked.add(parent);
    this.#marked.add(path);
  }
}
