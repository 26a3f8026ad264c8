/** A queue up to this size is listed on every take, so that no item is overlooked. */
const SHORT_ITEMS_MAX = 1_000;
/** Maximum number of names cached for a longer queue. */
const KEPT_ITEMS_MAX = 10_000;
/** A cached listing stays valid for this multiple of the time it took to read. */
const PAUSE_FACTOR = 10;

/** Caches the head of a long queue, to avoid listing the whole queue on every take. */
export class Backlog {
  /** True if the queue was short when it was last listed. */
  isShort = false;
  readonly #nowMs: () => number;
  /** Sorted. */
  #names = new Set<string>();
  #freshUntilMs = 0;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Returns the first names that are not in `seen`; none if the queue must be listed again. */
  next(count: number, seen: ReadonlySet<string>): readonly string[] {
    const found: string[] = [];
    if (this.#nowMs() >= this.#freshUntilMs) return found;
    for (const name of this.#names) {
      if (found.length === count) break;
      if (!seen.has(name)) found.push(name);
    }
    return found;
  }

  /** Forgets an item that has left the queue. */
  drop(name: string): void {
    this.#names.delete(name);
  }

  /**
   * Stores a complete listing that was requested at `startedMs`.
   *
   * @param taken the number of items that are currently taken and may be released
   * @returns the first names, sorted
   */
  fill(names: readonly string[], taken: number, startedMs: number): readonly string[] {
    const first = firstOf(names, KEPT_ITEMS_MAX + taken);
    const nowMs = this.#nowMs();
    this.isShort = names.length <= SHORT_ITEMS_MAX;
    this.#names = new Set(this.isShort ? [] : first);
    this.#freshUntilMs = this.isShort ? 0 : nowMs + (nowMs - startedMs) * PAUSE_FACTOR;
    return first;
  }
}

/** Returns the smallest `count` names. Sorting a million names would block for a second. */
function firstOf(names: readonly string[], count: number): readonly string[] {
  const first: string[] = [];
  let last: string | undefined;
  for (const name of names) {
    if (last !== undefined && name >= last) continue;
    first.push(name);
    if (first.length < 2 * count) continue;
    first.sort();
    first.length = count;
    last = first.at(-1);
  }
  return first.sort().slice(0, count);
}
