type Purpose = 'log' | 'backup';

/** A snapshot whose remaining chunks can be taken from the state machine ahead of its reader. */
class OpenSnapshot implements Iterator<Uint8Array> {
  #source: Iterator<Uint8Array> | undefined;
  readonly #held: Uint8Array[] = [];
  #failure: { readonly error: unknown } | undefined;

  constructor(source: Iterator<Uint8Array>) {
    this.#source = source;
  }

  get isOpen(): boolean {
    return this.#source !== undefined;
  }

  next(): IteratorResult<Uint8Array> {
    if (this.#held.length === 0) this.#pull();
    const value = this.#held.shift();
    if (value !== undefined) return { value };
    if (this.#failure !== undefined) throw this.#failure.error;
    return { done: true, value: undefined };
  }

  return(): IteratorResult<Uint8Array> {
    this.#source = undefined;
    this.#held.length = 0;
    return this.next();
  }

  drain(): void {
    while (this.isOpen) this.#pull();
  }

  #pull(): void {
    try {
      const next = this.#source?.next();
      if (next === undefined || next.done === true) this.#source = undefined;
      else this.#held.push(next.value);
    } catch (error) {
      this.#source = undefined;
      this.#failure = { error };
    }
  }
}

/**
 * A state machine need not support two snapshots at once, or a restore during one. So before a
 * backup and the log's own snapshot or restore overlap, the rest of the earlier one is read into
 * memory.
 */
export class SnapshotTurns {
  readonly #open = { log: new Set<OpenSnapshot>(), backup: new Set<OpenSnapshot>() };

  get isOpen(): boolean {
    return [...this.#open.log, ...this.#open.backup].some(({ isOpen }) => isOpen);
  }

  /** A snapshot for the log supersedes the one before it. */
  begin(purpose: Purpose, start: () => Iterator<Uint8Array>): Iterator<Uint8Array> {
    if (purpose === 'log') this.#open.log.clear();
    for (const open of Object.values(this.#open)) drain(open);
    const snapshot = new OpenSnapshot(start());
    this.#open[purpose].add(snapshot);
    return snapshot;
  }

  /** The log's snapshot is abandoned, and a backup keeps the state that it began with. */
  beforeRestore(): void {
    this.#open.log.clear();
    drain(this.#open.backup);
  }
}

function drain(snapshots: Set<OpenSnapshot>): void {
  for (const snapshot of snapshots) snapshot.drain();
  snapshots.clear();
}
