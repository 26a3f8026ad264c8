import { open, rm, type FileHandle } from 'node:fs/promises';
import { sleep } from '@bellwether/basics';
import type { LogIndex } from '@bellwether/raft';
import { isDiskFull, PRIVATE_FILE } from '@bellwether/storage';
import { StateDamaged } from '../../shared/errors.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import { REPAIR_LIMITS } from '../../shared/repair/limits.ts';
import { blockedText, STOPPED_TEXT } from '../../shared/repair/texts.ts';
import { SnapshotFailure } from '../../shared/service.ts';
import type { DurableState } from './durable-state.ts';

/**
 * Gives new files to an open state that has lost its own. Closing it would end the last copy, so
 * its snapshot is first written to a file without a name, and then restored like a peer's. A crash
 * leaves no state or an incomplete one.
 */
export class StateRescue {
  readonly #state: DurableState;
  readonly #onEvent: OnEvent;
  readonly #isStopped: () => boolean;
  #attemptsAfterStop = 0;
  #obstacle: string | undefined;

  constructor(state: DurableState, onEvent: OnEvent, isStopped: () => boolean) {
    this.#state = state;
    this.#onEvent = onEvent;
    this.#isStopped = isStopped;
  }

  /**
   * Waits while the directory cannot be written. Nothing may be applied meanwhile.
   *
   * @throws StateDamaged if the state went with its files; the last obstacle if the node stops
   */
  async run(): Promise<void> {
    const { directory, index } = this.#state;
    this.#report('; the node is writing them back');
    const copy = await this.#persist(() => this.#copy());
    try {
      await this.#persist(() => this.#restore(copy, index));
    } finally {
      await copy.file.close();
    }
    this.#onEvent(`the state in ${directory.path} is written back`, { event: 'filesWrittenBack' });
  }

  async #copy(): Promise<Copy> {
    const { directory } = this.#state;
    directory.checkNotTaken();
    await directory.create();
    const path = `${directory.path}.copy`;
    const file = await open(path, 'w+', PRIVATE_FILE.mode);
    const lengths: number[] = [];
    try {
      await rm(path);
      for await (const piece of this.#state.snapshot()) {
        await file.appendFile(piece);
        lengths.push(piece.length);
      }
      return { file, lengths };
    } catch (cause) {
      await file.close();
      if (!(cause instanceof SnapshotFailure) || isDiskFull(cause.cause)) throw cause;
      throw new StateDamaged(`its files were lost, and ${cause.message}`, { cause });
    }
  }

  async #restore({ file, lengths }: Copy, index: LogIndex): Promise<void> {
    const state = this.#state;
    const { directory } = state;
    directory.checkNotTaken();
    await state.close();
    // What is there may be an operator's.
    if (directory.hasFiles && !directory.isIncomplete) await directory.setAside();
    await state.beginRestore();
    let position = 0;
    for (const length of lengths) {
      const { buffer } = await file.read(Buffer.alloc(length), 0, length, position);
      await state.restorePiece(buffer);
      position += length;
    }
    await state.openRestored();
    // `apply` may have committed early.
    if (state.index > 0 || index === 0) return state.completeRestore(Math.max(index, state.index));
    // The state machine may have listed its empty directory.
    await state.close();
    const kept = await directory.setAside();
    throw new StateDamaged(`its files were lost, and its snapshot, kept in ${kept}, has no index`);
  }

  async #persist<Result>(step: () => Promise<Result>): Promise<Result> {
    const { spaceRetryMs, rescueRetries } = REPAIR_LIMITS;
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await step();
      } catch (error) {
        if (error instanceof StateDamaged) throw error;
        if (this.#isStopped() && ++this.#attemptsAfterStop > rescueRetries) {
          this.#report(STOPPED_TEXT);
          throw error;
        }
        if (attempt > rescueRetries) this.#onObstacle(String(error));
      }
      await sleep(spaceRetryMs);
    }
  }

  #onObstacle(obstacle: string): void {
    if (obstacle === this.#obstacle) return;
    this.#obstacle = obstacle;
    this.#report(blockedText(obstacle));
  }

  #report(outcome: string): void {
    const finding = `files in ${this.#state.directory.path} were deleted, moved or replaced while in use`;
    this.#onEvent(finding + outcome, { event: 'filesLost' });
  }
}

interface Copy {
  readonly file: FileHandle;
  /** Of the snapshot's pieces. */
  readonly lengths: readonly number[];
}
