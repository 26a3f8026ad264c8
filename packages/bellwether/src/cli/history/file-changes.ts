import type { LogPosition } from '@bellwether/cluster/internal';
import type { FolderChange } from '@bellwether/folder';
import { POINT_IN_TIME_LIMITS } from '../../zookeeper/history/limits.ts';

export interface ChangeRow extends FolderChange {
  readonly first: LogPosition;
  last: LogPosition;
  /** The number of log entries. */
  count: number;
}

const { burstPauseMsMax } = POINT_IN_TIME_LIMITS;

/** Merges the changes of each file into rows, and keeps the latest rows. */
export class FileChanges {
  /** In the order of their last changes. */
  readonly #rows = new Set<ChangeRow>();
  /** The row that the next change of a file may join, by path. */
  readonly #open = new Map<string, ChangeRow>();
  readonly #limit: number;
  #omitted = 0;
  /** The latest series of removals without a pause. */
  #removals: { readonly first: LogPosition; last: LogPosition; count: number } | undefined;

  constructor(limit: number) {
    this.#limit = limit;
  }

  /** In the order of their first changes. */
  get rows(): readonly ChangeRow[] {
    return [...this.#rows].sort((a, b) => a.first.index - b.first.index);
  }

  get omitted(): number {
    return this.#omitted;
  }

  /** The latest series of removals, which may have begun before the rows. */
  get removals(): { readonly first: LogPosition; readonly count: number } | undefined {
    return this.#removals;
  }

  add(position: LogPosition, { type, path }: FolderChange): void {
    if (type === 'started') this.#open.clear();
    if (type === 'removed') this.#addRemoval(position);
    const open = type === 'changed' ? this.#open.get(path) : undefined;
    const joins = open !== undefined && position.timeMs - open.last.timeMs <= burstPauseMsMax;
    const row = joins ? open : { type, path, first: position, last: position, count: 1 };
    if (position.index > row.last.index) row.count += 1;
    row.last = position;
    if (type === 'changed') this.#open.set(path, row);
    else this.#open.delete(path);
    this.#rows.delete(row);
    if (this.#rows.add(row).size > this.#limit) this.#dropOldest();
  }

  #addRemoval(position: LogPosition): void {
    if (
      this.#removals === undefined ||
      position.timeMs - this.#removals.last.timeMs > burstPauseMsMax
    )
      this.#removals = { first: position, last: position, count: 0 };
    this.#removals.last = position;
    this.#removals.count += 1;
  }

  #dropOldest(): void {
    const [oldest] = this.#rows;
    this.#rows.delete(oldest!);
    if (this.#open.get(oldest!.path) === oldest) this.#open.delete(oldest!.path);
    this.#omitted += 1;
  }
}
