/** Items in the order of their numbers. New ones have the highest; a few return with an older one. */
export class Line<T extends { readonly number: number }> {
  readonly #returned: T[] = [];
  readonly #new = new Set<T>();
  #highest = 0;

  get size(): number {
    return this.#returned.length + this.#new.size;
  }

  get first(): T | undefined {
    const [returned] = this.#returned;
    const [fresh] = this.#new;
    return (returned?.number ?? Infinity) < (fresh?.number ?? Infinity) ? returned : fresh;
  }

  add(item: T): void {
    if (item.number > this.#highest) {
      this.#highest = item.number;
      this.#new.add(item);
      return;
    }
    const before = this.#returned.findLastIndex(({ number }) => number < item.number);
    this.#returned.splice(before + 1, 0, item);
  }

  delete(item: T): boolean {
    if (this.#new.delete(item)) return true;
    const at = this.#returned.indexOf(item);
    return at >= 0 && this.#returned.splice(at, 1).length > 0;
  }
}
