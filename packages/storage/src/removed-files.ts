import { close, existsSync, fstat, ftruncate } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { FREED_BYTES, FREEING_AFTER_MS, FREEING_FILES_MAX, FREEING_PAUSE_MS } from './limits.ts';

export interface RemovedFile {
  /** The last one, open for writing. */
  readonly descriptor: number;
  readonly directory: string;
  /** The name that it keeps until it is empty. */
  readonly temporaryPath: string | undefined;
}

async function release({ descriptor, temporaryPath }: RemovedFile): Promise<void> {
  if (temporaryPath !== undefined) await rm(temporaryPath).catch(() => undefined);
  await new Promise((resolve) => close(descriptor, resolve));
}

/**
 * Frees the blocks of removed files a few MiB at a time. The log's flushes wait while a file system
 * frees blocks: about 0.5 ms per MiB on ext4 with `discard`.
 */
export class RemovedFiles {
  #last: Promise<void> = Promise.resolve();
  #count = 0;

  /** @returns a promise that resolves when the file is closed, and never rejects */
  free(file: RemovedFile): Promise<void> {
    if (this.#isCrowded) return release(file);
    this.#count += 1;
    this.#last = this.#freeInTurn(file);
    return this.#last;
  }

  async #freeInTurn(file: RemovedFile): Promise<void> {
    await Promise.all([this.#last, sleep(FREEING_AFTER_MS, undefined, { ref: false })]);
    // After a failure, closing the descriptor frees the rest.
    await this.#shrink(file).catch(() => undefined);
    await release(file);
    this.#count -= 1;
  }

  async #shrink({ descriptor, directory, temporaryPath }: RemovedFile): Promise<void> {
    const { size, nlink } = await promisify(fstat)(descriptor);
    const ownNames = temporaryPath !== undefined && existsSync(temporaryPath) ? 1 : 0;
    // The file has another name, as in a backup made of hard links.
    if (nlink > ownNames || this.#isCrowded) return;
    // A power cut must not bring back the name with a truncated file.
    const folder = await open(directory, 'r');
    try {
      await folder.sync();
    } finally {
      await folder.close();
    }
    for (let left = size; left > 0 && !this.#isCrowded;) {
      left = Math.max(0, left - FREED_BYTES);
      await promisify(ftruncate)(descriptor, left);
      await sleep(FREEING_PAUSE_MS, undefined, { ref: false });
    }
  }

  get #isCrowded(): boolean {
    return this.#count > FREEING_FILES_MAX;
  }
}
