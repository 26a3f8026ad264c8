/** Items in the order of their numbers. New ones have the highest; a few return with an older one. */
export class Line<T extends { readonly number: number; readonly bytes?: number }> {
  /** Of all items. */
  bytes = 0;
  readonly #returned: T[] = [];
  readonly #new = new Set<T>();
  /** Kept, because a new iterator would pass over all that have been deleted. */
  #cursor: Iterator<T, undefined> | undefined;
  #oldestNew: T | undefined;
  #highest = 0;

  get size(): number {
    return this.#returned.length + this.#new.size;
  }

  get first(): T | undefined {
    const [returned] = this.#returned;
    if (this.#new.size === 0) return returned;
    const fresh = (this.#oldestNew ??= (this.#cursor ??= this.#new.values()).next().value!);
    return returned !== undefined && returned.number < fresh.number ? returned : fresh;
  }

  add(item: T): void {
    this.bytes += item.bytes ?? 0;
    if (item.number > this.#highest) {
      this.#highest = item.number;
      this.#new.add(item);
      return;
    }
    const before = this.#returned.findLastIndex(({ number }) => number < item.number);
    this.#returned.splice(before + 1, 0, item);
  }

  delete(item: T): boolean {
    if (item.number > this.#highest) return false;
    if (!this.#new.delete(item)) {
      const at = this.#returned.indexOf(item);
      if (at < 0) return false;
      this.#returned.splice(at, 1);
    }
    if (item === this.#oldestNew) this.#oldestNew = undefined;
    if (this.#new.size === 0) this.#cursor = undefined;
    this.bytes -= item.bytes ?? 0;
    return true;
  }
}
