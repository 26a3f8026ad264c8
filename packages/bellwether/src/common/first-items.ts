/** Keeps the first items of a sort order in bounded memory, without sorting the others. */
export class FirstItems<Item> {
  readonly #count: number;
  readonly #compare: (a: Item, b: Item) => number;
  #kept: Item[] = [];
  /** No item that sorts after this one is among the first. */
  #last: Item | undefined;
  #added = 0;

  constructor(count: number, compare: (a: Item, b: Item) => number) {
    this.#count = count;
    this.#compare = compare;
  }

  add(item: Item): void {
    this.#added++;
    if (this.#last !== undefined && this.#compare(item, this.#last) > 0) return;
    this.#kept.push(item);
    if (this.#kept.length >= 2 * this.#count) this.#trim();
  }

  /** In order. */
  get items(): readonly Item[] {
    this.#trim();
    return this.#kept;
  }

  /** The number of items that were added and are not among the first. */
  get omitted(): number {
    return Math.max(0, this.#added - this.#count);
  }

  #trim(): void {
    this.#kept = this.#kept.sort(this.#compare).slice(0, this.#count);
    if (this.#kept.length === this.#count) this.#last = this.#kept.at(-1);
  }
}

export const byCodeUnits = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);
