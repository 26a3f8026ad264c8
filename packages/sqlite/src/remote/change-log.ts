import { onceAborted } from '@bellwether/basics';
import type { DatabaseMachine } from '../machine/database-machine.ts';
import type { Change } from '../types.ts';

/** A program may create and drop tables without end. */
const TABLES_MAX = 10_000;

/** Remembers the last change of each table, so that a slow script needs no queue of events. */
export class ChangeLog {
  readonly #machine: DatabaseMachine;
  readonly #indexes = new Map<string, number>();
  readonly #waiters = new Set<() => void>();
  /** The changes up to this index are not known. */
  #floor: number;
  #latest: number;

  constructor(machine: DatabaseMachine) {
    this.#machine = machine;
    this.#floor = this.#latest = machine.state?.writer.appliedIndex ?? 0;
    machine.on('change', (change) => this.#add(change));
  }

  /** Waits for a change after the index, and returns all of them as one. */
  async after(index: number, signal: AbortSignal): Promise<Change> {
    while (this.#latest <= index) await this.#next(signal);
    const known = [...this.#indexes].filter(([, at]) => at > index).map(([table]) => table);
    const unknown = index < this.#floor ? (this.#machine.state?.tables ?? []) : [];
    return { tables: [...new Set([...known, ...unknown])], index: this.#latest };
  }

  #add({ tables, index }: Change): void {
    if (this.#indexes.size > TABLES_MAX) {
      this.#indexes.clear();
      this.#floor = this.#latest;
    }
    for (const table of tables) this.#indexes.set(table, index);
    this.#latest = index;
    for (const wake of this.#waiters) wake();
  }

  #next(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    return new Promise((resolve) => {
      const wake = (): void => {
        this.#waiters.delete(wake);
        stopListening();
        resolve();
      };
      const stopListening = onceAborted(signal, wake);
      this.#waiters.add(wake);
    });
  }
}
