import { type File, type FileSystem, MemoryFileSystem, RealFileSystem } from '@bellwether/storage';
import { KeptFile } from './kept-file.ts';

/**
 * The system's files as they are: whatever is written, renamed or removed is so for its owner alone, in memory.
 * Nobody is locked out, so the files of a node that runs can be read.
 */
export class ReadOnlyFiles implements FileSystem {
  readonly #real = new RealFileSystem();
  readonly #own = new MemoryFileSystem(setImmediate);
  readonly #replaced = new Set<string>();
  readonly #open = new Set<KeptFile>();

  makeDirectory(): void {
    // What is not there has no files.
  }

  list(path: string): string[] {
    const real = this.#real.list(path).filter((name) => !this.#replaced.has(`${path}/${name}`));
    return [...new Set([...real, ...this.#own.list(path)])].sort();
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
      throw new Error(`${path} is only read`);
    };
    return {
      size: () => kept.size(),
      read: (buffer, position) => {
        // The segments wait while the snapshot is read.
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
