import { assert } from './assert.ts';
import { lockedError } from './errors.ts';
import { MEMORY_PAGE_BYTES } from './limits.ts';
import type { File, FileId, FileSystem, OnDone, OpenMode } from './file-system.ts';

/** An in-memory file system, for a log that need not survive. The owner schedules its callbacks. */
export class MemoryFileSystem implements FileSystem {
  readonly #files = new Map<string, Content>();
  readonly #pool = new PagePool();
  readonly #locked = new Set<string>();
  readonly #later: (action: () => void) => void;

  /** @param later runs `action` once, asynchronously */
  constructor(later: (action: () => void) => void) {
    this.#later = later;
  }

  makeDirectory(): void {
    // A file's directory is part of its name.
  }

  list(path: string): string[] {
    const start = `${path}/`;
    const within = [...this.#files.keys()].filter((name) => name.startsWith(start));
    return within.map((name) => name.slice(start.length)).sort();
  }

  identify(path: string): FileId | undefined {
    return this.#files.get(path);
  }

  open(path: string, mode: OpenMode): File {
    const content = mode === 'create' ? new Content(this.#pool) : this.#files.get(path);
    if (content === undefined) throw notFound(path);
    this.#files.set(path, content);
    return new MemoryFile(content, this.#later);
  }

  rename(from: string, to: string): void {
    const content = this.#files.get(from);
    if (content === undefined) throw notFound(from);
    this.#files.delete(from);
    this.#files.set(to, content);
  }

  remove(path: string): void {
    const content = this.#files.get(path);
    if (content === undefined) throw notFound(path);
    this.#files.delete(path);
    content.release();
  }

  syncDirectory(): void {
    // Nothing outlives the process.
  }

  lock(directory: string): () => void {
    if (this.#locked.has(directory)) throw lockedError(directory, 'this process');
    this.#locked.add(directory);
    return () => void this.#locked.delete(directory);
  }
}

/**
 * Passes the pages of removed files on. V8 runs a full collection whenever a few MiB of new ones
 * have survived. The pool is held weakly, so that an idle thread's collection frees it.
 */
class PagePool {
  #free = new WeakRef<Uint8Array[]>([]);

  take(): Uint8Array {
    return this.#free.deref()?.pop()?.fill(0) ?? new Uint8Array(MEMORY_PAGE_BYTES);
  }

  giveBack(pages: readonly (Uint8Array | undefined)[]): void {
    const free = this.#free.deref() ?? [];
    for (const page of pages) if (page !== undefined) free.push(page);
    this.#free = new WeakRef(free);
  }
}

/** The bytes of one file, independent of its name. A page is allocated when it is first written. */
class Content {
  size = 0;
  readonly #pages: (Uint8Array | undefined)[] = [];
  readonly #pool: PagePool;
  /** Its name, and each open file. */
  #users = 1;

  constructor(pool: PagePool) {
    this.#pool = pool;
  }

  acquire(): void {
    this.#users += 1;
  }

  release(): void {
    if (--this.#users > 0) return;
    this.size = 0;
    this.#pool.giveBack(this.#pages.splice(0));
  }

  read(buffer: Uint8Array, position: number): number {
    const count = Math.max(0, Math.min(buffer.length, this.size - position));
    forEachPage(position, count, (page, offset, done, length) => {
      const bytes = this.#pages[page];
      if (bytes === undefined) buffer.fill(0, done, done + length);
      else buffer.set(bytes.subarray(offset, offset + length), done);
    });
    return count;
  }

  write(bytes: Uint8Array, position: number): void {
    this.size = Math.max(this.size, position + bytes.length);
    forEachPage(position, bytes.length, (page, offset, done, length) => {
      const into = (this.#pages[page] ??= this.#pool.take());
      into.set(bytes.subarray(done, done + length), offset);
    });
  }

  truncate(size: number): void {
    this.size = size;
    this.#pages.splice(Math.ceil(size / MEMORY_PAGE_BYTES));
    this.#pages[Math.floor(size / MEMORY_PAGE_BYTES)]?.fill(0, size % MEMORY_PAGE_BYTES);
  }
}

/** Splits a range at page boundaries. `done` counts the bytes before each piece. */
function forEachPage(
  position: number,
  count: number,
  visit: (page: number, offset: number, done: number, length: number) => void,
): void {
  for (let done = 0; done < count;) {
    const offset = (position + done) % MEMORY_PAGE_BYTES;
    const length = Math.min(count - done, MEMORY_PAGE_BYTES - offset);
    visit(Math.floor((position + done) / MEMORY_PAGE_BYTES), offset, done, length);
    done += length;
  }
}

class MemoryFile implements File {
  readonly #content: Content;
  readonly #later: (action: () => void) => void;
  #isClosed = false;

  constructor(content: Content, later: (action: () => void) => void) {
    content.acquire();
    this.#content = content;
    this.#later = later;
  }

  size(): number {
    return this.#content.size;
  }

  read(buffer: Uint8Array, position: number): number {
    return this.#content.read(buffer, position);
  }

  write(bytes: Uint8Array, position: number): void {
    this.#content.write(bytes, position);
  }

  writeThrough(bytes: Uint8Array, position: number, onDone: OnDone): void {
    assert(!this.#isClosed, 'a closed file is not written');
    this.#later(() => {
      this.write(bytes, position);
      onDone(undefined);
    });
  }

  truncate(size: number): void {
    this.#content.truncate(size);
  }

  sync(): void {
    // Nothing outlives the process.
  }

  syncLater(onDone: OnDone): void {
    this.#later(() => onDone(undefined));
  }

  close(): void {
    if (!this.#isClosed) this.#content.release();
    this.#isClosed = true;
  }
}

function notFound(path: string): Error {
  return Object.assign(new Error(`ENOENT: there is no file ${path} in memory`), { code: 'ENOENT' });
}
