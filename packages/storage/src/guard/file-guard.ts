import { filesLostError, type StorageError } from '../errors.ts';
import type { FileSystem } from '../file-system.ts';
import { GUARD_CHECK_MS, GUARD_FILES_PER_CHECK } from '../limits.ts';
import { GuardedFileSystem } from './guarded-file-system.ts';
import type { HeldFile } from './held-file.ts';
import { Holdings, lockPathOf } from './holdings.ts';
import { writeBack } from './write-back.ts';
import { WriteGate } from './write-gate.ts';

/** Files that were deleted, moved or replaced while in use. */
export interface FileLoss {
  /** As first noticed; never empty. */
  readonly paths: readonly string[];
  /** The reason why the last attempt to write them back failed. */
  readonly obstacle?: Error | undefined;
}

export interface FileGuardListener {
  /** Called when a loss is noticed, and after each failed attempt. */
  onLoss(loss: FileLoss): void;
  /** @param unreadable the files that could not be copied, and need another repair */
  onWrittenBack(unreadable: readonly StorageError[]): void;
}

/**
 * Keeps a running node's files open, notices when they lose their names, and writes them back. The
 * copies are exact, so this needs no peer, and preserves votes and uncommitted entries.
 */
export class FileGuard {
  /** All of the node's logs must use this one. */
  readonly fileSystem: FileSystem;
  readonly #disk: FileSystem;
  readonly #holdings: Holdings;
  readonly #gate = new WriteGate();
  readonly #unreadable: StorageError[] = [];
  readonly #checkMs: number;
  #listener: FileGuardListener | undefined;
  #loss: FileLoss | undefined;
  #isAttempting = false;
  #onFinished: (() => void) | undefined;
  #isFinished = false;
  /** The rest of the current round of checks. */
  #unchecked: HeldFile[] = [];
  #dueMs = 0;

  /** @param companions names of other small files beside the log that a start needs */
  constructor(disk: FileSystem, companions: readonly string[] = [], checkMs = GUARD_CHECK_MS) {
    this.#disk = disk;
    this.#checkMs = checkMs;
    this.#holdings = new Holdings(disk, companions);
    this.fileSystem = new GuardedFileSystem(disk, this.#holdings, this.#gate, this);
  }

  /** While this is set, no write to a log begins, and no file is created. */
  get loss(): FileLoss | undefined {
    return this.#loss;
  }

  listen(listener: FileGuardListener): void {
    this.#listener = listener;
  }

  /** Call this often. A check looks at the locks, and at a bounded number of files. */
  tick(nowMs: number): void {
    if (nowMs < this.#dueMs) return;
    this.#dueMs = nowMs + this.#checkMs;
    if (this.#loss !== undefined) return this.#attempt();
    const holdings = this.#holdings;
    if (this.#unchecked.length === 0) this.#unchecked = holdings.files;
    const files = this.#unchecked.splice(0, GUARD_FILES_PER_CHECK);
    if (holdings.lostLocks().length > 0 || files.some((it) => holdings.isLost(it))) this.checkAll();
    else holdings.adoptCompanions();
  }

  /** Begins to write back whatever is lost. */
  checkAll(): void {
    if (this.#loss !== undefined || this.#isFinished) return;
    const holdings = this.#holdings;
    const files = holdings.lostFiles().map(({ path }) => path);
    const paths = [...files, ...holdings.lostLocks().map(lockPathOf)];
    // In an intact directory, a replaced companion is an update by its owner.
    const isUpdate = (path: string): boolean =>
      holdings.isCompanion(path) && this.#disk.identify(path) !== undefined;
    if (paths.every(isUpdate)) return paths.forEach((path) => holdings.holdExisting(path));
    this.#loss = { paths };
    this.#listener?.onLoss(this.#loss);
    this.#attempt();
  }

  /**
   * Makes a last attempt before the logs are closed. If `loss` is still set at `onDone`, which may
   * be called at once, all flushes fail.
   */
  finish(onDone: () => void): void {
    this.checkAll();
    this.#isFinished = true;
    if (this.#loss === undefined) return onDone();
    this.#onFinished = onDone;
    this.#attempt();
  }

  #attempt(): void {
    if (this.#isAttempting) return;
    this.#isAttempting = true;
    const parts = {
      fileSystem: this.#disk,
      holdings: this.#holdings,
      gate: this.#gate,
      onUnreadable: (error: StorageError) => void this.#unreadable.push(error),
    };
    this.#gate.close(() => writeBack(parts, (obstacle) => this.#onAttempted(obstacle)));
  }

  #onAttempted(obstacle: Error | undefined): void {
    const { paths } = this.#loss as FileLoss;
    this.#isAttempting = false;
    this.#loss = obstacle && { paths, obstacle };
    if (this.#loss === undefined) {
      this.#gate.open();
      this.#listener?.onWrittenBack(this.#unreadable.splice(0));
    } else {
      this.#listener?.onLoss(this.#loss);
      if (this.#isFinished) this.#gate.fail(filesLostError(paths[0] as string));
    }
    this.#onFinished?.();
  }
}
