import { close, fstat, ftruncate } from 'node:fs';
import { open } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { FREED_BYTES, FREEING_AFTER_MS, FREEING_FILES_MAX, FREEING_PAUSE_MS } from './limits.ts';

const closed = (descriptor: number): Promise<void> =>
  new Promise((resolve) => close(descriptor, () => resolve()));

/**
 * Frees the blocks of removed files a few MiB at a time. The log's flushes wait while a file system
 * frees blocks: about 0.5 ms per MiB on ext4 with `discard`.
 */
export class RemovedFiles {
  #last: Promise<void> = Promise.resolve();
  #count = 0;

  /**
   * Takes over the last descriptor, open for writing, of a file that was removed from `directory`.
   *
   * @returns a promise that resolves when it is closed, and never rejects
   */
  free(descriptor: number, directory: string): Promise<void> {
    if (this.#isCrowded) return closed(descriptor);
    this.#count += 1;
    this.#last = this.#freeInTurn(descriptor, directory);
    return this.#last;
  }

  async #freeInTurn(descriptor: number, directory: string): Promise<void> {
    await Promise.all([this.#last, sleep(FREEING_AFTER_MS, undefined, { ref: false })]);
    // After a failure, closing the descriptor frees the rest.
    await this.#shrink(descriptor, directory).catch(() => undefined);
    await closed(descriptor);
    this.#count -= 1;
  }

  async #shrink(descriptor: number, directory: string): Promise<void> {
    const { size, nlink } = await promisify(fstat)(descriptor);
    // The file has another name, as in a backup made of hard links.
    if (nlink > 0 || this.#isCrowded) return;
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
