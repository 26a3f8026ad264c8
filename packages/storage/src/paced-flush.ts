import type { File, OnDone } from './file-system.ts';
import { UNFLUSHED_BYTES, UNFLUSHED_BYTES_MAX } from './limits.ts';

/**
 * Flushes a large file incrementally while it is written. A single flush at the end would occupy
 * the disk long enough to delay the log's flushes, and with them all writes.
 */
export class PacedFlush {
  readonly #file: File;
  #bytes = 0;
  #isFlushing = false;
  /** The system reports a failure to only one flush. Later ones succeed without the lost bytes. */
  #failure: Error | undefined;
  #onDone: OnDone | undefined;
  #waiting: (() => void)[] = [];

  constructor(file: File) {
    this.#file = file;
  }

  onWritten(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes < UNFLUSHED_BYTES || this.#isFlushing) return;
    this.#bytes = 0;
    this.#isFlushing = true;
    this.#file.syncLater((error) => {
      this.#isFlushing = false;
      this.#failure ??= error;
      if (this.#onDone !== undefined) this.finish(this.#onDone);
      else for (const onRoom of this.#waiting.splice(0)) onRoom();
    });
  }

  whenRoom(onRoom: () => void): void {
    if (this.#isFlushing && this.#bytes >= UNFLUSHED_BYTES_MAX) this.#waiting.push(onRoom);
    else onRoom();
  }

  /** Makes the whole file durable. */
  finish(onDone: OnDone): void {
    if (this.#isFlushing) this.#onDone = onDone;
    else this.#file.syncLater((error) => onDone(this.#failure ?? error));
  }

  /** Call this when the file is closed, so that no further flush starts. */
  cancel(): void {
    this.#onDone = undefined;
    this.#waiting = [];
  }
}
