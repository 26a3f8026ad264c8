import { fstatSync } from 'node:fs';
import { FILE_LIMITS } from '../limits.ts';
import type { FileSet } from './file-set.ts';
import { flush } from './flushing.ts';
import { Pin } from './pin.ts';
import { checkpointThread } from './sql-thread.ts';

/**
 * Moves the WAL into the database file and restarts it, with all I/O on other threads.
 *
 * A WAL restarts only when a checkpoint has caught up completely. So most of it is copied while
 * writes go on, and writes pause for the rest. The first write after that flushes the WAL's new
 * header, so the thread makes it too.
 */
export class Checkpointer {
  readonly #files: FileSet;
  readonly #onFailure: (error: unknown) => void;
  #dueAtFrames: number;
  /** Held from the first copy until the restart, so that no write of this thread restarts it. */
  #pin: Pin | undefined;
  #copying: Promise<void> | undefined;
  #copies = 0;
  #copiedFrames = 0;
  #flushing: Promise<void> | undefined;
  #flushedFrames = 0;

  /** @param onFailure receives the errors of background work */
  constructor(files: FileSet, onFailure: (error: unknown) => void) {
    this.#files = files;
    this.#onFailure = onFailure;
    this.#dueAtFrames = this.#framesIn(FILE_LIMITS.checkpointAfterBytes);
  }

  /** @returns a promise if writes must pause until it resolves. It never rejects */
  afterCommit(frames: number): Promise<void> | undefined {
    if (frames < this.#dueAtFrames) return undefined;
    if (this.#copying !== undefined) {
      const isFarBehind = frames - this.#copiedFrames > this.#framesIn(FILE_LIMITS.backlogBytesMax);
      return isFarBehind ? this.#copying.then(() => this.#restart()) : undefined;
    }
    const isClose = frames - this.#copiedFrames <= this.#framesIn(FILE_LIMITS.pausedCopyBytes);
    if (this.#pin !== undefined && (isClose || this.#copies >= FILE_LIMITS.copiesMax)) {
      return this.#restart();
    }
    this.#copying = this.#copy(frames).finally(() => (this.#copying = undefined));
    return undefined;
  }

  /** Replaces `afterCommit` during a snapshot, so that no checkpoint has gigabytes to flush. */
  afterPinnedCommit(frames: number): void {
    // The WAL may have restarted since the last snapshot.
    const newFrames = frames < this.#flushedFrames ? frames : frames - this.#flushedFrames;
    const isDue = newFrames >= this.#framesIn(FILE_LIMITS.checkpointAfterBytes);
    if (!isDue || this.#flushing !== undefined) return;
    this.#flushedFrames = frames;
    this.#flushing = flush([`${this.#files.path}-wal`])
      .catch((error: NodeJS.ErrnoException) => {
        // Without a free descriptor, the flush is left to the checkpoint.
        if (error.syscall !== 'open') this.#onFailure(error);
      })
      .finally(() => (this.#flushing = undefined));
  }

  /** Ends the current checkpoint. A later commit begins another. */
  async close(): Promise<void> {
    await Promise.all([this.#copying, this.#flushing]);
    this.#unpin();
  }

  async #copy(frames: number): Promise<void> {
    this.#copies += 1;
    this.#copiedFrames = frames;
    try {
      this.#unpin();
      this.#files.checkIdentity();
      this.#pin = new Pin(this.#files.path);
      await this.#run('PRAGMA wal_checkpoint(PASSIVE)');
      // SQLite flushes the file only after a complete checkpoint, for which writes would wait.
      await this.#files.database.datasync();
    } catch (error) {
      this.#onFailure(error);
    }
  }

  async #restart(): Promise<void> {
    if (this.#pin === undefined) return;
    const { walKeptBytes, walFreedBytes, checkpointAfterBytes } = FILE_LIMITS;
    let isShrinking = false;
    try {
      this.#unpin();
      this.#files.checkIdentity();
      const pin = new Pin(this.#files.path);
      pin.release();
      const keptBytes = Math.max(walKeptBytes, this.#walBytes() - walFreedBytes);
      await this.#run(`
        PRAGMA journal_size_limit = ${keptBytes};
        PRAGMA wal_checkpoint(RESTART);
        PRAGMA user_version = ${pin.userVersion}`);
      isShrinking = keptBytes > walKeptBytes && this.#walBytes() === keptBytes;
    } catch (error) {
      this.#onFailure(error);
    }
    // If another process's reader has prevented the restart, the next attempt is not due at once.
    const { frames } = this.#files.position();
    this.#dueAtFrames = isShrinking ? frames : frames + this.#framesIn(checkpointAfterBytes);
    this.#copies = 0;
  }

  #run(script: string): Promise<unknown> {
    const settings = `PRAGMA busy_timeout = ${FILE_LIMITS.checkpointBusyMs};
      PRAGMA synchronous = NORMAL; PRAGMA wal_autocheckpoint = 0;`;
    return checkpointThread.run({ file: this.#files.path, script: settings + script });
  }

  #unpin(): void {
    this.#pin?.release();
    this.#pin = undefined;
  }

  #walBytes(): number {
    return fstatSync(this.#files.wal.fd).size;
  }

  #framesIn(bytes: number): number {
    return Math.ceil(bytes / this.#files.pageBytes);
  }
}
