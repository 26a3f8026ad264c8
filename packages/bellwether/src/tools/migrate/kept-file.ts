import { existsSync } from 'node:fs';
import type { File } from '@bellwether/storage';

const PIECE_BYTES = 4 * 2 ** 20;

/**
 * Reads a file of a node that may be running. A second after the node has removed it, it begins to
 * shrink from its end; so it is copied into memory then, the end first.
 */
export class KeptFile {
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
