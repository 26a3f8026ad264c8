import { type File, type FileSystem, MemoryFileSystem, RealFileSystem } from '@bellwether/storage';
import { existsSync } from 'node:fs';

/**
 * A copy-on-write view of the real file system: writes, renames and removals happen only in memory.
 * It takes no locks, so the files of a running node can be read.
 */
export class ReadOnlyFiles implements FileSystem {
  readonly #real = new RealFileSystem();
  readonly #own = new MemoryFileSystem(setImmediate);
  readonly #replaced = new Set<string>();
  readonly #open = new Set<KeptFile>();

  makeDirectory(): void {
    // A missing directory simply has no files.
  }

  list(path: string): string[] {
    const real = this.#real.list(path).filter((name) => !this.#replaced.has(`${path}/${name}`));
    return [...new Set([...real, ...this.#own.list(path)])].sort();
  }

  identify(path: string): ReturnType<FileSystem['identify']> {
    return (this.#replaced.has(path) ? this.#own : this.#real).identify(path);
  }

  open(path: string, mode: Parameters<FileSystem['open']>[1]): File {
    if (mode === 'create') this.#replaced.add(path);
    return this.#replaced.has(path) ? this.#own.open(path, mode) : this.#openReal(path);
  }

  #openReal(path: string): File {
    const file = this.#real.open(path, 'read');
    const kept = new KeptFile(path, file);
    this.#open.add(kept);
    const refuse = (): never => {
      throw new Error(`${path} is read-only`);
    };
    return {
      size: () => kept.size(),
      read: (buffer, position) => {
        // Segments stay open while the snapshot is read, and may be deleted meanwhile.
        for (const each of this.#open) each.keepIfRemoved();
        return kept.read(buffer, position);
      },
      close: () => {
        this.#open.delete(kept);
        file.close();
      },
      write: refuse,
      writeThrough: refuse,
      truncate: refuse,
      sync: () => undefined,
      syncLater: (onDone) => void setImmediate(onDone, undefined),
    };
  }

  rename(from: string, to: string): void {
    this.#own.rename(from, to);
    this.#replaced.add(to);
  }

  remove(path: string): void {
    if (this.#replaced.has(path)) this.#own.remove(path);
    this.#replaced.add(path);
  }

  syncDirectory(): void {
    // Nothing was written.
  }

  lock(): () => void {
    return () => undefined;
  }
}

const PIECE_BYTES = 4 * 2 ** 20;

/**
 * Reads a file of a node that may be running. One second after deleting a file, the node starts
 * truncating it, so a deleted file is copied into memory, last piece first.
 */
class KeptFile {
  readonly #path: string;
  readonly #file: File;
  #copy: Uint8Array | undefined;

  constructor(path: string, file: File) {
    this.#path = path;
    this.#file = file;
  }

  keepIfRemoved(): void {
    if (this.#copy !== undefined || existsSync(this.#path)) return;
    const copy = new Uint8Array(this.#file.size());
    for (let end = copy.length; end > 0; end -= PIECE_BYTES) {
      const start = Math.max(0, end - PIECE_BYTES);
      this.#file.read(copy.subarray(start, end), start);
    }
    this.#copy = copy;
  }

  size(): number {
    return this.#copy?.length ?? this.#file.size();
  }

  read(buffer: Uint8Array, position: number): number {
    if (this.#copy === undefined) return this.#file.read(buffer, position);
    const part = this.#copy.subarray(position, position + buffer.length);
    buffer.set(part);
    return part.length;
  }
}
