import type { ZnodeId } from './layout.ts';
import type { PathKey } from './path-key.ts';
import type { Paths } from './paths.ts';
import { NO_SLOT } from './slab.ts';

const CELLS_MIN = 16;

/**
 * Finds znodes by path: a hash table with linear probing, between an eighth and three quarters
 * full.
 */
export class PathIndex {
  size = 0;
  /** Receives the prefetch reads, which would otherwise be optimized away. */
  fetched = 0;
  private readonly paths: Paths;
  /** Each cell holds a hash and a znode id, so that misses and resizes never read a row. */
  private cells = new Int32Array(2 * CELLS_MIN);

  constructor(paths: Paths) {
    this.paths = paths;
  }

  /** Returns NO_SLOT if the path is absent. */
  get(key: PathKey): ZnodeId {
    return this.cells[this.find(key) + 1]!;
  }

  /** Returns false, changing nothing, if the path already exists. */
  add(key: PathKey, id: ZnodeId): boolean {
    const { cells } = this;
    const at = this.find(key);
    if (cells[at + 1] !== NO_SLOT) return false;
    cells[at] = key.hash;
    cells[at + 1] = id;
    if (++this.size * 8 > cells.length * 3) this.resize(cells.length * 2);
    return true;
  }

  /**
   * Adds many pairs of hash and znode id. In a large table nearly every cell is a cache miss, so a
   * first pass prefetches them in parallel.
   *
   * @returns the first znode with a duplicate path, at which it stops; otherwise NO_SLOT
   */
  addAll(pairs: readonly number[]): ZnodeId {
    while ((this.size + pairs.length / 2) * 8 > this.cells.length * 3)
      this.resize(this.cells.length * 2);
    const { cells, paths } = this;
    const mask = cells.length - 2;
    for (let i = 0; i < pairs.length; i += 2) this.fetched ^= cells[pairs[i]! & mask]!;
    for (let i = 0; i < pairs.length; i += 2) {
      const hash = pairs[i]!;
      const id = pairs[i + 1]!;
      let at = hash & mask;
      for (; cells[at + 1] !== NO_SLOT; at = (at + 2) & mask) {
        if (cells[at] === hash && paths.of(cells[at + 1]!, 0) === paths.of(id, 0)) return id;
      }
      cells[at] = hash;
      cells[at + 1] = id;
      this.size++;
    }
    return NO_SLOT;
  }

  /**
   * Returns false if the path is absent. Later cells fill the gap (Knuth, TAOCP 6.4, algorithm R).
   */
  delete(key: PathKey): boolean {
    const { cells } = this;
    const mask = cells.length - 2;
    let gap = this.find(key);
    if (cells[gap + 1] === NO_SLOT) return false;
    for (let at = (gap + 2) & mask; cells[at + 1] !== NO_SLOT; at = (at + 2) & mask) {
      const home = cells[at]! & mask;
      if (((at - home) & mask) < ((at - gap) & mask)) continue;
      cells[gap] = cells[at]!;
      cells[gap + 1] = cells[at + 1]!;
      gap = at;
    }
    cells[gap + 1] = NO_SLOT;
    this.size--;
    if (Math.max(this.size, CELLS_MIN) * 16 < cells.length) this.resize(cells.length / 2);
    return true;
  }

  /** Returns the cell that holds the path, or the empty cell where it belongs. */
  private find(key: PathKey): number {
    const { hash } = key;
    const { cells } = this;
    const mask = cells.length - 2;
    for (let at = hash & mask; ; at = (at + 2) & mask) {
      const id = cells[at + 1]!;
      if (id === NO_SLOT || (cells[at] === hash && this.paths.is(id, key))) return at;
    }
  }

  private resize(words: number): void {
    const old = this.cells;
    const cells = new Int32Array(words);
    const mask = words - 2;
    this.cells = cells;
    for (let from = 0; from < old.length; from += 2) {
      if (old[from + 1] === NO_SLOT) continue;
      let at = old[from]! & mask;
      while (cells[at + 1] !== NO_SLOT) at = (at + 2) & mask;
      cells[at] = old[from]!;
      cells[at + 1] = old[from + 1]!;
    }
  }
}
