/*
 * An event does not say which part of a file has changed, so a file is compared in full. That is
 * spared only where the kernel puts every write at the end: while the program has the file open for
 * nothing but appending. Opening it once more causes an event, after which that is checked again.
 */
import { closeSync } from 'node:fs';
import { duplicate } from '../linux/files.ts';
import { Descriptor } from '../local/descriptors.ts';

/** True if some of these processes append to the file, and none has it open for more than that. */
export function onlyAppend(pids: readonly number[], place: string): boolean {
  const states = pids
    .flatMap((it) => Descriptor.of(it))
    .filter((it) => it.target('latin1') === place)
    .map((it) => it.state())
    .filter(({ access }) => access !== 'read');
  // A descriptor that can also read can be mapped.
  return states.length > 0 && states.every((it) => it.isAppending && it.access === 'write');
}

/** A large file that can only be appended to. */
export class AppendOnly {
  /** It stays open, so that each later event of an opening is another process's. */
  readonly descriptor: number;
  wasOpened = false;
  /** With 'read', events of writes from before the last read may still arrive. */
  #phase: 'read' | 'drained' | 'written' = 'read';

  constructor(descriptor: number) {
    this.descriptor = duplicate(descriptor);
  }

  onEvent(): void {
    if (this.#phase === 'drained') this.#phase = 'written';
  }

  onDrained(): void {
    if (this.#phase === 'read') this.#phase = 'drained';
  }

  /** Call it at each read. False after a change that is not an append, such as a punched hole. */
  explains(oldSize: number, size: number): boolean {
    const isOverwritten = this.#phase === 'written' && size === oldSize;
    this.#phase = 'read';
    return !isOverwritten;
  }

  close(): void {
    closeSync(this.descriptor);
  }
}
