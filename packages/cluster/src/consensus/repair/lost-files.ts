import type { FileGuard, FileGuardListener, FileLoss } from '@bellwether/storage';
import type { ScrubTarget, StorageError } from '@bellwether/storage';
import type { RepairStatus } from '../../shared/history/history-status.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import { faultOf } from '../../shared/repair/repair-log.ts';
import { blockedText, STOPPED_TEXT } from '../../shared/repair/texts.ts';

/** Reports the work of a node's FileGuard in its log and its status. */
export class LostFiles implements FileGuardListener {
  /** The losses since the node started. */
  count = 0;
  /** Called each time that the files are back. */
  onRestored = (): void => undefined;
  readonly #guard: FileGuard;
  readonly #targets: () => readonly ScrubTarget[];
  readonly #onEvent: OnEvent;
  #loggedText: string | undefined;

  /** @param targets the files whose damage can be repaired */
  constructor(guard: FileGuard, targets: () => readonly ScrubTarget[], onEvent: OnEvent) {
    this.#guard = guard;
    this.#targets = targets;
    this.#onEvent = onEvent;
    guard.listen(this);
  }

  get status(): RepairStatus | undefined {
    const { loss } = this.#guard;
    if (loss === undefined) return undefined;
    const phase = loss.obstacle === undefined ? 'rewriting' : 'blocked';
    return { cause: 'filesLost', phase, message: textOf(loss) };
  }

  tick(nowMs: number): void {
    this.#guard.tick(nowMs);
  }

  /** The logs may be closed after `onDone`. */
  stop(onDone: () => void): void {
    this.#guard.finish(() => {
      const { loss } = this.#guard;
      if (loss) this.#onEvent(findingOf(loss) + STOPPED_TEXT, { event: 'filesLost' });
      onDone();
    });
  }

  onLoss(loss: FileLoss): void {
    const text = textOf(loss);
    if (this.#loggedText === undefined) this.count += 1;
    if (text !== this.#loggedText) this.#onEvent(text, { event: 'filesLost' });
    this.#loggedText = text;
  }

  onWrittenBack(unreadable: readonly StorageError[]): void {
    this.#loggedText = undefined;
    const exceptions = unreadable.map((error) => `, but ${faultOf(error)}`).join('');
    this.#onEvent(`the lost files are written back${exceptions}`, { event: 'filesWrittenBack' });
    this.onRestored();
    for (const error of unreadable) {
      const target = this.#targets().find(({ path }) => path === error.file);
      target?.onDamage(error);
    }
  }
}

function findingOf({ paths: [first, ...others] }: FileLoss): string {
  const more = others.length === 0 ? '' : ` and ${others.length} more`;
  return `files were deleted, moved or replaced while in use (${first}${more})`;
}

function textOf(loss: FileLoss): string {
  if (loss.obstacle === undefined) return `${findingOf(loss)}; the node is writing them back`;
  return findingOf(loss) + blockedText(faultOf(loss.obstacle));
}
