import type { LogIndex, Term } from '@bellwether/raft';
import type { SimulatedNode } from '@bellwether/simulator/parts';
import { contentOf } from './entry-text.ts';

type Log = NonNullable<SimulatedNode['process']>['driver']['log'];

/** One entry of a log. */
export interface Cell {
  readonly index: LogIndex;
  readonly term: Term;
  readonly text: string;
}

const CELLS_KEPT = 40;
const BYTES_MAX = 100_000;

/** The last entries of a node's log. */
export class LogTail {
  commitIndex: LogIndex = 0;
  #cells: readonly Cell[] = [];

  get cells(): readonly Cell[] {
    return this.#cells;
  }

  /** Reads new entries, and returns those that were overwritten. */
  update(log: Log): readonly Cell[] {
    const lastIndex = log.lastIndex();
    const isSame = ({ index, term }: Cell): boolean =>
      index <= lastIndex && log.term(index) === term;
    const newest = this.#cells.at(-1);
    if (newest !== undefined && newest.index === lastIndex && isSame(newest)) return [];
    const first = Math.max(log.firstIndex(), lastIndex - CELLS_KEPT + 1);
    const kept = this.#cells.filter((cell) => cell.index >= first && isSame(cell));
    const replaced = this.#cells.filter((cell) => cell.index >= first && !isSame(cell));
    const from = Math.max(first, (kept.at(-1)?.index ?? 0) + 1);
    const news = from <= lastIndex ? log.entries(from, lastIndex, BYTES_MAX) : [];
    const read = news.map((entry) => ({
      index: entry.index,
      term: entry.term,
      text: contentOf(entry),
    }));
    this.#cells = [...kept, ...read];
    return replaced;
  }
}
