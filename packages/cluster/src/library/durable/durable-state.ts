import { kindOf } from '@bellwether/basics';
import type { LogIndex } from '@bellwether/raft';
import { StorageError } from '@bellwether/storage';
import { assert } from '../../shared/assert.ts';
import type { CommitContext, DurableStateMachine } from '../../shared/state-machine.ts';
import type { StateDirectory } from '../../service/state-directory.ts';
import { StreamedRestore } from './streamed-restore.ts';
import { StreamedSnapshot } from './streamed-snapshot.ts';

type Files = Pick<
  DurableStateMachine,
  | 'open'
  | 'commit'
  | 'flush'
  | 'snapshot'
  | 'snapshotForBackup'
  | 'restore'
  | 'close'
  | 'needsCommit'
  | 'hasLostFiles'
>;

/** The versions of the state machine that the state's commands have needed. */
interface Versions {
  readonly versionUsed: number;
  require(version: number): void;
}

/**
 * A durable state machine and its directory. Methods reject with the state machine's errors and
 * with system errors. Only `flush` and snapshots may overlap with other calls.
 */
export class DurableState {
  readonly directory: StateDirectory;
  readonly #machine: Files;
  readonly #versions: Versions;
  readonly #snapshots = new Set<StreamedSnapshot>();
  #restore: StreamedRestore | undefined;
  #flushed: Promise<unknown> = Promise.resolve();
  #index: LogIndex = 0;
  #isOpen = false;
  /** Also true after an `open` that threw. */
  #needsClose = false;

  constructor(machine: Files, versions: Versions, directory: StateDirectory) {
    this.#machine = machine;
    this.#versions = versions;
    this.directory = directory;
  }

  /** The index of the last commit. */
  get index(): LogIndex {
    return this.#index;
  }

  /** True if the state may be queried. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  get needsCommit(): boolean {
    return this.#machine.needsCommit === true;
  }

  /** True if the state is open, but would not be found again. */
  get hasLostFiles(): boolean {
    try {
      return this.#isOpen && (this.#machine.hasLostFiles?.() ?? this.directory.isLost());
    } catch {
      // A failed look-up, as without a free descriptor, says nothing about the files.
      return false;
    }
  }

  /** True if a snapshot is known to leave out uncommitted changes. */
  get isolatesSnapshots(): boolean {
    return this.#machine.hasLostFiles !== undefined;
  }

  /** Opens or reopens the state. An incomplete one is replaced by the empty state. */
  async open(): Promise<void> {
    await this.close();
    if (this.directory.isIncomplete) {
      await this.directory.clear();
      await this.directory.complete();
    }
    await this.#openFiles();
    this.#isOpen = true;
  }

  async commit(index: LogIndex, context?: CommitContext): Promise<void> {
    await this.#machine.commit(index, context);
    if (this.#index === 0) this.directory.onOpened();
    this.#index = index;
  }

  async flush(): Promise<void> {
    const flushed = Promise.resolve(this.#machine.flush());
    this.#flushed = Promise.allSettled([this.#flushed, flushed]).then(() => undefined);
    await flushed;
  }

  /** @throws SnapshotFailure */
  snapshot(purpose: 'log' | 'backup' = 'log'): StreamedSnapshot {
    const machine = this.#machine;
    const snapshot = () =>
      (purpose === 'backup' && machine.snapshotForBackup?.()) || machine.snapshot();
    return new StreamedSnapshot({ snapshot }, this.#versions.versionUsed, this.#snapshots);
  }

  /** Discards the state, and any restore in progress. */
  async beginRestore(): Promise<void> {
    await this.close();
    await this.directory.clear();
    this.directory.onOpened();
    const onVersion = (version: number): void => this.#versions.require(version);
    this.#restore = new StreamedRestore(this.#machine, this.directory.path, onVersion);
  }

  async restorePiece(piece: Uint8Array): Promise<void> {
    await this.#restore?.write(piece);
  }

  /** The snapshot may hold another index: that of an earlier command, or of another cluster. */
  async endRestore(index: LogIndex): Promise<void> {
    await this.openRestored();
    await this.completeRestore(index);
  }

  /** The first half of `endRestore`, after which `index` is the snapshot's. */
  async openRestored(): Promise<void> {
    assert(this.#restore !== undefined, 'a restore has begun');
    try {
      await this.#restore.end();
      this.#restore = undefined;
      await this.directory.flushFiles();
    } finally {
      await this.#checkRestoreIsWhole();
    }
    await this.#openFiles();
    await this.#checkRestoreIsWhole();
  }

  /** What is left of a deleted restore may open as an empty state, which must not get its index. */
  async #checkRestoreIsWhole(): Promise<void> {
    const { directory } = this;
    if (directory.isIncomplete && !directory.isLost()) return;
    await this.close();
    await directory.clear();
    throw new StorageError(
      'filesLost',
      directory.path,
      0,
      'its files were deleted during a restore',
    );
  }

  async completeRestore(index: LogIndex): Promise<void> {
    await this.commit(index);
    await this.flush();
    await this.directory.complete();
    this.#isOpen = true;
  }

  async close(): Promise<void> {
    this.#isOpen = false;
    await this.#restore?.abandon();
    this.#restore = undefined;
    for (const snapshot of this.#snapshots) await snapshot.return();
    await this.#flushed;
    if (!this.#needsClose) return;
    this.#needsClose = false;
    await this.#machine.close();
  }

  async #openFiles(): Promise<void> {
    await this.directory.create();
    this.#needsClose = true;
    const index = await this.#machine.open(this.directory.path);
    if (!Number.isSafeInteger(index) || index < 0) {
      const found = typeof index === 'number' ? index : kindOf(index);
      throw new TypeError(`open() returned ${found}, and must return the stored index or 0`);
    }
    this.directory.onOpened();
    this.#index = index;
  }
}
