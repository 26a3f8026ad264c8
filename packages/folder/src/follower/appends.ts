/*
 * An event does not say which part of a file has changed, so a file is compared in full. For a large
 * log or upload that would take too long. So while the program keeps it open only for appending, or
 * only for writing and at its end, just its ends are compared, as long as each write makes it grow.
 */
import { Descriptor } from '../local/descriptors.ts';

/** The program's descriptors for writing to one file. */
export class Appenders {
  readonly #place: string;
  readonly #descriptors: readonly Descriptor[];
  /** With 'read', events of writes from before the last read may still arrive. */
  #phase: 'read' | 'drained' | 'written' = 'read';

  private constructor(place: string, descriptors: readonly Descriptor[]) {
    this.#place = place;
    this.#descriptors = descriptors;
  }

  /** Undefined unless there are some, and all have only added to the first `size` bytes. */
  static find(pids: readonly number[], place: string, size: number): Appenders | undefined {
    const open = pids
      .flatMap((it) => Descriptor.of(it))
      .filter((it) => it.target('latin1') === place);
    const writers = open.filter((it) => roleOf(it, size) !== 'reader');
    const found = new Appenders(place, writers);
    return writers.length > 0 && found.#areBeyond(size) ? found : undefined;
  }

  get areOpen(): boolean {
    return this.#descriptors.every((it) => it.target('latin1') === this.#place);
  }

  onEvent(): void {
    if (this.#phase === 'drained') this.#phase = 'written';
  }

  onDrained(): void {
    if (this.#phase === 'read') this.#phase = 'drained';
  }

  /** Call it at each read. False if they cannot account for the writes since the last one. */
  explain(oldSize: number, size: number): boolean {
    const isOverwritten = this.#phase === 'written' && size === oldSize;
    this.#phase = 'read';
    return !isOverwritten && this.#areBeyond(oldSize);
  }

  #areBeyond(size: number): boolean {
    return this.areOpen && this.#descriptors.every((it) => roleOf(it, size) === 'appender');
  }
}

function roleOf(descriptor: Descriptor, size: number): 'reader' | 'appender' | 'writer' {
  const { access, isAppending, position } = descriptor.state();
  if (access === 'read') return 'reader';
  // A database reads its file too, and `pwrite` does not move the position.
  const isAtEnd = access === 'write' && position >= Math.max(1, size);
  return isAppending || isAtEnd ? 'appender' : 'writer';
}
